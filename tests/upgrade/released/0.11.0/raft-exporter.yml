# Written by raft-exporter setup. A later run only turns on the write probe or TLS here.
# Relative paths start at the folder of this file.
cluster:
  name: "prod"
  restart_time: 5m # a server that is back within this time does not notify
node:
  data_dir: /opt/vault/data # to report a full disk
  api:
    url: https://127.0.0.1:8200
    write_probe: true # a write that changes no data, about every 5 s
    token_file: node.token
    tls:
      ca_file: ca.pem
web:
  listen: [":19641"] # for Prometheus and the other sidecars
  token_file: web.token # with it, each host can end a maintenance
  config_file: web-tls.yml # TLS and the password
reports:
  url: "https://{host}:19641" # the other sidecars
  token_file: sidecars.secret # the same on all hosts
  tls:
    ca_file: /etc/raft-exporter/own-tls/ca.crt
store:
  path: /var/lib/raft-exporter/raft-exporter.db
