# Values for the official Helm chart hashicorp/consul: a sidecar in each server pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: consul}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.2.0
      args: [run]
      ports: [{name: raft-exporter, containerPort: 19641}]
