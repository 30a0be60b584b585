# Values for the official Helm chart openbao/openbao: a sidecar in each pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: openbao}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.2.0
      args: [run, --node-role, raft-exporter, --data-dir, /openbao/data]
      ports: [{name: raft-exporter, containerPort: 19641}]
      volumeMounts: [{name: data, mountPath: /openbao/data, readOnly: true}]
