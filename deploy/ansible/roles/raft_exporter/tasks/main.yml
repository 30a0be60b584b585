---
- name: Install
  ansible.builtin.import_tasks: install.yml
  when: raft_exporter_package | length > 0
  tags: [raft_exporter, install, raft_exporter_install]

- name: Configure
  ansible.builtin.import_tasks: configure.yml
  when: not ansible_check_mode
  tags: [raft_exporter, configure, raft_exporter_configure]

- name: Set the limits
  ansible.builtin.import_tasks: limits.yml
  when: not ansible_check_mode and __raft_exporter_keys | length > 0
  tags: [raft_exporter, configure, raft_exporter_configure]

- name: Run
  ansible.builtin.import_tasks: run.yml
  tags: [raft_exporter, run, raft_exporter_run]
