---
__raft_exporter_system_option: "{{ '--system ' ~ raft_exporter_system if raft_exporter_system else '' }}"
# The other hosts get these choices from the join file.
__raft_exporter_switches: >-
  {{ (raft_exporter_write_probe | bool) | ternary('--write-probe', '--no-write-probe') if raft_exporter_write_probe is defined else '' }}
  {{ (raft_exporter_tls | bool) | ternary('--tls', '--no-tls') if raft_exporter_tls is defined else '' }}
__raft_exporter_tls_option: "{{ '--tls-dir ' ~ (raft_exporter_tls_dir | quote) if raft_exporter_tls_dir else '' }}"
__raft_exporter_replace_options: >-
  {{ (raft_exporter_replace.split(',') if raft_exporter_replace is string else raft_exporter_replace)
     | map('quote') | map('regex_replace', '^', '--replace ') | list }}
__raft_exporter_first: >-
  {{ raft_exporter_first_host
     or ansible_play_hosts | map('extract', hostvars) | selectattr('__raft_exporter_host', 'eq', 'working')
        | map(attribute='inventory_hostname') | first | default(ansible_play_hosts[0]) }}
__raft_exporter_keys: >-
  {{ (['checks'] | product(raft_exporter_checks | dict2items) | list)
     + ([['cluster', {'key': 'expected_voters', 'value': raft_exporter_expected_voters | int}]] if raft_exporter_expected_voters is defined else []) }}
