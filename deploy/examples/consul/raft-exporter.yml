# Next to a Consul server: with a token (policy.hcl) and the server's telemetry (telemetry.hcl).
node:
  api:
    url: http://127.0.0.1:8500
    token_file: /etc/raft-exporter/consul.token
telemetry:
  listen: ["udp:127.0.0.1:8127"]
reports:
  token_file: /etc/raft-exporter/sidecars.secret # the sidecars' shared secret, the same on every host
cluster:
  restart_time: 5m # a server that is back within this time does not notify
store:
  path: /var/lib/raft-exporter/raft-exporter.db
