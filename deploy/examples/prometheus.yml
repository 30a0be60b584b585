# The scrape job for all systems. Each sidecar returns the addresses of all sidecars of its cluster (/sd). List several, in
# case one is down. Prometheus scrapes duplicates only once.
rule_files:
  - /etc/prometheus/raft/*.yml
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["10.0.0.9:9093"]
scrape_configs:
  - job_name: raft
    scrape_interval: 15s
    params: {series: [small]}
    http_sd_configs:
      - {url: "http://10.0.0.1:19641/sd", refresh_interval: 30s}
      - {url: "http://10.0.0.2:19641/sd", refresh_interval: 30s}
      - {url: "http://10.0.0.3:19641/sd", refresh_interval: 30s}
    relabel_configs:
      - {target_label: cluster, replacement: consul-dc1}
