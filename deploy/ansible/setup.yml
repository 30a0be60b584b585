---
- name: Set up raft-exporter
  hosts: "{{ raft_exporter_hosts | default('raft_servers') }}"
  gather_facts: false
  roles: [raft_exporter]
