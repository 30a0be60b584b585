# Instead of values.yaml, if the server has TLS. It needs the volume raft-exporter-ca: see docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: vault}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.11.0
      command: # restart the sidecar inside its container: a container that exits makes the pod unready
        - sh
        - -c
        - trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; sleep 180 & wait $!; done
        - raft-exporter
      args: [run, --node, "https://127.0.0.1:8200", --node-role, raft-exporter, --data-dir, /vault/data, --telemetry, "udp:127.0.0.1:8125"]
      env:
        # A pod that is back within this time sends no notification. It includes scheduling, unsealing and catching up.
        - {name: RAFT_EXPORTER_RUN_RESTART_TIME, value: 5m}
        - name: RAFT_EXPORTER_TOKEN # lets the sidecars share overrides, so that a maintenance survives its pod
          valueFrom: {secretKeyRef: {name: raft-exporter-token, key: token, optional: true}}
        - {name: VAULT_CACERT, value: /etc/raft-exporter/ca/ca.crt}
        # If the certificate is not for 127.0.0.1, set one of its names:
        # - {name: VAULT_TLS_SERVER_NAME, value: vault.example.org}
      ports: [{name: raft-exporter, containerPort: 19641}]
      resources: # no CPU limit: a throttled sidecar reports healthy members as unreachable
        requests: {cpu: 50m, memory: 96Mi}
        limits: {memory: 256Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: home, subPath: raft-exporter, mountPath: /run/raft-exporter} # for the socket
        - {name: data, subPath: raft-exporter, mountPath: /vault/data, readOnly: true} # an empty folder, to detect a full disk
        - {name: raft-exporter-ca, mountPath: /etc/raft-exporter/ca, readOnly: true}
