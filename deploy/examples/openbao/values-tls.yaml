# Instead of values.yaml, if the server has TLS. It needs the volume raft-exporter-ca: see docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: openbao}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.3.0
      args: [run, --node-role, raft-exporter, --data-dir, /openbao/data]
      env:
        - {name: BAO_ADDR, value: "https://127.0.0.1:8200"}
        - {name: BAO_CACERT, value: /etc/raft-exporter/ca/ca.crt}
        # If the certificate is not for 127.0.0.1, set one of its names:
        # - {name: BAO_TLS_SERVER_NAME, value: openbao.example.org}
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
        - {name: data, mountPath: /openbao/data, readOnly: true}
        - {name: raft-exporter-ca, mountPath: /etc/raft-exporter/ca, readOnly: true}
