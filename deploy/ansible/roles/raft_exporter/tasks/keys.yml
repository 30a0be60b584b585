---
- name: Edit a draft, and use it if it is valid
  become: true
  vars:
    # Relative paths start at the folder of the configuration, so the draft must be there too.
    __raft_exporter_draft: "{{ __raft_exporter_file }}.draft"
  block:
    - name: Copy the configuration with its owner
      ansible.builtin.command:
        argv: [cp, --preserve, "{{ __raft_exporter_file }}", "{{ __raft_exporter_draft }}"]
      changed_when: false

    - name: Read the draft
      ansible.builtin.slurp:
        src: "{{ __raft_exporter_draft }}"
      register: __raft_exporter_text

    - name: Add the missing sections
      ansible.builtin.lineinfile:
        path: "{{ __raft_exporter_draft }}"
        line: "{{ item }}:"
      loop: "{{ __raft_exporter_keys | map('first') | unique | reject('in', __raft_exporter_text.content | b64decode | from_yaml or {}) | list }}"
      changed_when: false

    - name: Set the keys
      ansible.builtin.lineinfile:
        path: "{{ __raft_exporter_draft }}"
        regexp: "^  {{ item[1].key }}:"
        insertafter: "^{{ item[0] }}:"
        line: "  {{ item[1].key }}: {{ item[1].value | to_json }}"
      loop: "{{ __raft_exporter_keys }}"
      changed_when: false

    - name: Check the draft
      ansible.builtin.command:
        argv: [raft-exporter, check-config, "{{ __raft_exporter_draft }}"]
      changed_when: false

    - name: Replace the configuration, and reload the sidecar
      ansible.builtin.command:
        cmd: sh -eu
        stdin: |
          cmp --silent {{ __raft_exporter_draft | quote }} {{ __raft_exporter_file | quote }} && exit
          mv --verbose {{ __raft_exporter_draft | quote }} {{ __raft_exporter_file | quote }}
          systemctl try-reload-or-restart {{ __raft_exporter_file | basename | splitext | first | quote }}.service
      register: __raft_exporter_replaced
      changed_when: __raft_exporter_replaced.stdout | length > 0
  always:
    - name: Remove the draft
      ansible.builtin.file:
        path: "{{ __raft_exporter_draft }}"
        state: absent
      changed_when: false
