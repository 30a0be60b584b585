---
- name: Find the configurations
  become: true
  ansible.builtin.find:
    paths: /etc/raft-exporter
    patterns: [raft-exporter.yml, raft-exporter@*.yml]
  register: __raft_exporter_configurations
