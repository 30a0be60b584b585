# Next to a Vault server: with a token (policy.hcl) and the server's telemetry (telemetry.hcl).
node:
  data_dir: /opt/vault/data # the path of the Raft storage
  api:
    url: https://127.0.0.1:8200
    token_file: /etc/raft-exporter/vault.token
    tls:
      ca_file: /etc/vault.d/ca.pem
telemetry:
  listen: ["udp:127.0.0.1:8125"]
reports:
  token_file: /etc/raft-exporter/sidecars.secret # the sidecars' shared secret, the same on every host
cluster:
  restart_time: 5m # a server that is back within this time does not notify
store:
  path: /var/lib/raft-exporter/raft-exporter.db
