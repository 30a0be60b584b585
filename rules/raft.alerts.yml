# Generated from raft_exporter/health/checks by `make rules`: an alert for each health check.
# They need raft.rules.yml, which counts the votes. docs/alerts.md explains each alert.
# Severities: critical pages, warning opens a ticket.
groups:
  - name: raft.health
    interval: 2s
    rules:
      - alert: RaftQuorumLost
        expr: cluster:raft_problem:active{check="quorum_lost"}
        keep_firing_for: 3m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The cluster has lost its quorum. No writes are possible.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "quorum_lost" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Start the voters that are down, and unseal them if they are sealed. Do not remove members, and do not delete any data.{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"offline|stalled|recovering", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"offline|stalled|recovering"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Down:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ else }}{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"unknown", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"unknown"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Unreachable:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftquorumlost{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftNoLeader
        expr: cluster:raft_problem:active{check="no_leader"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The cluster has no leader. Without a leader, no writes are possible.
          description: >-
            Look for failed elections in the logs of the voters, and check the network between them. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftnoleader{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftLeaderStalled
        expr: cluster:raft_problem:active{check="leader_stalled"}
        keep_firing_for: 2m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The leader {{ $labels.name }} is stalled. No writes are possible.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "leader_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Run kill -9 on the process of {{ $labels.name }}, so that the others elect a leader. A normal stop can hang. Keep it stopped until its disk works.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftleaderstalled{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftLeaderUnresponsive
        expr: cluster:raft_problem:active{check="leader_unresponsive"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The leader {{ $labels.name }} answers no requests, although its Raft works. Writes may be blocked.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "leader_unresponsive") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the disk of the audit log on {{ $labels.name }}, if it has one: Vault and OpenBao answer no requests while it is full or hangs, also after a restart. Otherwise, restart {{ $labels.name }}.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftleaderunresponsive{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftApplyStalled
        expr: cluster:raft_problem:active{check="apply_stalled"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The leader {{ $labels.name }} commits entries, but does not apply them. Writes get no answer.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "apply_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Restart {{ $labels.name }}, so that another member leads. Then look in its log for what it waited for.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftapplystalled{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftQuorumAtRisk
        expr: cluster:raft_problem:active{check="quorum_at_risk"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The next failure loses the quorum.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "quorum_at_risk" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if printf `raft_peer_abandoned{%s}` $in | query }}The cluster was recovered without the lost voters, so they must never run with their old data. Add servers with empty data directories. Do not restart any other voter before that.{{ else }}Bring the lost voters back, or replace them. Do not restart any other voter before that.{{ end }}{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"offline|stalled|recovering", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"offline|stalled|recovering"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Down:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftquorumatrisk{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftPeerOffline
        expr: cluster:raft_problem:active{check="peer_offline"}
        keep_firing_for: 2m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} is offline.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_offline") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ $abandoned := false }}{{ range printf `raft_peer_abandoned{%s}` $in | query }}{{ if eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``) }}{{ $abandoned = true }}{{ end }}{{ end }}{{ if $abandoned }}The cluster was recovered without {{ $labels.name }}, so it must never run with its old data. Add a server with an empty data directory instead.{{ else }}Start or restart the node on {{ $labels.name }}, and unseal it if it is sealed. If its host does not answer, check the host first.{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftpeeroffline{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftNodeStalled
        expr: cluster:raft_problem:active{check="peer_stalled"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} runs, but its Raft main loop does not answer.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Read the log of {{ $labels.name }}. If it installs a snapshot, wait: a restart begins that anew. Otherwise, check its disk, then restart the node.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftnodestalled{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftReplicationStalled
        expr: cluster:raft_problem:active{check="replication_stalled"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} answers, but receives no log entries.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "replication_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Read the log of {{ $labels.name }}. If it installs a snapshot, wait. Otherwise, check its free disk space, and if its disk works, transfer the leadership.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftreplicationstalled{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftCommitStalled
        expr: cluster:raft_problem:active{check="commit_stalled"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The leader appends entries but commits none. No writes are possible.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "commit_stalled" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check whether a majority of the voters is online, and whether their disks are slow. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftcommitstalled{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftCommitSlow
        expr: cluster:raft_problem:active{check="commit_slow"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: Commits take much longer than usual.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "commit_slow" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the disks and the network of the leader and its followers. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftcommitslow{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftVotersMissing
        expr: cluster:raft_problem:active{check="voters_missing"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The cluster has fewer voters than expected.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "voters_missing" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Add the missing voters. If a member stays a non-voter, find out why it is not promoted. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftvotersmissing{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftPeerFlapping
        expr: cluster:raft_problem:active{check="peer_flapping"}
        keep_firing_for: 3m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} goes offline again and again.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_flapping") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Look in the log of {{ $labels.name }} for the reason of its restarts.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftpeerflapping{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftPartialPartition
        expr: cluster:raft_problem:active{check="peer_unreachable"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} is unreachable from another node, but not from all.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_unreachable") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Find the broken connection with raft-exporter status --details. Then check network and firewalls.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftpartialpartition{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftFollowerLagging
        expr: cluster:raft_problem:active{check="follower_lagging"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ $labels.name }} lags behind the leader and does not catch up.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "follower_lagging") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check disk, CPU and network of {{ $labels.name }}. If it installs a snapshot, do not restart it.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftfollowerlagging{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftTermRunaway
        expr: cluster:raft_problem:active{check="term_too_high"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The term of {{ $labels.name }} is higher than the leader's.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "term_too_high") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the network of {{ $labels.name }}: it starts elections that it can't win.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttermrunaway{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftLeaderChurn
        expr: cluster:raft_problem:active{check="leader_unstable"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The leader changes again and again.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "leader_unstable" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Find the node that starts the elections, then check CPU, disk and network of the last leader. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftleaderchurn{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftCertificateExpiring
        expr: cluster:raft_problem:active{check="certificate_expiring"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The certificate of {{ $labels.name }} expires soon.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "certificate_expiring") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Renew the certificate of {{ $labels.name }}. Without a valid one, the other members reject its connections.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftcertificateexpiring{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

  - name: raft.nodes
    interval: 2s
    rules:
      - alert: RaftLeaderDeposed
        expr: cluster:raft_problem:active{check="leader_deposed"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ or $labels.name `a node without id` }} is not the leader, but still tells clients that it is active. Their writes fail.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "leader_deposed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Send clients to the other servers. Then restart {{ or $labels.name `a node without id` }}, if raft-exporter safe-to-restart allows it.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="leader_deposed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftleaderdeposed{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftNodeIsolated
        expr: cluster:raft_problem:active{check="node_isolated"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ or $labels.name `a node without id` }} does not reach a majority of the voters.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "node_isolated") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the network of its host. Or check whether the other voters are down.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="node_isolated", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftnodeisolated{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftNotInConfiguration
        expr: cluster:raft_problem:active{check="node_removed"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ or $labels.name `a node without id` }} runs, but it is not a member of the cluster.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "node_removed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the list of members on another server. Then stop {{ or $labels.name `a node without id` }}, or let it join the cluster again with an empty data directory.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="node_removed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftnotinconfiguration{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftAddressChanged
        expr: cluster:raft_problem:active{check="address_changed"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ or $labels.name `a node without id` }} has another address than in the Raft configuration.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "address_changed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Give {{ or $labels.name `a node without id` }} its old address, or add it to the cluster again with the new one.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="address_changed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftaddresschanged{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftLogGrowing
        expr: cluster:raft_problem:active{check="log_growing"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ or $labels.name `a node without id` }} takes no snapshots, and its log grows.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "log_growing") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Look for failed snapshots in the log of {{ or $labels.name `a node without id` }}, and check its free disk space.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="log_growing", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftloggrowing{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftDiskFull
        expr: cluster:raft_problem:active{check="disk_full"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The disk of {{ or $labels.name `a node without id` }} is full.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "disk_full") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Free disk space on the host of {{ or $labels.name `a node without id` }}, then check in its log that the node stores entries again.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="disk_full", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftdiskfull{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftDiskFullSoon
        expr: cluster:raft_problem:active{check="disk_full_soon"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The disk of {{ or $labels.name `a node without id` }} will soon be full.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "disk_full_soon") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Free disk space on the host of {{ or $labels.name `a node without id` }}. A node stops when its disk is full.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="disk_full_soon", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftdiskfullsoon{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftSourceDown
        expr: cluster:raft_problem:active{check="source_down"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar of {{ or $labels.name `a node without id` }} is not connected to one of its sources.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "source_down") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Run raft-exporter doctor on the host of {{ or $labels.name `a node without id` }}.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="source_down", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftsourcedown{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftTokenRefused
        expr: cluster:raft_problem:active{check="token_refused"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The API of {{ or $labels.name `a node without id` }} refuses the token of its sidecar.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "token_refused") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Write a new token to the file of the sidecar (node.api.token_file), or correct its login (node.api.login).{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="token_refused", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttokenrefused{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftTokenExpiring
        expr: cluster:raft_problem:active{check="token_expiring"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The token of the sidecar of {{ or $labels.name `a node without id` }} ends soon, and can't be renewed.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "token_expiring") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Create a new token, and write it to the file of the sidecar (node.api.token_file).{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="token_expiring", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttokenexpiring{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftStateUnknown
        expr: cluster:raft_problem:active{check="state_unknown"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar of {{ or $labels.name `a node without id` }} can't tell the state of all members.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "state_unknown") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Run raft-exporter doctor on the host of {{ or $labels.name `a node without id` }}. It names the missing or wrong setting.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="state_unknown", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftstateunknown{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftObservationsDropped
        expr: cluster:raft_problem:active{check="observations_dropped"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The observer of {{ or $labels.name `a node without id` }} drops observations.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "observations_dropped") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Give the sidecar of {{ or $labels.name `a node without id` }} more CPU time.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="observations_dropped", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftobservationsdropped{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftExporterReloadFailed
        expr: cluster:raft_problem:active{check="reload_failed"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar of {{ or $labels.name `a node without id` }} could not load its new configuration.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "reload_failed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Run raft-exporter check-config on the host of {{ or $labels.name `a node without id` }}, and correct the errors.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="reload_failed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftexporterreloadfailed{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftExporterStoreFailing
        expr: cluster:raft_problem:active{check="store_failing"}
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar of {{ or $labels.name `a node without id` }} can't read or write its database.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "store_failing") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check free disk space and permissions of the database of the sidecar.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="store_failing", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftexporterstorefailing{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftTestAlert
        expr: cluster:raft_problem:active{check="test_alert"}
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: This is a test. Nothing is wrong.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "test_alert") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Do nothing. Someone on the host of {{ or $labels.name `a node without id` }} ran raft-exporter test-alert.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="test_alert", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttestalert{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}
