---
raft_exporter_package: ""
raft_exporter_system: ""
raft_exporter_setup_environment: {}
raft_exporter_first_host: ""
raft_exporter_replace: []
raft_exporter_tls_dir: ""
raft_exporter_checks: {}
