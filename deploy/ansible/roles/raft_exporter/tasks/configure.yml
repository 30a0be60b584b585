---
# Secrets reach setup only on its standard input: the keyword "environment" would put them into a command line.
# setup prints no secret. So tasks of their own show its errors, which no_log would hide.
- name: Find the sidecars
  ansible.builtin.import_tasks: find.yml

- name: Set up the first host
  become: true
  run_once: true # noqa: run-once[task]
  delegate_to: "{{ __raft_exporter_first }}"
  vars:
    __raft_exporter_first: >-
      {{ raft_exporter_first_host
         or ansible_play_hosts_all | map('extract', hostvars)
            | selectattr('__raft_exporter_configurations.matched', 'defined')
            | selectattr('__raft_exporter_configurations.matched')
            | map(attribute='inventory_hostname') | first | default(ansible_play_hosts_all[0]) }}
  block:
    # One script, so that the join file is deleted even if the connection breaks. It is in memory until then.
    - name: Run setup on the first host
      ansible.builtin.command:
        cmd: sh -eu
        stdin: |
          {% for name, value in raft_exporter_setup_environment.items() %}
          export {{ (name ~ '=' ~ value) | quote }}
          {% endfor %}
          folder=$(mktemp --directory /run/setup.XXXXXXXX)
          trap 'rm -r "$folder"' EXIT
          trap 'exit 1' HUP INT TERM
          raft-exporter setup --yes --cluster {{ raft_exporter_cluster | quote }} --export "$folder/join" \
            {{ '--system ' ~ raft_exporter_system if raft_exporter_system else '' }} >&2 </dev/null
          cat "$folder/join"
      register: __raft_exporter_first_setup
      changed_when: __raft_exporter_first_setup.stderr | default('') is search('(?m)^- (?!write /run/setup)')
      failed_when: false
      no_log: true

    - name: Show the result on the first host
      ansible.builtin.assert:
        that: __raft_exporter_first_setup.rc | default(1) == 0
        fail_msg: "{{ __raft_exporter_first_setup.stderr | default('setup did not run') }}"
        success_msg: "{{ __raft_exporter_first_setup.stderr | default('') | regex_findall('(?ms)^Add this to .*|^raft-exporter: warning[^\\n]*') }}"

- name: Join
  become: true
  ansible.builtin.command:
    cmd: raft-exporter setup --join - {{ '--system ' ~ raft_exporter_system if raft_exporter_system else '' }}
    stdin: "{{ __raft_exporter_first_setup.stdout }}"
  register: __raft_exporter_join
  changed_when: "'Changes:' in __raft_exporter_join.stdout_lines | default([])"
  failed_when: false
  no_log: true

- name: Show the result of the join
  ansible.builtin.assert:
    that: __raft_exporter_join.rc | default(1) == 0
    fail_msg: "{{ __raft_exporter_join.stdout | default('') }} {{ __raft_exporter_join.stderr | default('setup did not run') }}"
    success_msg: "{{ __raft_exporter_join.stderr | default('') or 'The sidecars run.' }}"
