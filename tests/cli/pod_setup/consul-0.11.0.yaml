# Values for the official Helm chart hashicorp/consul: a sidecar in each server pod. See docs/kubernetes.md.
server:
  extraLabels: {raft-cluster: consul}
  extraContainers:
    - name: raft-exporter
      image: registry.example.org/raft-exporter:0.11.0
      command: # restart the sidecar inside its container: a container that exits makes the pod unready
        - sh
        - -c
        - trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; sleep 180 & wait $!; done
        - raft-exporter
      args: [run, --node, "http://127.0.0.1:8500"]
      env:
        # A pod that is back within this time sends no notification. It includes scheduling and catching up.
        - {name: RAFT_EXPORTER_RUN_RESTART_TIME, value: 5m}
        - name: RAFT_EXPORTER_TOKEN # lets the sidecars share overrides, so that a maintenance survives its pod
          valueFrom: {secretKeyRef: {name: raft-exporter-token, key: token, optional: true}}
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
        - {name: tmp, subPath: raft-exporter, mountPath: /run/raft-exporter} # for the socket
        # To detect a full disk, add the data volume. Its name is data-NAMESPACE. The sidecar sees only an empty folder.
        # - {name: data-consul, subPath: raft-exporter, mountPath: /consul/data, readOnly: true}
