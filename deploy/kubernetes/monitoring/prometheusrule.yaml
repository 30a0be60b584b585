apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: raft-exporter
spec:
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

  # Generated from raft_exporter/health/checks by `make rules`: an alert for each health check.
  # They need raft.rules.yml, which counts the votes. docs/alerts.md explains each alert.
  # Severities: critical pages, warning opens a ticket.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "quorum_lost" }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "refused" "refused_with_seal" "sealed" "host_silent" "frozen" "proxy" "expired" "returning" "firewall" "snapshot" "snapshot_loop_consul" "snapshot_loop_nomad" "snapshot_loop_vault" "snapshot_loop_rqlite" "snapshot_loop" "full_disk" "with_seal" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Start the voters that are down, and check the network to those that run. Do not remove members, and do not delete any data.{{ else if eq $step "refused" }}Start each lost voter. If it does not stay up, read the end of its log. Do not remove members, and do not delete any data.{{ else if eq $step "refused_with_seal" }}Start each lost voter, and unseal it. If it does not stay up, read the end of its log. Do not remove members, and do not delete any data.{{ else if eq $step "sealed" }}Unseal each lost voter. A restart does not help. Do not remove members, and do not delete any data.{{ else if eq $step "host_silent" }}Check power and network of the host of each lost voter, for example with ping from another server. Start the host if it is off. Do not remove members, and do not delete any data.{{ else if eq $step "frozen" }}Look on the host of each lost voter for a paused process, a lack of memory, or a disk that hangs. Then restart each lost voter, if raft-exporter safe-to-restart allows it. Do not remove members, and do not delete any data.{{ else if eq $step "proxy" }}Check on the host of each lost voter whether it runs, and start it if not. A proxy or another program accepts the connections to its Raft port. Do not remove members, and do not delete any data.{{ else if eq $step "expired" }}Renew the certificates of all servers, and reload them. Restart no server before that: it could not connect again. Do not remove members, and do not delete any data.{{ else if eq $step "returning" }}Wait a minute: each lost voter answers again. If that does not last, read its log. Do not remove members, and do not delete any data.{{ else if eq $step "firewall" }}Check the firewalls between the servers, and the address on which each lost voter listens. It runs, so it needs no start. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot" }}Wait until each lost voter has installed its snapshot. Do not restart it: the snapshot begins anew. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot_loop_consul" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise raft_trailing_logs on the leader, and run consul reload. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot_loop_nomad" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise server.raft_trailing_logs on the leader, and send it SIGHUP. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot_loop_vault" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise trailing_logs in the Raft storage of the leader, and send it SIGHUP. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot_loop_rqlite" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise -raft-snap for all nodes, and write less until the next restart of the leader. Do not remove members, and do not delete any data.{{ else if eq $step "snapshot_loop" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise TrailingLogs on the leader (raft.ReloadConfig). Do not remove members, and do not delete any data.{{ else if eq $step "full_disk" }}Free disk space on the host of each lost voter. Do not remove members, and do not delete any data.{{ else if eq $step "with_seal" }}Start the voters that are down, and unseal those that are sealed. Do not remove members, and do not delete any data.{{ end }}{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"offline|stalled|recovering", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"offline|stalled|recovering"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Down:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ else }}{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"unknown", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"unknown"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Unreachable:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
            runbook_url: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftquorumlost{{ end }}{{ end }}
            dashboard_url: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/{{ end }}{{ end }}

        - alert: RaftTwoClusters
          expr: cluster:raft_problem:active{check="two_clusters"}
          keep_firing_for: 3m
          labels:
            severity: critical
            external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
          annotations:
            summary: >-
              {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: There are two clusters, and their data diverges: {{ $labels.name }} is not in the same one as the other servers.
            description: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "two_clusters") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "bootstrapped" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Keep all data directories: either side can have your data. Compare raft-exporter status on the host of {{ $labels.name }} and on another server. Take the side without your data out of the load balancer.{{ else if eq $step "bootstrapped" }}Send clients to only one of the clusters, the one with your data. Then stop the servers of the other one, remove bootstrap from their configuration, move their data directories to a safe place, and let them join.{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
            runbook_url: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#rafttwoclusters{{ end }}{{ end }}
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "no_leader" }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "not_active" "no_election_or_audit" "expired" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ if not $step }}Look for failed elections in the logs of the voters, and check the network between them.{{ else if eq $step "not_active" }}Look in the logs for why no server becomes active (post-unseal setup failed). The usual cause is an audit device that can't be opened: repair its file or socket on all servers.{{ else if eq $step "no_election_or_audit" }}Read the logs of the voters. If elections fail, check the network between them. If a new leader does not become active, check the audit devices.{{ else if eq $step "expired" }}Renew the certificates of all servers, and reload them. Restart no server before that: it could not connect again.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "leader_unresponsive") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "audit" "api_down" "gossip" "port_of_leader" "no_commits" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Read the log of {{ $labels.name }} for what it waits for, such as a full disk or an audit device. If that shows no cause, restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it.{{ else if eq $step "audit" }}Check each audit device on {{ $labels.name }}, such as the disk of its audit log: the server answers no requests while that is full or hangs, also after a restart. If they work, restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it.{{ else if eq $step "api_down" }}Check the firewall of the API port on the host of {{ $labels.name }}, and its open files. If both are right, restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it.{{ else if eq $step "gossip" }}Open the gossip port (TCP and UDP; Consul: 8301, Nomad: 4648) between {{ $labels.name }} and the other servers, and compare their gossip keys.{{ else if eq $step "port_of_leader" }}Open the Raft port of {{ $labels.name }} in the firewalls: the other servers forward requests to it. Until then, send clients to {{ $labels.name }}, or transfer the leadership.{{ else if eq $step "no_commits" }}Check the disks of the followers of {{ $labels.name }} with df and iostat -x 1, then its own disk. Most voters must store each entry.{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "apply_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it, so that another member leads. Then look in its log for what it waited for.{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "quorum_at_risk" }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "refused" "refused_with_seal" "sealed" "host_silent" "frozen" "proxy" "stranger" "other_cluster" "expired" "returning" "may_lead" "firewall" "snapshot" "snapshot_loop_consul" "snapshot_loop_nomad" "snapshot_loop_vault" "snapshot_loop_rqlite" "snapshot_loop" "full_disk" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if printf `raft_peer_abandoned{%s}` $in | query }}The cluster was recovered without the lost voters, so they must never run with their old data. Add servers with empty data directories. Do not restart any other voter before that.{{ else }}{{ if not $step }}Bring the lost voters back, or replace them. Do not restart any other voter before that.{{ else if eq $step "refused" }}Start each lost voter. If it does not stay up, read the end of its log. Do not restart any other voter before that.{{ else if eq $step "refused_with_seal" }}Start each lost voter, and unseal it. If it does not stay up, read the end of its log. Do not restart any other voter before that.{{ else if eq $step "sealed" }}Unseal each lost voter. A restart does not help. Do not restart any other voter before that.{{ else if eq $step "host_silent" }}Check power and network of the host of each lost voter, for example with ping from another server. Start the host if it is off. Do not restart any other voter before that.{{ else if eq $step "frozen" }}Look on the host of each lost voter for a paused process, a lack of memory, or a disk that hangs. Then restart each lost voter, if raft-exporter safe-to-restart allows it. Do not restart any other voter before that.{{ else if eq $step "proxy" }}Check on the host of each lost voter whether it runs, and start it if not. A proxy or another program accepts the connections to its Raft port. Do not restart any other voter before that.{{ else if eq $step "stranger" }}Find out which server has the address of each lost voter. If it is a replacement, let it join, and remove the old member. Otherwise, give it another address, and start the member. Do not restart any other voter before that.{{ else if eq $step "other_cluster" }}Keep all data directories: either side can have your data. Compare raft-exporter status on the host of each lost voter and on another server. Take the side without your data out of the load balancer. Do not restart any other voter before that.{{ else if eq $step "expired" }}Renew the certificates of all servers, and reload them. Restart no server before that: it could not connect again. Do not restart any other voter before that.{{ else if eq $step "returning" }}Wait a minute: each lost voter answers again. If that does not last, read its log. Do not restart any other voter before that.{{ else if eq $step "may_lead" }}Try a write. If it hangs, and the log of each lost voter shows that it leads, run kill -9 on its process. Otherwise, look on its host for a paused process, a lack of memory, or a disk that hangs. Do not restart any other voter before that.{{ else if eq $step "firewall" }}Check the firewalls between the servers, and the address on which each lost voter listens. It runs, so it needs no start. Do not restart any other voter before that.{{ else if eq $step "snapshot" }}Wait until each lost voter has installed its snapshot. Do not restart it: the snapshot begins anew. Do not restart any other voter before that.{{ else if eq $step "snapshot_loop_consul" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise raft_trailing_logs on the leader, and run consul reload. Do not restart any other voter before that.{{ else if eq $step "snapshot_loop_nomad" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise server.raft_trailing_logs on the leader, and send it SIGHUP. Do not restart any other voter before that.{{ else if eq $step "snapshot_loop_vault" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise trailing_logs in the Raft storage of the leader, and send it SIGHUP. Do not restart any other voter before that.{{ else if eq $step "snapshot_loop_rqlite" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise -raft-snap for all nodes, and write less until the next restart of the leader. Do not restart any other voter before that.{{ else if eq $step "snapshot_loop" }}Keep each lost voter running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise TrailingLogs on the leader (raft.ReloadConfig). Do not restart any other voter before that.{{ else if eq $step "full_disk" }}Free disk space on the host of each lost voter. Do not restart any other voter before that.{{ end }}{{ end }}{{ with printf `topk by (peer) (1, label_replace(raft_peer_info{%[1]s}, "peer", "$1", "exported_peer", "(.+)")) and on (peer) label_replace((raft_peer_state{%[1]s, state=~"offline|stalled|recovering", exported_state=""} or raft_peer_state{%[1]s, exported_state=~"offline|stalled|recovering"}) == 1 unless on (job, instance) raft_node_in_configuration{%[1]s} == 0, "peer", "$1", "exported_peer", "(.+)")` $in | query }} Down:{{ range $i, $each := sortByLabel "peer" . }}{{ if $i }},{{ end }} {{ with printf `cluster_peer_name:raft_member:last{%s, peer=%q}` $in $each.Labels.peer | query }}{{ (first .).Labels.name }}{{ else }}{{ $each.Labels.peer }}{{ end }} at {{ (or $each.Labels.exported_address $each.Labels.address) }}{{ end }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_offline") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "refused" "refused_with_seal" "sealed" "host_silent" "frozen" "proxy" "stranger" "other_cluster" "expired" "returning" "may_lead" "firewall" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ $abandoned := false }}{{ range printf `raft_peer_abandoned{%s}` $in | query }}{{ if eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``) }}{{ $abandoned = true }}{{ end }}{{ end }}{{ if $abandoned }}The cluster was recovered without {{ $labels.name }}, so it must never run with its old data. Add a server with an empty data directory instead.{{ else }}{{ if not $step }}Check whether the host of {{ $labels.name }} answers, and read the end of the log of {{ $labels.name }}. Start it if it does not run.{{ else if eq $step "refused" }}Start {{ $labels.name }}. If it does not stay up, read the end of its log.{{ else if eq $step "refused_with_seal" }}Start {{ $labels.name }}, and unseal it. If it does not stay up, read the end of its log.{{ else if eq $step "sealed" }}Unseal {{ $labels.name }}. A restart does not help.{{ else if eq $step "host_silent" }}Check power and network of the host of {{ $labels.name }}, for example with ping from another server. Start the host if it is off.{{ else if eq $step "frozen" }}Look on the host of {{ $labels.name }} for a paused process, a lack of memory, or a disk that hangs. Then restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it.{{ else if eq $step "proxy" }}Check on the host of {{ $labels.name }} whether it runs, and start it if not. A proxy or another program accepts the connections to its Raft port.{{ else if eq $step "stranger" }}Find out which server has the address of {{ $labels.name }}. If it is a replacement, let it join, and remove the old member. Otherwise, give it another address, and start the member.{{ else if eq $step "other_cluster" }}Keep all data directories: either side can have your data. Compare raft-exporter status on the host of {{ $labels.name }} and on another server. Take the side without your data out of the load balancer.{{ else if eq $step "expired" }}Renew the certificates of all servers, and reload them. Restart no server before that: it could not connect again.{{ else if eq $step "returning" }}Wait a minute: {{ $labels.name }} answers again. If that does not last, read its log.{{ else if eq $step "may_lead" }}Try a write. If it hangs, and the log of {{ $labels.name }} shows that it leads, run kill -9 on its process. Otherwise, look on its host for a paused process, a lack of memory, or a disk that hangs.{{ else if eq $step "firewall" }}Check the firewalls between the servers, and the address on which {{ $labels.name }} listens. It runs, so it needs no start.{{ end }}{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "frozen" "may_lead" "snapshot" "snapshot_loop_consul" "snapshot_loop_nomad" "snapshot_loop_vault" "snapshot_loop_rqlite" "snapshot_loop" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Read the log of {{ $labels.name }}. If it installs a snapshot, wait: a restart begins that anew. Otherwise, check whether its disk hangs, for example with iostat -x 1.{{ else if eq $step "frozen" }}Look on the host of {{ $labels.name }} for a paused process, a lack of memory, or a disk that hangs. Then restart {{ $labels.name }}, if raft-exporter safe-to-restart allows it.{{ else if eq $step "may_lead" }}Try a write. If it hangs, and the log of {{ $labels.name }} shows that it leads, run kill -9 on its process. Otherwise, look on its host for a paused process, a lack of memory, or a disk that hangs.{{ else if eq $step "snapshot" }}Wait until {{ $labels.name }} has installed its snapshot. Do not restart it: the snapshot begins anew.{{ else if eq $step "snapshot_loop_consul" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise raft_trailing_logs on the leader, and run consul reload.{{ else if eq $step "snapshot_loop_nomad" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise server.raft_trailing_logs on the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_vault" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise trailing_logs in the Raft storage of the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_rqlite" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise -raft-snap for all nodes, and write less until the next restart of the leader.{{ else if eq $step "snapshot_loop" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise TrailingLogs on the leader (raft.ReloadConfig).{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "replication_stalled") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "full_disk" "snapshot" "snapshot_loop_consul" "snapshot_loop_nomad" "snapshot_loop_vault" "snapshot_loop_rqlite" "snapshot_loop" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Its disk can be full, or the network can lose large packets. Run df on the host of {{ $labels.name }}, and ping -M do -s 1472 from there to the leader. If both are right, read its log.{{ else if eq $step "full_disk" }}Free disk space on the host of {{ $labels.name }}.{{ else if eq $step "snapshot" }}Wait until {{ $labels.name }} has installed its snapshot. Do not restart it: the snapshot begins anew.{{ else if eq $step "snapshot_loop_consul" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise raft_trailing_logs on the leader, and run consul reload.{{ else if eq $step "snapshot_loop_nomad" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise server.raft_trailing_logs on the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_vault" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise trailing_logs in the Raft storage of the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_rqlite" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise -raft-snap for all nodes, and write less until the next restart of the leader.{{ else if eq $step "snapshot_loop" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise TrailingLogs on the leader (raft.ReloadConfig).{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "commit_slow" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Compare the disks of the leader and its followers with iostat -x 1, then check the network between them. If only the disk of the leader is slow, transfer the leadership. Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if eq (or .Labels.exported_check .Labels.check) "voters_missing" }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "not_promoted" "shrunk" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Add the missing voters. If a member stays a non-voter, find out why it is not promoted.{{ else if eq $step "not_promoted" }}Read in the state of the autopilot why it does not promote them. It needs a recent contact (last_contact_threshold) and a short lag (max_trailing_logs).{{ else if eq $step "shrunk" }}Add the missing voters. If the cluster is meant to be smaller, set cluster.expected_voters.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "peer_unreachable") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "loopback" "one_way" "gossip" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Find the broken connection with raft-exporter status --details. Then check network and firewalls.{{ else if eq $step "loopback" }}While the other voters work, remove {{ $labels.name }} from the cluster; transfer the leadership first if it leads. Then set its real address, move its data directory to a safe place, and let it join with an empty one.{{ else if eq $step "one_way" }}Check the firewalls and routes to the Raft port of {{ $labels.name }}. raft-exporter doctor fails on the host that can't connect.{{ else if eq $step "gossip" }}Open the gossip port (TCP and UDP; Consul: 8301, Nomad: 4648) between {{ $labels.name }} and the other servers, and compare their gossip keys.{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "follower_lagging") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "snapshot_loop_consul" "snapshot_loop_nomad" "snapshot_loop_vault" "snapshot_loop_rqlite" "snapshot_loop" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Check disk, CPU and network of {{ $labels.name }}. If it installs a snapshot, do not restart it.{{ else if eq $step "snapshot_loop_consul" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise raft_trailing_logs on the leader, and run consul reload.{{ else if eq $step "snapshot_loop_nomad" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise server.raft_trailing_logs on the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_vault" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise trailing_logs in the Raft storage of the leader, and send it SIGHUP.{{ else if eq $step "snapshot_loop_rqlite" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise -raft-snap for all nodes, and write less until the next restart of the leader.{{ else if eq $step "snapshot_loop" }}Keep {{ $labels.name }} running. It needs one snapshot after the other if the leader deletes its log during each transfer. Raise TrailingLogs on the leader (raft.ReloadConfig).{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The certificate of {{ $labels.name }} expires soon, or has expired.
            description: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "certificate_expiring") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "expired" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Renew the certificate of {{ $labels.name }}. Without a valid one, the other members reject its connections.{{ else if eq $step "expired" }}Renew the certificates of all servers, and reload them. Restart no server before that: it could not connect again.{{ end }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "node_removed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "not_formed" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Check the list of members on another server. If {{ or $labels.name `a node without id` }} should be one, let it join again, and keep its data: without it, a server in bootstrap mode starts a second cluster. If not, or after a recovery with peers.json, stop it.{{ else if eq $step "not_formed" }}List the gossip members on each server (consul members, nomad server members). The cluster forms when it has bootstrap_expect servers with the same setting, and the same datacenter or region.{{ end }}{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="node_removed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "address_changed") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "id_twice" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Give {{ or $labels.name `a node without id` }} its old address, or add it to the cluster again with the new one.{{ else if eq $step "id_twice" }}Compare the node id of {{ or $labels.name `a node without id` }} with that of the server at the other address. If they are the same, stop the newer server, give it its own id, and move its data directory to a safe place. Then let {{ or $labels.name `a node without id` }} join again.{{ end }}{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="address_changed", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ $step := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "source_down") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ if eq (or (or .Labels.exported_step .Labels.step) ``) "sealed" "not_initialized" "tls" }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ $step = (or (or .Labels.exported_step .Labels.step) ``) }}{{ else }}{{ if not $step }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}{{ if not $step }}Run raft-exporter doctor on the host of {{ or $labels.name `a node without id` }}.{{ else if eq $step "sealed" }}Unseal {{ or $labels.name `a node without id` }}, if it is meant to be a member.{{ else if eq $step "not_initialized" }}Read in the log of {{ or $labels.name `a node without id` }} why it does not join. Do not initialize it if the cluster exists: that starts a second one.{{ else if eq $step "tls" }}Check the certificate of the API of {{ or $labels.name `a node without id` }}, and the files in node.api.tls of its sidecar.{{ end }}{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="source_down", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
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

        - alert: RaftClockDiffers
          expr: cluster:raft_problem:active{check="clock_differs"}
          keep_firing_for: 1m
          labels:
            severity: warning
            external_cluster: '{{ if $labels.cluster }}{{ with $externalLabels.cluster }}{{ if ne . $labels.cluster }}{{ . }}{{ end }}{{ end }}{{ end }}'
          annotations:
            summary: >-
              {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}: The clock of {{ or $labels.name `a node without id` }} differs from those of the other hosts.
            description: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $cause := `` }}{{ range printf `raft_cluster_check_cause{%s}` $in | query | sortByLabel "instance" }}{{ if and (eq (or .Labels.exported_check .Labels.check) "clock_differs") (eq (or (or .Labels.exported_peer .Labels.peer) ``) (or $labels.peer ``)) }}{{ $cause = (or .Labels.exported_cause .Labels.cause) }}{{ end }}{{ end }}{{ with $cause }}{{ . }} {{ end }}Check the time synchronization on the host of {{ or $labels.name `a node without id` }}, for example with timedatectl. Tokens, leases and certificates end at the wrong time there.{{ if $labels.peer }}{{ $info := printf `raft_peer_info{%s, peer=%q, exported_peer=""}` $in $labels.peer | query }}{{ if not $info }}{{ $info = printf `raft_peer_info{%s, exported_peer=%q}` $in $labels.peer | query }}{{ end }}{{ with $info }} Address: {{ (or (first .).Labels.exported_address (first .).Labels.address) }}.{{ end }}{{ else }}{{ range printf `instance:raft_health_check:last{%s, check="clock_differs", peer=""}` $in | query }} Sidecar: {{ .Labels.instance }}.{{ end }}{{ end }} Cluster: {{ with $externalLabels.cluster }}{{ if ne . (or $labels.cluster ``) }}{{ . }}/{{ end }}{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}.
            runbook_url: >-
              {{ $in := printf "cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "") }}{{ $found := printf `raft_exporter_https{%s}` $in | query }}{{ if not $found }}{{ $found = printf `0 * raft_node_info{%[1]s} or on () 0 * instance:raft_voteless_node:last{%[1]s}` $in | query }}{{ end }}{{ with $found }}{{ with sortByLabel "instance" . | first }}http{{ if .Value }}s{{ end }}://{{ reReplaceAll "^[^:]+$" "${0}:19641" .Labels.instance }}/page/runbook.html#raftclockdiffers{{ end }}{{ end }}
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
