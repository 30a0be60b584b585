apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftnode
  labels: {app.kubernetes.io/name: raftnode}
spec:
  serviceName: raftnode
  replicas: 3
  podManagementPolicy: Parallel
  # After a restart, a node needs a few seconds to catch up. Only then stop the next one.
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: raftnode}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: raftnode
        raft-cluster: demo # the PodMonitor selects this label
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: raftnode}
      containers:
        - name: raftnode
          image: raftnode
          args:
            - -id=$(POD_NAME)
            # Not the host name: a new pod can't resolve its own name at once. In brackets, because it can be IPv6.
            - "-raft=[$(POD_IP)]:7000"
            - "-http=[$(POD_IP)]:8000"
            - -store=bolt
            - -data=/var/lib/raftnode
            - -observer=unix:/run/raft-exporter/observer.sock
            - -bootstrap
            - -peer=raftnode-0=raftnode-0:7000
            - -peer=raftnode-1=raftnode-1:7000
            - -peer=raftnode-2=raftnode-2:7000
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: raft, containerPort: 7000}
            - {name: http, containerPort: 8000}
          readinessProbe:
            httpGet: {path: /healthz, port: http}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: observer, mountPath: /run/raft-exporter}
            - {name: data, mountPath: /var/lib/raftnode}
        # The last container, so that the node does not wait for its image.
        - name: raft-exporter
          image: raft-exporter
          command: # restart the sidecar inside its container: a container that exits makes the pod unready
            - sh
            - -c
            - trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; sleep 180 & wait $!; done
            - raft-exporter
          args: [run, --secret-dir, /etc/raft-exporter-secret, --config, /etc/raft-exporter/config/raft-exporter.yml]
          env:
            # A pod that is back within this time sends no notification. It includes scheduling and catching up.
            - {name: RAFT_EXPORTER_RUN_RESTART_TIME, value: 5m}
          ports:
            - {name: raft-https, containerPort: 19641}
          # No probes: one that fails makes the pod unready.
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            # No CPU limit: a throttled sidecar reports healthy members as unreachable.
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: observer, mountPath: /run/raft-exporter}
            - {name: raft-exporter-store, mountPath: /var/lib/raft-exporter}
            - {name: raft-exporter-config, mountPath: /etc/raft-exporter/config, readOnly: true}
            - {name: raft-exporter-secret, mountPath: /etc/raft-exporter-secret, readOnly: true}
      volumes:
        # For the socket of the observer.
        - name: observer
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        # This volume is deleted with the pod. The other sidecars restore overrides, but not the event log. To keep the event
        # log, use a second volumeClaimTemplate.
        - name: raft-exporter-store
          emptyDir: {sizeLimit: 512Mi}
        # Optional, so that the node starts without them. The sidecar starts when they exist.
        - name: raft-exporter-config
          configMap: {name: raft-exporter, optional: true}
        - name: raft-exporter-secret # from `raft-exporter setup-pods other --release demo`
          secret: {secretName: demo-raft-exporter, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
