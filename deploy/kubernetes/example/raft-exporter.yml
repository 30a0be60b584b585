# The observer reports the node and the members.
observer:
  listen: ["unix:/run/raft-exporter/observer.sock"]
store:
  path: /var/lib/raft-exporter/raft-exporter.db
log:
  format: json
