# Values for the official Helm chart hashicorp/vault: a sidecar in each pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: vault}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.2.0
      args: [run, --node-role, raft-exporter, --data-dir, /vault/data]
      ports: [{name: raft-exporter, containerPort: 19641}]
      volumeMounts: [{name: data, mountPath: /vault/data, readOnly: true}]
