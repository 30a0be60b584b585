---
- name: Copy the package
  become: true
  ansible.builtin.copy:
    src: "{{ raft_exporter_package }}"
    dest: /var/cache/raft-exporter{{ raft_exporter_package | splitext | last }}
    mode: "0644"

- name: Install the .deb
  become: true
  ansible.builtin.apt:
    deb: /var/cache/raft-exporter.deb
  when: not ansible_check_mode and raft_exporter_package.endswith('.deb')

- name: Install the .rpm
  become: true
  ansible.builtin.dnf:
    name: /var/cache/raft-exporter.rpm
    disable_gpg_check: true # make packages does not sign it
  when: not ansible_check_mode and not raft_exporter_package.endswith('.deb')
