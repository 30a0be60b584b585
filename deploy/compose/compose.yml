# A demo: three Raft nodes with their sidecars, Prometheus, Alertmanager and Grafana. See README.md.
name: raft-exporter

# All services run without root and capabilities, and can only write to their volumes.
x-confined: &confined
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  pids_limit: 256
  restart: unless-stopped
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-node: &node
  <<: *confined
  image: raft-exporter/raftnode:local
  build: ../../observer
  user: "65532:65532"
  mem_limit: 256m
  networks: [cluster]

x-sidecar: &sidecar
  <<: *confined
  image: raft-exporter/raft-exporter:local
  build: ../..
  command: [run, --config, /etc/raft-exporter/raft-exporter.yml]
  user: "65532:65532"
  mem_limit: 256m
  networks: [cluster, monitoring]
  secrets: [sidecars.secret]
  stop_grace_period: 5s
  healthcheck:
    test: [CMD, raft-exporter, healthcheck]
    interval: 30s
    timeout: 3s
    retries: 3
    start_period: 10s

# A node and its sidecar are separate containers, so that each can be stopped alone. They share a volume for the socket of
# the observer.
services:
  node1:
    <<: *node
    command:
      - -id=n1
      - -raft=node1:7000
      - -http=node1:8000
      - -store=bolt
      - -data=/var/lib/raftnode
      - -observer=unix:/run/raft-exporter/observer.sock
      - -bootstrap
      - -peer=n1=node1:7000
      - -peer=n2=node2:7000
      - -peer=n3=node3:7000
    volumes: ["node1:/var/lib/raftnode", "socket1:/run/raft-exporter"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://node1:8000/healthz"], interval: 10s, timeout: 3s}
  node2:
    <<: *node
    command:
      - -id=n2
      - -raft=node2:7000
      - -http=node2:8000
      - -store=bolt
      - -data=/var/lib/raftnode
      - -observer=unix:/run/raft-exporter/observer.sock
      - -bootstrap
      - -peer=n1=node1:7000
      - -peer=n2=node2:7000
      - -peer=n3=node3:7000
    volumes: ["node2:/var/lib/raftnode", "socket2:/run/raft-exporter"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://node2:8000/healthz"], interval: 10s, timeout: 3s}
  node3:
    <<: *node
    command:
      - -id=n3
      - -raft=node3:7000
      - -http=node3:8000
      - -store=bolt
      - -data=/var/lib/raftnode
      - -observer=unix:/run/raft-exporter/observer.sock
      - -bootstrap
      - -peer=n1=node1:7000
      - -peer=n2=node2:7000
      - -peer=n3=node3:7000
    volumes: ["node3:/var/lib/raftnode", "socket3:/run/raft-exporter"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://node3:8000/healthz"], interval: 10s, timeout: 3s}

  sidecar1:
    <<: *sidecar
    ports: ["127.0.0.1:19641:19641"]
    volumes:
      - ./raft-exporter.yml:/etc/raft-exporter/raft-exporter.yml:ro
      - socket1:/run/raft-exporter
      - sidecar1:/var/lib/raft-exporter
  sidecar2:
    <<: *sidecar
    ports: ["127.0.0.1:19642:19641"]
    volumes:
      - ./raft-exporter.yml:/etc/raft-exporter/raft-exporter.yml:ro
      - socket2:/run/raft-exporter
      - sidecar2:/var/lib/raft-exporter
  sidecar3:
    <<: *sidecar
    ports: ["127.0.0.1:19643:19641"]
    volumes:
      - ./raft-exporter.yml:/etc/raft-exporter/raft-exporter.yml:ro
      - socket3:/run/raft-exporter
      - sidecar3:/var/lib/raft-exporter

  prometheus:
    <<: *confined
    image: prom/prometheus:v3.5.0
    user: "65534:65534"
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    mem_limit: 1g
    networks: [monitoring]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../rules/raft.alerts.yml:/etc/prometheus/rules/raft.alerts.yml:ro
      - prometheus:/prometheus
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"], interval: 10s, timeout: 3s}

  alertmanager:
    <<: *confined
    image: prom/alertmanager:v0.28.1
    user: "65534:65534"
    # The empty listen address turns clustering off.
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      - --cluster.listen-address=
    mem_limit: 256m
    networks: [monitoring]
    ports: ["127.0.0.1:9093:9093"]
    volumes:
      - ./alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro
      - alertmanager:/alertmanager
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9093/-/ready"], interval: 10s, timeout: 3s}

  grafana:
    <<: *confined
    image: grafana/grafana:12.3.1
    user: "472:0"
    # Anonymous users have read access. There are no other users.
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/raft/raft-fleet.json
    mem_limit: 512m
    networks: [monitoring]
    ports: ["127.0.0.1:3000:3000"]
    tmpfs: ["/tmp:mode=1777,size=64m"]
    volumes:
      - ./datasource.yml:/etc/grafana/provisioning/datasources/raft.yml:ro
      - ./dashboards.yml:/etc/grafana/provisioning/dashboards/raft.yml:ro
      - ../../grafana/dashboards:/etc/grafana/raft:ro
      - grafana:/var/lib/grafana
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"], interval: 10s, timeout: 3s}

secrets:
  # The secret that the sidecars share. Create it with `openssl rand -hex 32 > sidecars.secret`.
  sidecars.secret: {file: ./sidecars.secret}

networks:
  # Only nodes and sidecars can reach the Raft ports.
  cluster: {internal: true}
  monitoring: {}

# A volume in memory that the user of nodes and sidecars can write to.
x-socket: &socket
  driver: local
  driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,mode=0750,uid=65532,gid=65532"}

volumes:
  socket1: *socket
  socket2: *socket
  socket3: *socket
  node1: {}
  node2: {}
  node3: {}
  sidecar1: {}
  sidecar2: {}
  sidecar3: {}
  prometheus: {}
  alertmanager: {}
  grafana: {}
