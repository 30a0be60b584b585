---
- name: Find the sidecars
  ansible.builtin.import_tasks: find.yml

- name: Start the sidecars
  become: true
  ansible.builtin.systemd_service:
    name: "{{ item | basename | splitext | first }}.service"
    enabled: true
    state: started
  loop: "{{ __raft_exporter_configurations.files | map(attribute='path') }}"
