# Values for the official Helm chart rqlite/rqlite. The chart can't add containers: sidecar.yaml does. See ../README.md.
podLabels: {raft-cluster: rqlite}
