# A second patch after sidecar.yaml, if rqlite has TLS or users. It needs the Secret raft-exporter: see ../README.md.
spec:
  template:
    spec:
      $setElementOrder/containers: [{name: rqlite}, {name: raft-exporter}]
      containers:
        - name: raft-exporter
          args: [run, --secret-dir, /etc/raft-exporter-secret, --store, /rqlite/raft-exporter.db, --config, /etc/raft-exporter/raft-exporter.yml]
          volumeMounts:
            - {name: raft-exporter, mountPath: /etc/raft-exporter, readOnly: true}
      volumes:
        # Optional, so that the node starts without it. The sidecar starts when it exists.
        - {name: raft-exporter, secret: {secretName: raft-exporter, defaultMode: 0440, optional: true}}
