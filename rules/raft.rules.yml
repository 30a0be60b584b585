# Recording rules of raft-exporter, and the alerts that only Prometheus can judge. raft.alerts.yml has the other alerts.
# Each sidecar exports its health checks as raft_cluster_check_active. These rules count the votes of all sidecars of a cluster.
# All aggregations keep the label `cluster`. One cluster needs no such label. Several clusters in one Prometheus do.
# Requires Prometheus 2.42 (keep_firing_for). Do not raise the intervals. docs/development/rules.md explains the rules.
groups:
  - name: raft.rules
    interval: 2s
    rules:
      # The end of each override. It also counts while the only sidecar that has it does not answer: its host can be repaired.
      - record: instance_peer:raft_override_expiry:last
        expr: >
          max by (cluster, job, instance, peer) (
            raft_peer_override_end_timestamp_seconds > 0
            or on (cluster, peer) instance_peer:raft_override_expiry:last > time()
            unless on (cluster, job, instance, peer) raft_peer_override_end_timestamp_seconds
            and on (cluster, job, instance) (instance:raft_target_down:group or last_over_time(raft_peer_override_end_timestamp_seconds[2m]) > 0)
          )

      # When each sidecar last reported each problem. A problem ends with a 0, and stays while the sidecar does not answer.
      - record: instance:raft_health_check:last
        expr: >
          max by (cluster, job, instance, check, peer) (
            time() * raft_cluster_check_active
            or on (cluster, job, instance, check, peer) instance:raft_health_check:last > time() - 15
            or on (cluster, job, instance, check, peer) instance:raft_health_check:last and on (cluster, job, instance) instance:raft_target_down:group
            unless on (cluster, job, instance) instance:raft_former_member:group
          ) > 0

      # The share of the votes for each active check. If all sidecars that answer are isolated, the quorum is lost. For some
      # checks, one sidecar is enough: that of the leader, of the node itself, or at one end of a broken connection.
      - record: cluster:raft_health_check:ratio
        expr: >
          label_replace(max by (cluster) (instance:raft_voteless_sidecar:max) == 1, "check", "quorum_lost", "", "")
          unless on (cluster) cluster:raft_voting_sidecar:count
          unless on (cluster) (instance:raft_voteless_sidecar:max == 1 unless on (cluster, job, instance) (
            instance:raft_health_check:last{check="node_isolated"}
            or instance:raft_voteless_node:last and on (cluster, peer) instance_peer:raft_override_expiry:last
          ))
          or group by (cluster, check, peer) (instance:raft_health_check:last{check=~"leader_unresponsive|apply_stalled|leader_deposed|commit_stalled|commit_slow|peer_unreachable|follower_lagging|node_isolated|node_removed|address_changed|log_growing|disk_full|disk_full_soon|source_down|token_refused|token_expiring|state_unknown|observations_dropped|reload_failed|store_failing|test_alert"})
          unless on (cluster, peer) instance_peer:raft_override_expiry:last
          or count by (cluster, check, peer) (
            instance:raft_health_check:last unless on (cluster, job, instance) (instance:raft_voteless_sidecar:max or instance:raft_target_down:group)
          ) / on (cluster) group_left () (cluster:raft_voting_sidecar:count > 0)
          unless on (cluster, peer) instance_peer:raft_override_expiry:last

      # Starts above one half, ends below one quarter. Stays while no sidecar has a vote.
      - record: cluster:raft_health_check:active
        expr: >
          cluster:raft_health_check:ratio > 0.5 or cluster:raft_health_check:ratio >= 0.25 and cluster:raft_health_check:active
          or last_over_time(cluster:raft_health_check:active[15s]) unless on (cluster) cluster:raft_voting_sidecar:count > 0
          and on (cluster) (instance:raft_voteless_node:last or cluster:raft_voting_sidecar:count)

      # The active checks with the name of the member, for the alerts. Members with an override do not put the quorum at risk.
      - record: cluster:raft_problem:active
        expr: >
          cluster:raft_health_check:active * on (cluster, peer) group_left (name) cluster_peer_name:raft_member:last
          or on (cluster, check, peer) cluster:raft_health_check:active * on (cluster, peer) group_left (name) topk by (cluster, peer) (1, raft_peer_name)
          or on (cluster, check, peer) label_replace(cluster:raft_health_check:active, "name", "$1", "peer", "(.+)")
          unless on (cluster, check) (
            cluster:raft_health_check:active{check="quorum_at_risk"} and on (cluster) instance_peer:raft_override_expiry:last
            unless on (cluster) cluster:raft_health_check:active{check=~"peer_(offline|stalled|flapping)|(leader|replication)_stalled|disk_full"}
          )

  - name: raft.prometheus
    interval: 5s
    rules:
      # The targets that do not answer. The sidecars whose node is isolated (1) or no member (0). The number of the others.
      - record: instance:raft_target_down:group
        expr: group by (cluster, job, instance) (up == 0)
      - record: instance:raft_voteless_sidecar:max
        expr: max by (cluster, job, instance) (raft_node_in_configuration == 0 or raft_node_isolated == 1)
      - record: cluster:raft_voting_sidecar:count
        expr: sum by (cluster) (raft_cluster_quorum > bool 0 unless on (cluster, job, instance) instance:raft_voteless_sidecar:max)

      # The node of each sidecar without a vote, as `peer`. It stays while the sidecar does not answer.
      - record: instance:raft_voteless_node:last
        expr: >
          group by (cluster, job, instance, peer) (label_replace(
            (last_over_time(raft_node_info{id!=""}[5m]) or instance:raft_voteless_node:last)
            and on (cluster, job, instance) (instance:raft_target_down:group or instance:raft_voteless_sidecar:max), "peer", "$1", "id", "(.+)"
          ))

      - alert: RaftNoReporters
        expr: >
          group by (cluster) (instance:raft_voteless_node:last and on (cluster, job, instance) instance:raft_target_down:group)
          unless on (cluster) (cluster:raft_voting_sidecar:count or instance:raft_voteless_sidecar:max == 1)
        for: 1m
        keep_firing_for: 2m
        labels: {severity: critical}
        annotations:
          summary: No sidecar of the cluster answers Prometheus.
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}The state of the cluster is unknown. Check the network of Prometheus."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftnoreporters

      - alert: RaftExporterDown
        expr: >
          instance:raft_voteless_node:last and on (cluster, job, instance) instance:raft_target_down:group
          unless on (cluster, peer) instance_peer:raft_override_expiry:last unless on (cluster, job, instance) instance:raft_former_member:group
        for: 1m
        keep_firing_for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The sidecar of {{ $labels.peer }} does not answer Prometheus."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check whether the sidecar {{ $labels.instance }} runs."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftexporterdown

      - alert: RaftReportersDisagree
        expr: cluster:raft_health_check:ratio{check!="quorum_at_risk"} < 1
        for: 5m
        labels: {severity: info}
        annotations:
          summary: "Only some sidecars report the problem {{ $labels.check }}."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}{{ $value | humanizePercentage }} of the sidecars report it."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftreportersdisagree

      - alert: RaftOverrideActive
        expr: max by (cluster, peer, state) (raft_peer_override_active) == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.peer }} has an override."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}The override {{ $labels.state }} mutes the alerts of {{ $labels.peer }}."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftoverrideactive

      # last_over_time: a restart of a sidecar must not restart the 24 hours.
      - alert: RaftOverrideTooOld
        expr: group by (cluster, peer) (last_over_time(instance_peer:raft_override_expiry:last[5m]))
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} has had an override for more than a day."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}It mutes the alerts of {{ $labels.peer }}. Clear it, if the work is done."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftoverridetooold

  - name: raft.leaders
    interval: 10s
    rules:
      - record: cluster_peer:raft_leader_term:max
        expr: >
          max by (cluster, peer) (raft_node_term * on (cluster, job, instance) group_left (peer) topk by (cluster, job, instance) (1,
            label_replace(raft_node_info{id!=""} and on (cluster, job, instance) raft_node_role{role="leader"} == 1, "peer", "$1", "id", "(.+)")
          ))

      - alert: RaftSplitBrain
        expr: count_values by (cluster) ("term", cluster_peer:raft_leader_term:max) > 1
        for: 10s
        keep_firing_for: 1m
        labels: {severity: critical}
        annotations:
          summary: Two nodes lead in the same term.
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check whether two clusters have the same label. Otherwise, stop all writes."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftsplitbrain

      - alert: RaftStaleLeader
        expr: cluster_peer:raft_leader_term:max < on (cluster) group_left () max by (cluster) (cluster_peer:raft_leader_term:max)
        for: 30s
        keep_firing_for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} still leads in an older term."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}It may serve old data. Restart {{ $labels.peer }}."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftstaleleader

  - name: raft.former_members
    interval: 30s
    rules:
      # The sidecars without a vote whose node the others do not list as a member. Prometheus can keep such a target for ever.
      - record: instance:raft_former_member:group
        expr: >
          (instance:raft_voteless_node:last and on (cluster) cluster:raft_voting_sidecar:count > 0 or instance:raft_voteless_node:last and instance:raft_former_member:group)
          unless on (cluster, peer) (raft_peer_info unless on (cluster, job, instance) instance:raft_voteless_sidecar:max)

  - name: raft.members
    interval: 1m
    rules:
      # The name of each member, or its id where the system has no names. It stays while a check of the member is active.
      - record: cluster_peer_name:raft_member:last
        expr: >
          topk by (cluster, peer) (1, group by (cluster, peer, name) (raft_peer_info{name!=""}))
          or on (cluster, peer) (cluster_peer_name:raft_member:last and on (cluster, peer) cluster:raft_health_check:active)
          or on (cluster, peer) label_replace(group by (cluster, peer) (raft_peer_info{name=""}), "name", "$1", "peer", "(.*)")

      # Each sidecar with its node as `peer`, as 0 if it does not answer. And the sidecars that have a vote.
      - record: instance:raft_sidecar:last
        expr: >
          max by (cluster, job, instance, peer) (label_replace(raft_node_info{id!=""}, "peer", "$1", "id", "(.*)"))
          or 0 * (instance:raft_sidecar:last and on (cluster, job, instance) up == 0)
      - record: instance:raft_voting_sidecar:group
        expr: group by (cluster, job, instance) (raft_cluster_quorum > 0 unless on (cluster, job, instance) instance:raft_voteless_sidecar:max)

      - alert: RaftReporterMissing
        expr: >
          group by (cluster, peer) (cluster_peer_name:raft_member:last unless on (cluster, peer) instance:raft_sidecar:last)
          unless on (cluster, peer) raft_peer_info{suffrage="removed"} and on (cluster, peer) (raft_peer_info and on (cluster, job, instance) instance:raft_voting_sidecar:group)
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "Prometheus scrapes no sidecar of {{ $labels.peer }}."
          description: "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Its vote is missing. Add the sidecar to the targets."
          runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftreportermissing

  # Sidecars of version 0.1.0 lack these two metrics. Most have the start of each active check instead.
  # The others only have raft_health_check. Its zeros are costly, so only the checks that page are read each minute.
  - name: raft.older
    interval: 1m
    rules:
      - record: raft_cluster_check_active
        expr: >
          (raft_health_check_since_timestamp_seconds > bool 0 or raft_health_check{check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"} == 1)
          and on (cluster, job, instance) raft_exporter_build_info{version="0.1.0"} or instance:raft_older_warning:active
      - record: raft_peer_override_end_timestamp_seconds
        expr: raft_peer_override_expiry_timestamp_seconds and on (cluster, job, instance) raft_exporter_build_info{version="0.1.0"}

  - name: raft.older_warnings
    interval: 4m
    rules:
      - record: instance:raft_older_warning:active
        expr: >
          raft_health_check{check=~"peer_(offline|stalled|flapping|unreachable)|(replication|commit)_stalled|commit_slow|voters_missing|follower_lagging|term_too_high|leader_unstable|certificate_expiring|node_removed|address_changed|log_growing|disk_full_soon|source_down|observations_dropped|reload_failed|store_failing"} == 1
          unless raft_health_check_since_timestamp_seconds and on (cluster, job, instance) raft_exporter_build_info{version="0.1.0"}
