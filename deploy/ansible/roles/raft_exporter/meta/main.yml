---
galaxy_info:
  role_name: raft_exporter
  namespace: raft_exporter
  author: The raft-exporter authors
  description: Sets up raft-exporter beside the servers of a Vault, OpenBao, Consul or Nomad cluster
  license: Apache-2.0
  min_ansible_version: "2.15"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
