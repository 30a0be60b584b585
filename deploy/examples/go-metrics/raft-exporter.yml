# Next to a Go service that embeds hashicorp/raft and sends go-metrics to statsd.
node:
  raft: 10.0.0.1:7000
  heartbeat_timeout: 1s # the value that the service uses
peers:
  - id: n2
    address: 10.0.0.2:7000
  - id: n3
    address: 10.0.0.3:7000
telemetry:
  listen: ["udp:127.0.0.1:8125"]
  relay: udp:127.0.0.1:8126 # your existing statsd server
reports:
  token_file: /etc/raft-exporter/sidecars.secret # the sidecars' shared secret, the same on every host
cluster:
  restart_time: 5m # a server that is back within this time does not notify
store:
  path: /var/lib/raft-exporter/raft-exporter.db
