# Values for the official Helm chart hashicorp/consul: a sidecar in each server pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: consul}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.3.0
      args: [run]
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
        - {name: tmp, subPath: raft-exporter, mountPath: /run/raft-exporter} # for the socket
        # To detect a full disk, add the data volume. Its name is data-NAMESPACE. The sidecar sees only an empty folder.
        # - {name: data-consul, subPath: raft-exporter, mountPath: /consul/data, readOnly: true}
