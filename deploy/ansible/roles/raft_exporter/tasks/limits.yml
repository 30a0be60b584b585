---
- name: Find the sidecars
  ansible.builtin.import_tasks: find.yml

- name: Change each configuration
  ansible.builtin.include_tasks:
    file: keys.yml
    apply:
      tags: [raft_exporter, configure, raft_exporter_configure]
  vars:
    __raft_exporter_all: "{{ __raft_exporter_configurations.files | map(attribute='path') | list }}"
    # A host that had only one server has the plain unit.
    __raft_exporter_own: >-
      {{ __raft_exporter_all | select('search', '@' ~ raft_exporter_system ~ '.yml') | list
         or __raft_exporter_all | reject('search', '@') | list }}
  loop: "{{ __raft_exporter_own if raft_exporter_system else __raft_exporter_all }}"
  loop_control:
    loop_var: __raft_exporter_file
