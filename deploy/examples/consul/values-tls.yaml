# Instead of values.yaml, with global.tls.enabled. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: consul}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.3.0
      args: [run]
      env:
        - {name: CONSUL_HTTP_ADDR, value: "https://localhost:8501"}
        - {name: CONSUL_CACERT, value: /consul/tls/ca/tls.crt}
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
        - {name: consul-ca-cert, mountPath: /consul/tls/ca, readOnly: true}
        # To detect a full disk, add the data volume. Its name is data-NAMESPACE. The sidecar sees only an empty folder.
        # - {name: data-consul, subPath: raft-exporter, mountPath: /consul/data, readOnly: true}
