# every-key.yml
# All keys, with examples of their values. All keys are optional.
node:
  system: consul # default: detected
  id: n1
  raft: 10.0.0.1:7000
  data_dir: /var/lib/orders/raft # for the health checks disk_full and disk_full_soon
  heartbeat_timeout: 1s # not needed if the observer, Consul, Nomad or rqlite reports it
  api: # the HTTP API of the node
    url: http://127.0.0.1:8500
    kind: consul # default: detected
    token_file: /etc/raft-exporter/node.token
    basic_auth: false # whether token_file has user:password
    login: # for Vault and OpenBao, instead of token_file
      role: raft-exporter
      mount: kubernetes # the path of the authentication method
      jwt_file: /var/run/secrets/kubernetes.io/serviceaccount/token
    write_probe: true # measure whether writes work; the token needs one more permission
    interval: 1s
    timeout: 800ms
    tls: # for an https URL
      ca_file: /etc/raft-exporter/ca.pem
      cert_file: /etc/raft-exporter/client.pem
      key_file: /etc/raft-exporter/client.key
      server_name: server.dc1.consul
      verify: true
    fields: # for kind json: the position of each value in the response
      id: raft.id
      address: raft.address
      role: raft.state
      term: raft.term
      last_log_index: raft.last_log_index
      commit_index: raft.commit_index
      applied_index: raft.applied_index
      snapshot_index: raft.last_snapshot_index
      fsm_pending: raft.fsm_pending
      leader_id: raft.leader.id
      leader_address: raft.leader.address
      last_contact: raft.last_contact
      servers: raft.servers
      server_id: id
      server_address: address
      server_suffrage: suffrage
    no_leader_status: 503 # for kind json
    leader_gauge: raft_state{state="Leader"} # for kind prometheus
web:
  listen: ["10.0.0.1:19641", "127.0.0.1:19641"]
  socket: /run/raft-exporter/sidecar.sock # for commands on this host; "" disables it
  config_file: /etc/raft-exporter/web.yml # TLS, client certificates, passwords
  token_file: /etc/raft-exporter/token # the token for changes over TCP
observer:
  listen: ["unix:/run/raft-exporter/observer.sock"] # or tcp:127.0.0.1:19640; [] disables it
telemetry: # the metrics of the node (go-metrics)
  listen: ["udp:127.0.0.1:8125"] # statsd or dogstatsd packets; or unixgram:/path
  relay: udp:127.0.0.1:8126 # a statsd server that gets a copy
  # Instead of packets: prometheus: {url: "http://127.0.0.1:8500/v1/agent/metrics?format=prometheus", interval: 1s}
probe:
  enabled: true
  port: plain # default: that of the node's system
  # tls: the same keys as in node.api.tls, if the Raft ports use TLS; for Consul and Nomad, with the server's certificate
  interval: 500ms
  timeout: 500ms
peers: # the other members, if no source reports them
  - id: n2
    address: 10.0.0.2:7000
  - id: n3
    address: 10.0.0.3:7000
    suffrage: nonvoter
cluster:
  name: orders # the label of the alerts for Alertmanager
  expected_voters: 3 # the size that the cluster should have
  restart_time: 5m # a server that is back within this time does not notify
checks:
  disabled: [clock_differs] # they raise no alerts
  free_disk_mib: 10240 # a ticket below 10 GiB
  certificate_notice: 30d
  token_notice: 7d
  slow_write: 250ms
alertmanager: # alerts without Prometheus
  urls: ["https://alertmanager:9093"]
  cluster_label: raft_cluster
  labels: [team=storage]
  runbook_url: https://wiki.example.org/raft-alerts
  grafana_url: https://grafana.example.org
  token_file: /etc/raft-exporter/alertmanager.token
  tls:
    ca_file: /etc/raft-exporter/ca.pem
    cert_file: /etc/raft-exporter/client.pem
    key_file: /etc/raft-exporter/client.key
    server_name: alertmanager
    verify: true
reports: # the reports that the sidecars exchange
  enabled: true
  url: "https://{host}:19641" # {host} is the host of each member's Raft address
  sidecars: # sidecars with another address
    - id: n3
      url: https://10.0.1.3:19641
  token_file: /etc/raft-exporter/sidecars.secret # the secret that all sidecars of the cluster share
  tls:
    ca_file: /etc/raft-exporter/ca.pem
    cert_file: /etc/raft-exporter/n1.pem
    key_file: /etc/raft-exporter/n1.key
  interval: 500ms
  timeout: 1s
store: # without a path, nothing is stored
  path: /var/lib/raft-exporter/raft-exporter.db
  journal_rows: 10000
  journal_age: 30d
log:
  level: info # debug, info, warning, error
  format: logfmt # or json
policy: # multiples of T; these are the defaults
  suspect_after: 2
  refusal_span: 0.5
  gone_after: 5.5
  alone_after: 15
  stall_after: 10
  join_grace: 15
  rise_span: 3
