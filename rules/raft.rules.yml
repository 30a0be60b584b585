# Generated from rules/raft.rules.in by `make rules`. raft.alerts.yml has the alerts of the health checks.
# These rules count the votes of all sidecars of a cluster, and raise the alerts that no sidecar can judge.
# The labels `cluster` and `namespace` identify a cluster. `raft-exporter rules` can use others.
# Requires Prometheus 2.42 (keep_firing_for). Do not raise the intervals. See docs/development/rules.md.
groups:
  - name: raft.rules
    interval: 2s
    rules:
      # The end of each override. It also counts while the only sidecar that has it does not answer: its host can be repaired.
      - record: instance_peer:raft_override_expiry:last
        expr: >
          max by (cluster, namespace, job, instance, peer) (
            label_replace(raft_peer_override_end_timestamp_seconds > 0, "peer", "$1", "exported_peer", "(.+)")
            or on (cluster, namespace, peer) instance_peer:raft_override_expiry:last > time()
            unless on (cluster, namespace, job, instance, peer) label_replace(raft_peer_override_end_timestamp_seconds, "peer", "$1", "exported_peer", "(.+)")
            and on (cluster, namespace, job, instance) (instance:raft_target_down:group or last_over_time(raft_peer_override_end_timestamp_seconds[2m]) > 0)
          )

      # When each sidecar last reported each problem. A problem ends with a 0, and stays while the sidecar does not answer.
      - record: instance:raft_health_check:last
        expr: >
          max by (cluster, namespace, job, instance, check, peer) (
            label_replace(label_replace(label_replace(
              time() * raft_cluster_check_active, "check", "$1", "exported_check", "(.+)"), "peer", "$1", "exported_peer", "(.+)"), "peer", "", "check", "quorum_lost|no_leader|quorum_at_risk|commit_stalled|commit_slow|voters_missing|leader_unstable"
            )
            or on (cluster, namespace, job, instance, check, peer) instance:raft_health_check:last > time() - 15
            or on (cluster, namespace, job, instance, check, peer) instance:raft_health_check:last and on (cluster, namespace, job, instance) instance:raft_target_down:group
            unless on (cluster, namespace, job, instance) (
              instance:raft_former_member:group unless on (cluster, namespace, job, instance) (instance:raft_voteless_node:last unless instance:raft_former_member:group)
            )
          ) > 0

      # The share of the votes for each active check. If all sidecars that answer are isolated, the quorum is lost. For some
      # checks, one sidecar is enough: that of the leader, of the node itself, or at one end of a broken connection.
      - record: cluster:raft_health_check:ratio
        expr: >
          label_replace(max by (cluster, namespace) (instance:raft_voteless_sidecar:max) == 1, "check", "quorum_lost", "", "")
          unless on (cluster, namespace) cluster:raft_voting_sidecar:count
          unless on (cluster, namespace) (instance:raft_voteless_sidecar:max == 1 unless on (cluster, namespace, job, instance) (
            instance:raft_health_check:last{check="node_isolated"}
            or instance:raft_voteless_node:last and on (cluster, namespace, peer) instance_peer:raft_override_expiry:last
          ))
          or group by (cluster, namespace, check, peer) (instance:raft_health_check:last{check=~"two_clusters|leader_unresponsive|apply_stalled|leader_deposed|commit_stalled|commit_slow|peer_unreachable|follower_lagging|node_isolated|node_removed|address_changed|log_growing|disk_full|disk_full_soon|source_down|token_refused|token_expiring|state_unknown|clock_differs|observations_dropped|reload_failed|store_failing|test_alert"})
          unless on (cluster, namespace, peer) instance_peer:raft_override_expiry:last
          or count by (cluster, namespace, check, peer) (
            instance:raft_health_check:last unless on (cluster, namespace, job, instance) (instance:raft_voteless_sidecar:max or instance:raft_target_down:group)
          ) / on (cluster, namespace) group_left () (cluster:raft_shared_label:votes or cluster:raft_voting_sidecar:count > 0)
          unless on (cluster, namespace, peer) instance_peer:raft_override_expiry:last

      # Starts above one half, ends below one quarter. Stays while no sidecar has a vote, also if all targets are gone.
      - record: cluster:raft_health_check:active
        expr: >
          cluster:raft_health_check:ratio > 0.5 or cluster:raft_health_check:ratio >= 0.25 and cluster:raft_health_check:active
          or last_over_time(cluster:raft_health_check:active[15s]) unless on (cluster, namespace) cluster:raft_voting_sidecar:count > 0
          and on (cluster, namespace) (instance:raft_voteless_node:last or cluster:raft_last_seen:timestamp > 0)

      # The active checks with the name of the member, for the alerts. Members with an override do not put the quorum at risk.
      - record: cluster:raft_problem:active
        expr: >
          cluster:raft_health_check:active * on (cluster, namespace, peer) group_left (name) topk by (cluster, namespace, peer) (1,
            label_replace(label_replace(raft_peer_name and on (cluster, namespace) cluster:raft_health_check:active, "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)")
            or on (cluster, namespace, peer) cluster_peer_name:raft_older_member:last
            or on (cluster, namespace, peer) group by (cluster, namespace, peer, name) (last_over_time(cluster:raft_problem:active[15s]))
          )
          or on (cluster, namespace, check, peer) label_replace(cluster:raft_health_check:active, "name", "$1", "peer", "(.+)")
          unless on (cluster, namespace, check) (
            cluster:raft_health_check:active{check="quorum_at_risk"} and on (cluster, namespace) instance_peer:raft_override_expiry:last
            unless on (cluster, namespace) cluster:raft_health_check:active{check=~"peer_offline|peer_stalled|peer_flapping|leader_stalled|replication_stalled|follower_lagging|disk_full"}
          )

  - name: raft.prometheus
    interval: 5s
    rules:
      # The targets that do not answer. The sidecars whose node is isolated (1) or no member (0). The number of the others.
      - record: instance:raft_target_down:group
        expr: group by (cluster, namespace, job, instance) (up == 0)
      - record: instance:raft_voteless_sidecar:max
        expr: max by (cluster, namespace, job, instance) (raft_node_in_configuration == 0 or raft_node_isolated == 1)
      - record: cluster:raft_voting_sidecar:count
        expr: sum by (cluster, namespace) (raft_cluster_quorum > bool 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)

      # The node of each sidecar without a vote, as `peer`. It stays while the sidecar does not answer.
      - record: instance:raft_voteless_node:last
        expr: >
          group by (cluster, namespace, job, instance, peer) (label_replace(label_replace(
            (last_over_time(raft_node_info{id!=""}[5m]) or instance:raft_voteless_node:last)
            and on (cluster, namespace, job, instance) (instance:raft_target_down:group or instance:raft_voteless_sidecar:max), "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)"
          ))

      - alert: RaftNoReporters
        expr: >
          group by (cluster, namespace) (cluster:raft_last_seen:timestamp > 0 or instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group)
          unless on (cluster, namespace) (cluster:raft_voting_sidecar:count or instance:raft_voteless_sidecar:max == 1)
        for: 1m
        keep_firing_for: 2m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: No sidecar of the cluster answers Prometheus.
          description: >-
            The state of the cluster is unknown. Check whether its hosts or pods run, then the network of Prometheus. If the cluster was removed or renamed on purpose, silence its alerts for 25 hours. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftnoreporters{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftExporterDown
        expr: >
          instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group
          unless on (cluster, namespace, peer) instance_peer:raft_override_expiry:last unless instance:raft_former_member:group
        for: 1m
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar of {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }} does not answer Prometheus.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}Check whether the sidecar {{ $labels.instance }} runs.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftexporterdown{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      # After its restart, Prometheus finds the sidecars of pods that have ended for up to five minutes.
      - alert: RaftTooManyReporters
        expr: cluster:raft_shared_label:votes
        for: 5m
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: More sidecars vote than the cluster has members. Its alerts are not reliable.
          description: >-
            If several Raft clusters have the same label, give the targets of each its own. If a host was replaced, stop its old sidecar. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttoomanyreporters{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      # The votes of the other cluster hide that all sidecars of one are isolated, or do not answer.
      - alert: RaftQuorumUnknown
        expr: >
          cluster:raft_shared_label:votes and on (cluster, namespace) (
            cluster:raft_health_check:active{check="node_isolated"} or cluster:raft_health_check:ratio{check="quorum_lost"}
            or count by (cluster, namespace) (instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group unless instance:raft_former_member:group) > 1
          ) unless on (cluster, namespace) cluster:raft_health_check:active{check="quorum_lost"}
        for: 5s
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: A cluster may have lost its quorum. The rules can't tell, because several Raft clusters have the same label.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}Run raft-exporter health on a host of each cluster. Later, give the targets of each cluster their own label.{{ range printf `instance:raft_voteless_node:last{%s}` $in | query | sortByLabel "instance" }} No vote: {{ .Labels.peer }} at {{ .Labels.instance }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftquorumunknown{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      # Each sidecar counts the events of 15 minutes by itself, and one that restarts forgets some.
      - alert: RaftReportersDisagree
        expr: cluster:raft_health_check:ratio{check!~"quorum_at_risk|leader_unstable|peer_flapping"} < 1 unless on (cluster, namespace) cluster:raft_shared_label:votes
        for: 5m
        labels:
          severity: info
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: Only some sidecars report the problem {{ $labels.check }}.
          description: >-
            {{ $value | humanizePercentage }} of the sidecars report it. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftreportersdisagree{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftOverrideActive
        expr: max by (cluster, namespace, peer, state) (label_replace(label_replace(raft_peer_override_active, "peer", "$1", "exported_peer", "(.+)"), "state", "$1", "exported_state", "(.+)")) == 1
        labels:
          severity: info
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }} has an override.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}The override {{ $labels.state }} mutes the alerts of {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }}.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftoverrideactive{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      # last_over_time: a restart of a sidecar must not restart the 24 hours.
      - alert: RaftOverrideTooOld
        expr: group by (cluster, namespace, peer) (last_over_time(instance_peer:raft_override_expiry:last[5m]))
        for: 24h
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }} has had an override for more than a day.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}It mutes the alerts of {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }}. Clear it, if the work is done.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftoverridetooold{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

  - name: raft.leaders
    interval: 10s
    rules:
      - record: cluster_peer:raft_leader_term:max
        expr: >
          max by (cluster, namespace, peer) (raft_node_term * on (cluster, namespace, job, instance) group_left (peer) topk by (cluster, namespace, job, instance) (1,
            label_replace(label_replace(raft_node_info{id!=""} and on (cluster, namespace, job, instance) (raft_node_role{role="leader", exported_role=""} or raft_node_role{exported_role="leader"}) == 1, "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)")
          ))

      # Two leaders are no fault if they belong to two clusters. In its first half minute, the size of a cluster is unknown.
      - record: cluster:raft_several_clusters:group
        expr: >
          group by (cluster, namespace) (
            cluster:raft_voting_sidecar:count > cluster:raft_expected_sidecar:count + 1
            or cluster:raft_shared_label:votes and on (cluster, namespace) instance:raft_voteless_node:last
            or cluster:raft_voting_sidecar:count > 1 unless cluster:raft_last_seen:timestamp
          )

      - alert: RaftSplitBrain
        expr: count_values by (cluster, namespace) ("term", cluster_peer:raft_leader_term:max) > 1 unless on (cluster, namespace) cluster:raft_several_clusters:group
        for: 10s
        keep_firing_for: 1m
        labels:
          severity: critical
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: Two nodes lead in the same term.
          description: >-
            Check whether two clusters have the same label. Otherwise, stop all writes. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftsplitbrain{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

      - alert: RaftStaleLeader
        expr: >
          cluster_peer:raft_leader_term:max < on (cluster, namespace) group_left () max by (cluster, namespace) (cluster_peer:raft_leader_term:max)
          unless on (cluster, namespace) cluster:raft_several_clusters:group
        for: 30s
        keep_firing_for: 1m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }} still leads in an older term.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}It may serve old data. Restart {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }}.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftstaleleader{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

  - name: raft.former_members
    interval: 30s
    rules:
      # One sidecar for each member, times the jobs that scrape it.
      - record: cluster:raft_expected_sidecar:count
        expr: max by (cluster, namespace) (sum by (cluster, namespace, job, instance) (raft_cluster_members{suffrage!="staging"})) * max by (cluster, namespace) (count by (cluster, namespace, instance, id, exported_id) (raft_node_info))

      # More sidecars vote than that, so the majority is unknown. Two of three votes are then enough. It stays during a fault.
      # A target that does not answer counts half: one of them can be the stopped sidecar of a replaced host.
      # max_over_time: when a cluster shrinks, the number of the votes is some seconds older than that of the members.
      - record: cluster:raft_shared_label:votes
        expr: >
          clamp_max(cluster:raft_expected_sidecar:count, 3) and (
            cluster:raft_voting_sidecar:count > max_over_time(cluster:raft_expected_sidecar:count[1m])
            or cluster:raft_shared_label:votes and sum by (cluster, namespace) (
              cluster:raft_voting_sidecar:count or instance:raft_voteless_sidecar:max
              or (instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group unless instance:raft_former_member:group) * 0.5
            ) >= cluster:raft_expected_sidecar:count + 1
          )

      # The sidecars without a vote whose node the others do not list as a member, or whose node has a new sidecar.
      # Prometheus can keep such a target for ever. After its node has got a new id, a sidecar has both for five minutes.
      - record: instance:raft_former_member:group
        expr: >
          (instance:raft_voteless_node:last and on (cluster, namespace) cluster:raft_voting_sidecar:count > 0 unless on (cluster, namespace) cluster:raft_shared_label:votes
            or instance:raft_voteless_node:last and instance:raft_former_member:group)
          unless on (cluster, namespace, peer) label_replace(
            raft_peer_info and on (cluster, namespace) instance:raft_voteless_node:last unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max, "peer", "$1", "exported_peer", "(.+)"
          )
          or instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group unless on (cluster, namespace) cluster:raft_shared_label:votes
          and on (cluster, namespace, peer) (instance:raft_sidecar:last == 1 unless on (cluster, namespace, job, instance) instance:raft_target_down:group)

      # When a cluster last had a target. It stays for a day. It is 0 if a sidecar has moved to other labels.
      - record: cluster:raft_last_seen:timestamp
        expr: >
          time() * group by (cluster, namespace) (
            cluster:raft_voting_sidecar:count > 0 or instance:raft_voteless_sidecar:max == 1
            or instance:raft_voteless_node:last and on (cluster, namespace, job, instance) instance:raft_target_down:group
          )
          or 0 * group by (cluster, namespace) (
            last_over_time(raft_node_info[5m]) unless on (cluster, namespace) (cluster:raft_voting_sidecar:count or instance:raft_voteless_sidecar:max)
            and on (instance, id, exported_id) raft_node_info
          )
          or last_over_time(cluster:raft_last_seen:timestamp[1h]) > time() - 86400

  - name: raft.members
    interval: 1m
    rules:
      # Each sidecar with its node as `peer`, as 0 if it does not answer.
      - record: instance:raft_sidecar:last
        expr: >
          max by (cluster, namespace, job, instance, peer) (label_replace(label_replace(raft_node_info{id!=""}, "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.*)"))
          or 0 * (instance:raft_sidecar:last and on (cluster, namespace, job, instance) up == 0)

      # The name of each member, or its id where the system has no names. It stays while a check of the member is active.
      - record: cluster_peer_name:raft_member:last
        expr: >
          topk by (cluster, namespace, peer) (1, group by (cluster, namespace, peer, name) (label_replace(label_replace(
            raft_peer_info{exported_name!=""} or raft_peer_info{name!=""} unless on (cluster, namespace, job, instance, name) up{name!=""}, "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)")
          ))
          or on (cluster, namespace, peer) (cluster_peer_name:raft_member:last and on (cluster, namespace, peer) cluster:raft_health_check:active)
          or on (cluster, namespace, peer) label_replace(group by (cluster, namespace, peer) (
            label_replace(raft_peer_info{name=""}, "peer", "$1", "exported_peer", "(.+)") or instance:raft_sidecar:last == 1 and on (cluster, namespace, job, instance) up{name!=""}
          ), "name", "$1", "peer", "(.*)")

  - name: raft.targets
    interval: 2m
    rules:
      - record: instance:raft_voting_sidecar:group
        expr: group by (cluster, namespace, job, instance) (raft_cluster_quorum > 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)
      - alert: RaftReporterMissing
        expr: >
          group by (cluster, namespace, peer) (label_replace(raft_peer_info and on (cluster, namespace, job, instance) instance:raft_voting_sidecar:group, "peer", "$1", "exported_peer", "(.+)"))
          unless on (cluster, namespace, peer) instance:raft_sidecar:last
          unless on (cluster, namespace, peer) label_replace((raft_peer_info{suffrage="removed", exported_suffrage=""} or raft_peer_info{exported_suffrage="removed"}), "peer", "$1", "exported_peer", "(.+)")
        for: 10m
        labels:
          severity: info
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: Prometheus scrapes no sidecar of {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $labels.peer }}{{ end }}.
          description: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}Its vote is missing. Add the sidecar to the targets.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftreportermissing{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

  # Sidecars of version 0.1.0 lack these metrics. Most have the start of each active check instead.
  # The others only have raft_health_check. Its zeros are costly, so only the checks that page are read each minute.
  - name: raft.older
    interval: 1m
    rules:
      - record: cluster_peer_name:raft_older_member:last
        expr: cluster_peer_name:raft_member:last and on (cluster, namespace) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
      - record: raft_cluster_check_active
        expr: >
          (raft_health_check_since_timestamp_seconds > bool 0 or (raft_health_check{check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated", exported_check=""} or raft_health_check{exported_check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"}) == 1)
          and on (cluster, namespace, job, instance) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"}) or instance:raft_older_warning:active
      - record: raft_peer_override_end_timestamp_seconds
        expr: raft_peer_override_expiry_timestamp_seconds and on (cluster, namespace, job, instance) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})

  - name: raft.older_warnings
    interval: 4m
    rules:
      - record: instance:raft_older_warning:active
        expr: >
          (raft_health_check{check=~"peer_(offline|stalled|flapping|unreachable)|(replication|commit)_stalled|commit_slow|voters_missing|follower_lagging|term_too_high|leader_unstable|certificate_expiring|node_removed|address_changed|log_growing|disk_full_soon|source_down|observations_dropped|reload_failed|store_failing", exported_check=""} or raft_health_check{exported_check=~"peer_(offline|stalled|flapping|unreachable)|(replication|commit)_stalled|commit_slow|voters_missing|follower_lagging|term_too_high|leader_unstable|certificate_expiring|node_removed|address_changed|log_growing|disk_full_soon|source_down|observations_dropped|reload_failed|store_failing"}) == 1
          unless raft_health_check_since_timestamp_seconds and on (cluster, namespace, job, instance) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})

      - alert: RaftExporterOutdated
        expr: group by (cluster, namespace, job, instance) ((raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"}) unless on (cluster, namespace, job, instance) (raft_health_check{check="node_isolated", exported_check=""} or raft_health_check{exported_check="node_isolated"}))
        for: 4m
        labels:
          severity: warning
          external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
        annotations:
          summary: >-
            {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The sidecar {{ $labels.instance }} is too old for these rules. Its problems raise no alerts.
          description: >-
            Upgrade the sidecar, or load the rules of its version. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
          runbook_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftexporteroutdated{{ end }}{{ end }}
          dashboard_url: >-
            {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}
