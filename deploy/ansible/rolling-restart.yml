---
# Restarts the servers one at a time, the leader last. It fails if a restart does not become safe in time,
# or if a server does not return.
# It never unseals: without auto-unseal, unseal each server while the playbook waits.
- name: Find the leaders
  hosts: "{{ raft_exporter_hosts | default('raft_servers') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the variables
      ansible.builtin.assert:
        that: raft_exporter_restart_service is defined
        fail_msg: Set raft_exporter_restart_service to the unit of the server, such as consul.
        quiet: true

    # Vault has no check that passes beside a running server.
    - name: Check the configuration of the server
      become: true
      vars:
        raft_exporter_usual_checks:
          consul: consul validate /etc/consul.d
          nomad: nomad config validate /etc/nomad.d
        raft_exporter_check: "{{ raft_exporter_restart_check | default(raft_exporter_usual_checks.get(raft_exporter_restart_service, '')) }}"
      ansible.builtin.command:
        cmd: "{{ raft_exporter_check }}"
        # The usual check is skipped if the configuration is in another place.
        removes: "{{ omit if raft_exporter_restart_check is defined else raft_exporter_check.split()[-1] }}"
      when: raft_exporter_check | length > 0
      changed_when: false

    - name: Ask the sidecars
      become: true
      ansible.builtin.command: raft-exporter safe-to-restart --wait {{ raft_exporter_restart_wait | default('10m') }}
      register: raft_exporter_advice
      changed_when: false
      check_mode: false

    # This fails if the unit is not named after its system. The leaders of all systems then come last.
    - name: Ask the sidecar of that server
      become: true
      ansible.builtin.command: >-
        raft-exporter safe-to-restart --system {{ raft_exporter_restart_system | default(raft_exporter_restart_service) | regex_replace('[.@].*', '') | quote }}
        --wait {{ raft_exporter_restart_wait | default('10m') }}
      register: raft_exporter_own_advice
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Put the leader last
      ansible.builtin.group_by:
        key: raft_exporter_{{ 'last' if 'It is the leader' in (raft_exporter_own_advice.stdout or raft_exporter_advice.stdout) else 'first' }}
      changed_when: false

- name: Restart the servers
  hosts: raft_exporter_first:raft_exporter_last
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  become: true
  tasks:
    - name: Wait until the restart is safe
      ansible.builtin.command: raft-exporter safe-to-restart --wait {{ raft_exporter_restart_wait | default('10m') }}
      changed_when: false

    - name: Restart the server
      ansible.builtin.systemd_service:
        name: "{{ raft_exporter_restart_service }}"
        state: restarted

- name: Wait for the last server
  hosts: raft_exporter_first:raft_exporter_last
  gather_facts: false
  become: true
  tasks:
    - name: Wait until each server is back
      ansible.builtin.command: raft-exporter safe-to-restart --back --wait {{ raft_exporter_restart_wait | default('10m') }}
      changed_when: false
