# Values for the official Helm chart hashicorp/vault: a sidecar in each pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: vault}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.3.0
      args: [run, --node-role, raft-exporter, --data-dir, /vault/data]
      ports: [{name: raft-exporter, containerPort: 19641}]
      resources: # no CPU limit: a throttled sidecar reports healthy members as unreachable
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 256Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: home, subPath: raft-exporter, mountPath: /run/raft-exporter} # for the socket
        - {name: data, mountPath: /vault/data, readOnly: true}
