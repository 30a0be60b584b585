# Selects all pods with the label `raft-cluster` and a port named `raft-exporter`, which has no TLS. A ServiceMonitor only
# finds the ports of native sidecars with Prometheus 3 or later.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: raft-exporter
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - {key: raft-cluster, operator: Exists}
  podMetricsEndpoints:
    - port: raft-exporter
      interval: 5s
      scrapeTimeout: 4s
      relabelings:
        # The name of the cluster. It must be unique in its namespace.
        - sourceLabels: [__meta_kubernetes_pod_label_raft_cluster]
          targetLabel: cluster
