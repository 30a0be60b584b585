# The chart installs resources for the Prometheus operator and Grafana. README.md describes how to add the sidecar to the
# chart of your service.

# What differs between sites, for the rules and the dashboards (docs/alerting.md, "Options").
site:
  # The target label with the name of the Raft cluster. The PodMonitor sets it.
  clusterLabel: cluster
  # Target labels that are kept, and that all sidecars of a cluster share.
  keepLabels: [namespace]
  # Labels to add to each alert, such as {team: storage}.
  alertLabels: {}
  # The severity of single alerts: critical, warning or info. For example {RaftDiskFull: critical}.
  severities: {}
  # Read only the series with these target labels, such as 'job="monitoring/raft-exporter"'.
  selector: ""
  # Address of your copy of the runbook. Default: the copy that a sidecar serves.
  runbookUrl: ""
  # Base URL of Grafana, for the link to the dashboard. Default: the status page of a sidecar.
  grafanaUrl: ""

# For sidecars without TLS. Each cluster with TLS gets its own PodMonitor from `raft-exporter setup-pods`.
podMonitor:
  enabled: true
  # Labels that the `podMonitorSelector` of your Prometheus selects, such as {release: prometheus}.
  labels: {}
  # At most 60s. A longer interval delays the alerts.
  interval: 5s
  scrapeTimeout: 4s
  # "all", or "small" for half as many (docs/fleet.md, "The small set").
  series: all
  # The label of pods with a sidecar. Its value is the name of the cluster.
  clusterLabel: raft-cluster
  # Namespaces of the pods. Default: all.
  namespaces: []

prometheusRule:
  enabled: true
  # Labels that the `ruleSelector` of your Prometheus selects.
  labels: {}

dashboards:
  enabled: true
  # Labels by which Grafana finds the ConfigMaps.
  labels: {grafana_dashboard: "1"}
  # For example {grafana_folder: Raft}.
  annotations: {}

# A ConfigMap with the configuration file of the sidecar (docs/configuration.md).
config:
  enabled: false
  # The content of raft-exporter.yml. For the write probe (docs/operations.md, "Turn on the write probe"), add:
  #   node: {api: {write_probe: true}}
  content: {}
