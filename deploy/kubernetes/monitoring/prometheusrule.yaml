apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: raft-exporter
spec:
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

  # Generated from raft_exporter/health/checks by `make rules`: an alert for each health check.
  # They need raft.rules.yml, which counts the votes. docs/alerts.md explains each alert.
  # Severities: critical pages, warning opens a ticket.
    - name: raft.health
      interval: 2s
      rules:
        - alert: RaftQuorumLost
          expr: cluster:raft_problem:active{check="quorum_lost"}
          keep_firing_for: 3m
          labels: {severity: critical}
          annotations:
            summary: The cluster has lost its quorum. No writes are possible.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Start the voters that are down, and unseal them if they are sealed. Do not remove members, and do not delete any data.{{ with printf `topk by (peer) (1, raft_peer_info{cluster=%q}) and on (peer) (raft_peer_state{cluster=%q, state=~"offline|stalled|recovering"} == 1 unless on (cluster, job, instance) raft_node_in_configuration{cluster=%q} == 0)` $labels.cluster $labels.cluster $labels.cluster | query }} Down:{{ range $i, $_ := sortByLabel "address" . }}{{ if $i }},{{ end }} {{ with .Labels.name }}{{ . }} at {{ end }}{{ .Labels.address }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftquorumlost

        - alert: RaftNoLeader
          expr: cluster:raft_problem:active{check="no_leader"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: The cluster has no leader. Without a leader, no writes are possible.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Look for failed elections in the logs of the voters, and check the network between them.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftnoleader

        - alert: RaftLeaderStalled
          expr: cluster:raft_problem:active{check="leader_stalled"}
          keep_firing_for: 2m
          labels: {severity: critical}
          annotations:
            summary: "The leader {{ $labels.name }} is stalled. No writes are possible."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Run kill -9 on the process of {{ $labels.name }}, so that the others elect a leader. A normal stop can hang. Keep it stopped until its disk works.{{ with printf `raft_peer_info{cluster=%q, peer=%q}` $labels.cluster $labels.peer | query }} Address: {{ (first .).Labels.address }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftleaderstalled

        - alert: RaftLeaderUnresponsive
          expr: cluster:raft_problem:active{check="leader_unresponsive"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: "The leader {{ $labels.name }} answers no requests, although its Raft works. Writes may be blocked."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check the disk of the audit log on {{ $labels.name }}, if it has one: Vault and OpenBao answer no requests while it is full or hangs, also after a restart. Otherwise, restart {{ $labels.name }}.{{ with printf `raft_peer_info{cluster=%q, peer=%q}` $labels.cluster $labels.peer | query }} Address: {{ (first .).Labels.address }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftleaderunresponsive

        - alert: RaftApplyStalled
          expr: cluster:raft_problem:active{check="apply_stalled"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: "The leader {{ $labels.name }} commits entries, but does not apply them. Writes get no answer."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Restart {{ $labels.name }}, so that another member leads. Then look in its log for what it waited for.{{ with printf `raft_peer_info{cluster=%q, peer=%q}` $labels.cluster $labels.peer | query }} Address: {{ (first .).Labels.address }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftapplystalled

        - alert: RaftQuorumAtRisk
          expr: cluster:raft_problem:active{check="quorum_at_risk"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: The next failure loses the quorum.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}{{ if printf `raft_peer_abandoned{cluster=%q}` $labels.cluster | query }}The cluster was recovered without the lost voters, so they must never run with their old data. Add servers with empty data directories. Do not restart any other voter before that.{{ else }}Bring the lost voters back, or replace them. Do not restart any other voter before that.{{ end }}{{ with printf `topk by (peer) (1, raft_peer_info{cluster=%q}) and on (peer) (raft_peer_state{cluster=%q, state=~"offline|stalled|recovering"} == 1 unless on (cluster, job, instance) raft_node_in_configuration{cluster=%q} == 0)` $labels.cluster $labels.cluster $labels.cluster | query }} Down:{{ range $i, $_ := sortByLabel "address" . }}{{ if $i }},{{ end }} {{ with .Labels.name }}{{ . }} at {{ end }}{{ .Labels.address }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftquorumatrisk

        - alert: RaftPeerOffline
          expr: cluster:raft_problem:active{check="peer_offline"}
          keep_firing_for: 2m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} is offline."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}{{ if printf `raft_peer_abandoned{cluster=%q, peer=%q}` $labels.cluster $labels.peer | query }}The cluster was recovered without {{ $labels.name }}, so it must never run with its old data. Add a server with an empty data directory instead.{{ else }}Start or restart the node on {{ $labels.name }}, and unseal it if it is sealed. If its host does not answer, check the host first.{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftpeeroffline

        - alert: RaftNodeStalled
          expr: cluster:raft_problem:active{check="peer_stalled"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} runs, but its Raft main loop does not answer."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Read the log of {{ $labels.name }}. If it installs a snapshot, wait: a restart begins that anew. Otherwise, check its disk, then restart the node.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftnodestalled

        - alert: RaftReplicationStalled
          expr: cluster:raft_problem:active{check="replication_stalled"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} answers, but receives no log entries."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Read the log of {{ $labels.name }}. If it installs a snapshot, wait. Otherwise, check its free disk space, and if its disk works, transfer the leadership.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftreplicationstalled

        - alert: RaftCommitStalled
          expr: cluster:raft_problem:active{check="commit_stalled"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: The leader appends entries but commits none. No writes are possible.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check whether a majority of the voters is online, and whether their disks are slow.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftcommitstalled

        - alert: RaftCommitSlow
          expr: cluster:raft_problem:active{check="commit_slow"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: Commits take much longer than usual.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check the disks and the network of the leader and its followers.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftcommitslow

        - alert: RaftVotersMissing
          expr: cluster:raft_problem:active{check="voters_missing"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: The cluster has fewer voters than expected.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Add the missing voters. If a member stays a non-voter, find out why it is not promoted.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftvotersmissing

        - alert: RaftPeerFlapping
          expr: cluster:raft_problem:active{check="peer_flapping"}
          keep_firing_for: 3m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} goes offline again and again."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Look in the log of {{ $labels.name }} for the reason of its restarts.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftpeerflapping

        - alert: RaftPartialPartition
          expr: cluster:raft_problem:active{check="peer_unreachable"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} is unreachable from another node, but not from all."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Find the broken connection with raft-exporter status --details. Then check network and firewalls.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftpartialpartition

        - alert: RaftFollowerLagging
          expr: cluster:raft_problem:active{check="follower_lagging"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.name }} lags behind the leader and does not catch up."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check disk, CPU and network of {{ $labels.name }}. If it installs a snapshot, do not restart it.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftfollowerlagging

        - alert: RaftTermRunaway
          expr: cluster:raft_problem:active{check="term_too_high"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The term of {{ $labels.name }} is higher than the leader's."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check the network of {{ $labels.name }}: it starts elections that it can't win.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#rafttermrunaway

        - alert: RaftLeaderChurn
          expr: cluster:raft_problem:active{check="leader_unstable"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: The leader changes again and again.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Find the node that starts the elections, then check CPU, disk and network of the last leader.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftleaderchurn

        - alert: RaftCertificateExpiring
          expr: cluster:raft_problem:active{check="certificate_expiring"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The certificate of {{ $labels.name }} expires soon."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Renew the certificate of {{ $labels.name }}. Without a valid one, the other members reject its connections.
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftcertificateexpiring

    - name: raft.nodes
      interval: 2s
      rules:
        - alert: RaftLeaderDeposed
          expr: cluster:raft_problem:active{check="leader_deposed"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: "{{ or $labels.name `a node without id` }} is not the leader, but still tells clients that it is active. Their writes fail."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Send clients to the other servers. Then restart {{ or $labels.name `a node without id` }}, if raft-exporter safe-to-restart allows it.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="leader_deposed", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftleaderdeposed

        - alert: RaftNodeIsolated
          expr: cluster:raft_problem:active{check="node_isolated"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.name `a node without id` }} does not reach a majority of the voters."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check the network of its host. Or check whether the other voters are down.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="node_isolated", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftnodeisolated

        - alert: RaftNotInConfiguration
          expr: cluster:raft_problem:active{check="node_removed"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.name `a node without id` }} runs, but it is not a member of the cluster."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check the list of members on another server. Then stop {{ or $labels.name `a node without id` }}, or let it join the cluster again with an empty data directory.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="node_removed", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftnotinconfiguration

        - alert: RaftAddressChanged
          expr: cluster:raft_problem:active{check="address_changed"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.name `a node without id` }} has another address than in the Raft configuration."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Give {{ or $labels.name `a node without id` }} its old address, or add it to the cluster again with the new one.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="address_changed", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftaddresschanged

        - alert: RaftLogGrowing
          expr: cluster:raft_problem:active{check="log_growing"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.name `a node without id` }} takes no snapshots, and its log grows."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Look for failed snapshots in the log of {{ or $labels.name `a node without id` }}, and check its free disk space.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="log_growing", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftloggrowing

        - alert: RaftDiskFull
          expr: cluster:raft_problem:active{check="disk_full"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The disk of {{ or $labels.name `a node without id` }} is full."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Free disk space on the host of {{ or $labels.name `a node without id` }}, then check in its log that the node stores entries again.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="disk_full", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftdiskfull

        - alert: RaftDiskFullSoon
          expr: cluster:raft_problem:active{check="disk_full_soon"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The disk of {{ or $labels.name `a node without id` }} will soon be full."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Free disk space on the host of {{ or $labels.name `a node without id` }}. A node stops when its disk is full.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="disk_full_soon", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftdiskfullsoon

        - alert: RaftSourceDown
          expr: cluster:raft_problem:active{check="source_down"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The sidecar of {{ or $labels.name `a node without id` }} is not connected to one of its sources."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Run raft-exporter doctor on the host of {{ or $labels.name `a node without id` }}.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="source_down", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftsourcedown

        - alert: RaftTokenRefused
          expr: cluster:raft_problem:active{check="token_refused"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The API of {{ or $labels.name `a node without id` }} refuses the token of its sidecar."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Write a new token to the file of the sidecar (node.api.token_file), or correct its login (node.api.login).{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="token_refused", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#rafttokenrefused

        - alert: RaftTokenExpiring
          expr: cluster:raft_problem:active{check="token_expiring"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The token of the sidecar of {{ or $labels.name `a node without id` }} ends soon, and can't be renewed."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Create a new token, and write it to the file of the sidecar (node.api.token_file).{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="token_expiring", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#rafttokenexpiring

        - alert: RaftStateUnknown
          expr: cluster:raft_problem:active{check="state_unknown"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The sidecar of {{ or $labels.name `a node without id` }} can't tell the state of all members."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Run raft-exporter doctor on the host of {{ or $labels.name `a node without id` }}. It names the missing or wrong setting.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="state_unknown", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftstateunknown

        - alert: RaftObservationsDropped
          expr: cluster:raft_problem:active{check="observations_dropped"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The observer of {{ or $labels.name `a node without id` }} drops observations."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Give the sidecar of {{ or $labels.name `a node without id` }} more CPU time.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="observations_dropped", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftobservationsdropped

        - alert: RaftExporterReloadFailed
          expr: cluster:raft_problem:active{check="reload_failed"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The sidecar of {{ or $labels.name `a node without id` }} could not load its new configuration."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Run raft-exporter check-config on the host of {{ or $labels.name `a node without id` }}, and correct the errors.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="reload_failed", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftexporterreloadfailed

        - alert: RaftExporterStoreFailing
          expr: cluster:raft_problem:active{check="store_failing"}
          keep_firing_for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The sidecar of {{ or $labels.name `a node without id` }} can't read or write its database."
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Check free disk space and permissions of the database of the sidecar.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="store_failing", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#raftexporterstorefailing

        - alert: RaftTestAlert
          expr: cluster:raft_problem:active{check="test_alert"}
          keep_firing_for: 1m
          labels: {severity: critical}
          annotations:
            summary: This is a test. Nothing is wrong.
            description: >-
              {{ with $labels.cluster }}Cluster {{ . }}: {{ end }}Do nothing. Someone on the host of {{ or $labels.name `a node without id` }} ran raft-exporter test-alert.{{ if not $labels.peer }}{{ range printf `instance:raft_health_check:last{cluster=%q, check="test_alert", peer=""}` $labels.cluster | query }} Sidecar: {{ .Labels.instance }}{{ end }}{{ end }}
            runbook_url: https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#rafttestalert
