# kubectl patch statefulset rqlite --patch-file sidecar.yaml
spec:
  template:
    spec:
      containers:
        - name: raft-exporter
          image: registry.example.org/raft-exporter:0.2.0
          args: [run]
          ports: [{name: raft-exporter, containerPort: 19641}]
