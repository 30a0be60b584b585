---
# Secrets reach setup only on its standard input: the keyword "environment" would put them into a command line.
# setup prints no secret. So tasks of their own show its errors, which no_log would hide.
- name: Find the sidecars
  ansible.builtin.import_tasks: find.yml

- name: Look for servers that are down
  become: true
  ansible.builtin.command: raft-exporter setup --dry-run {{ __raft_exporter_system_option }}
  register: __raft_exporter_look
  when: __raft_exporter_configurations.matched > 0
  changed_when: false
  failed_when: false

- name: Classify the host
  ansible.builtin.set_fact:
    __raft_exporter_host: >-
      {{ 'new' if __raft_exporter_look is skipped
         else 'down' if __raft_exporter_look.stderr | default('') is search('found no running|is sealed|does not run here')
         else 'working' }}

- name: Set up the first host
  become: true
  run_once: true # noqa: run-once[task]
  delegate_to: "{{ __raft_exporter_first }}"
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
          raft-exporter setup --yes --cluster {{ raft_exporter_cluster | quote }} --export "$folder/join" {{ __raft_exporter_switches }} \
            {{ __raft_exporter_tls_option }} \
            {{ __raft_exporter_system_option }} {{ __raft_exporter_replace_options | reject('search', 'secrets') | join(' ') }} >&2 </dev/null
          cat "$folder/join"
      register: __raft_exporter_first_setup
      changed_when: __raft_exporter_first_setup.stderr | default('') is search('(?m)^- (?!write /run/setup)')
      failed_when: false
      no_log: true

    - name: Show the result on the first host
      vars:
        __raft_exporter_output: "{{ __raft_exporter_first_setup.stderr | default('setup did not run') }}"
        __raft_exporter_shown: '(?ms)^Copy \S+/ca.crt .*?$|^Add this to .*?(?=^\S|\Z)|^(?:raft-exporter: warning|When all hosts have TLS|First append).*?$'
      ansible.builtin.assert:
        that: __raft_exporter_first_setup.rc | default(1) == 0
        fail_msg: "{{ __raft_exporter_output | regex_replace('(?s)Copy /run/setup.*? on all hosts.', '') }}"
        success_msg: "{{ __raft_exporter_output | regex_findall(__raft_exporter_shown) or 'The sidecar runs.' }}"

# Before ansible-core 2.19, a text that looks like JSON becomes a dictionary, unless the last filter is "string".
- name: Join
  become: true
  ansible.builtin.command:
    cmd: raft-exporter setup --join - {{ __raft_exporter_system_option }} {{ __raft_exporter_tls_option }} {{ __raft_exporter_replace_options | join(' ') }}
    stdin: "{{ __raft_exporter_first_setup.stdout | string }}"
  register: __raft_exporter_join
  when: __raft_exporter_host != 'down'
  changed_when: "'Changes:' in __raft_exporter_join.stdout_lines | default([])"
  failed_when: false
  no_log: true

- name: Show the result of the join
  when: __raft_exporter_host != 'down'
  ansible.builtin.assert:
    that: __raft_exporter_join.rc | default(1) == 0
    fail_msg: "{{ __raft_exporter_join.stdout | default('') }} {{ __raft_exporter_join.stderr | default('setup did not run') }}"
    success_msg: "{{ __raft_exporter_join.stderr | default('') or 'The sidecars run.' }}"

- name: Skip a host whose server is down
  when: __raft_exporter_host == 'down'
  ansible.builtin.assert:
    that: raft_exporter_replace | length == 0
    fail_msg: A server on this host is down or sealed, so its sidecar keeps the old files. When it is back, run this again.
    success_msg: A server on this host is down or sealed. Its sidecar stays as it is.

- name: Show how to revoke the old token
  run_once: true # noqa: run-once[task]
  vars:
    __raft_exporter_revoke: "{{ __raft_exporter_first_setup.stderr | regex_findall('(?m)^When all hosts have .*\\s+.*') }}"
  when: __raft_exporter_revoke | length > 0
  ansible.builtin.debug:
    msg: "{{ __raft_exporter_revoke }}"
