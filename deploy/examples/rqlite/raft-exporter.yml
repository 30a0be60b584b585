# Next to an rqlite node. The token file contains user:password. Remove the key if rqlite has no users.
node:
  api:
    url: http://127.0.0.1:4001
    token_file: /etc/raft-exporter/rqlite.user
reports:
  token_file: /etc/raft-exporter/sidecars.secret # the sidecars' shared secret, the same on every host
cluster:
  restart_time: 5m # a server that is back within this time does not notify
store:
  path: /var/lib/raft-exporter/raft-exporter.db
