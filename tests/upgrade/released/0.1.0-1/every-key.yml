# every-key.yml
# Every key there is; all of them may be left out, and none needs to be as it is here.
node:
  id: n1
  raft: 10.0.0.1:7000
  heartbeat_timeout: 1s # H, the unit of every threshold; the observer and rqlite tell it by themselves
  api: # the node's own, where it is Consul, Nomad, Vault, OpenBao, rqlite, or a service with JSON of its own
    url: http://127.0.0.1:8500
    kind: consul # or nomad, vault, rqlite, json; found out where it is not given
    token_file: /etc/raft-exporter/node.token
    interval: 1s
    timeout: 800ms
    tls: # where the URL is https
      ca_file: /etc/raft-exporter/ca.pem
      cert_file: /etc/raft-exporter/client.pem
      key_file: /etc/raft-exporter/client.key
      server_name: server.dc1.consul
      verify: true
    fields: # with kind json: where each fact stands in the answer
      id: raft.id
      address: raft.address
      role: raft.state
      term: raft.term
      last_log_index: raft.last_log_index
      commit_index: raft.commit_index
      applied_index: raft.applied_index
      leader_id: raft.leader.id
      leader_address: raft.leader.address
      last_contact: raft.last_contact
      servers: raft.servers
      server_id: id
      server_address: address
      server_suffrage: suffrage
web:
  listen: ["10.0.0.1:9641", "127.0.0.1:9641"]
  config_file: /etc/raft-exporter/web.yml # TLS, client certificates, basic auth: as Prometheus' exporter-toolkit has it
  token_file: /etc/raft-exporter/token # for calls that change something; without one: this machine alone
observer:
  listen: ["unix:/run/raft-exporter/observer.sock"] # or tcp:127.0.0.1:9642; [] turns it off
telemetry: # the node's go-metrics
  listen: ["udp:127.0.0.1:8125"] # statsd or dogstatsd packets; or unixgram:/path
  relay: udp:127.0.0.1:8126 # where they go on to, unchanged
  # In place of packets: prometheus: {url: "http://127.0.0.1:8500/v1/agent/metrics?format=prometheus", interval: 1s}
probe:
  enabled: true
  port: plain # or consul, nomad, rqlite, vault: what stands before hashicorp/raft's protocol; by default as the node's kind
  # tls: the same keys as in node.api.tls, where the Raft ports have it
  interval: 500ms
  timeout: 500ms
peers: # where no source tells them
  - id: n2
    address: 10.0.0.2:7000
  - id: n3
    address: 10.0.0.3:7000
    suffrage: nonvoter
reports: # what the sidecars tell each other
  enabled: true
  url: "https://{host}:9641" # {host} is the host of each member's Raft address
  sidecars: # those that are elsewhere
    - id: n3
      url: https://10.0.1.3:9641
  advertise: https://10.0.0.1:9641
  token_file: /etc/raft-exporter/cluster.secret # the secret that all sidecars of the cluster share
  tls:
    ca_file: /etc/raft-exporter/ca.pem
    cert_file: /etc/raft-exporter/n1.pem
    key_file: /etc/raft-exporter/n1.key
  interval: 500ms
  timeout: 1s
store: # without a path, nothing outlives a restart
  path: /var/lib/raft-exporter/raft-exporter.db
  journal_rows: 10000
  journal_age: 30d
  evidence_rows: 500000
  evidence_age: 24h
log:
  level: info # debug, info, warning, error
  format: logfmt # or json
policy: # in multiples of H, and counts; these are the defaults
  suspect_after: 2
  refusals: 2
  refusal_span: 0.5
  probe_failures: 3
  gone_after: 5.5
  alone_after: 15
  stall_after: 10
  join_grace: 15
  rise: 4
  rise_span: 3
  rise_span_max: 60
  dwell: 1
  penalty_half_life: 300
  flapping_above: 3
  flapping_below: 1
