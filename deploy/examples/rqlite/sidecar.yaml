# kubectl patch statefulset rqlite --patch-file sidecar.yaml
spec:
  template:
    metadata:
      annotations: {kubectl.kubernetes.io/default-container: rqlite}
    spec:
      # The sidecar is the last container, so that the node does not wait for its image.
      $setElementOrder/containers: [{name: rqlite}, {name: raft-exporter}]
      containers:
        - name: raft-exporter
          image: registry.example.org/raft-exporter:0.12.0
          command: # restart the sidecar inside its container: a container that exits makes the pod unready
            - sh
            - -c
            - trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; sleep 180 & wait $!; done
            - raft-exporter
          args: [run, --secret-dir, /etc/raft-exporter-secret, --config, /etc/raft-exporter-secret/raft-exporter.yml, --store, /rqlite/raft-exporter.db]
          env:
            # A pod that is back within this time sends no notification. It includes scheduling and catching up.
            - {name: RAFT_EXPORTER_RUN_RESTART_TIME, value: 5m}
          ports: [{name: raft-https, containerPort: 19641}]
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
            - {name: raft-exporter-socket, mountPath: /run/raft-exporter}
            - {name: raft-exporter-secret, mountPath: /etc/raft-exporter-secret, readOnly: true}
            # For the database, and to detect a full disk. The sidecar sees only its own folder.
            - {name: storage, subPath: raft-exporter, mountPath: /rqlite, readOnly: false}
      volumes:
        - {name: raft-exporter-socket, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        # From `raft-exporter setup-pods other --release rqlite`. The node starts without it, and the sidecar does not.
        - {name: raft-exporter-secret, secret: {secretName: rqlite-raft-exporter, optional: true}}
