apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: raft-exporter
spec:
  groups:
  - name: raft.rules
    interval: 5s
    rules:
    - record: instance_peer:raft_override_expiry:last
      expr: 'max by (cluster, namespace, job, instance, peer) (label_replace(raft_peer_override_end_timestamp_seconds > 0 or last_over_time(raft_peer_override_end_timestamp_seconds[1d]) > time() and on (cluster, namespace, job, instance) instance:raft_target_down:group unless on (cluster, namespace, peer, exported_peer) last_over_time(raft_peer_override_end_timestamp_seconds[1h]) == 0 or last_over_time(raft_peer_override_end_timestamp_seconds[15s]) > time(), "peer", "$1", "exported_peer", "(.+)"))

        '
    - record: instance:raft_health_check:timestamp
      expr: 'max by (cluster, namespace, job, instance, check, peer) (label_replace(label_replace(label_replace(time() * raft_cluster_check_active, "check", "$1", "exported_check", "(.+)"), "peer", "$1", "exported_peer", "(.+)"), "peer", "", "check", "quorum_.+|no_leader|writes_unknown|commit_.+|voters_missing|leader_unstable"))

        '
    - record: instance:raft_health_check:last
      expr: '(instance:raft_health_check:timestamp or last_over_time(instance:raft_health_check:timestamp[1h]) and on (cluster, namespace, job, instance) instance:raft_target_down:group) > 0 unless on (cluster, namespace, job, instance) instance:raft_former_member:group

        '
    - record: cluster:raft_all_isolated:group
      expr: 'max by (cluster, namespace) (instance:raft_voteless_sidecar:max) == 1 unless on (cluster, namespace) cluster:raft_voting_sidecar:count unless on (cluster, namespace) (instance:raft_voteless_sidecar:max == 1 unless on (cluster, namespace, job, instance) (instance:raft_health_check:last{check="node_isolated"} or instance:raft_voteless_node:last and on (cluster, namespace, peer) instance_peer:raft_override_expiry:last))

        '
    - record: cluster:raft_health_check:share
      expr: 'count by (cluster, namespace, check, peer) (instance:raft_health_check:last unless on (cluster, namespace, job, instance) (instance:raft_voteless_sidecar:max or instance:raft_target_down:group)) / on (cluster, namespace) group_left () max by (cluster, namespace) (cluster:raft_shared_label:votes or on (cluster, namespace) cluster:raft_voting_sidecar:count > 0)

        '
    - record: cluster:raft_health_check:ratio
      expr: 'max by (cluster, namespace, check, peer) (label_replace(cluster:raft_all_isolated:group, "check", "quorum_lost", "", "") or instance:raft_health_check:last{check!~"quorum_.+|no_leader|writes_unknown|(leader|peer|replication)_stalled|peer_(offline|flapping)|voters_missing|term_too_high|leader_unstable|certificate_expiring"} ^ 0 or cluster:raft_health_check:share) unless on (cluster, namespace, peer) instance_peer:raft_override_expiry:last

        '
    - record: cluster:raft_health_check:active
      expr: 'cluster:raft_health_check:ratio > 0.5 or cluster:raft_health_check:ratio >= 0.25 and max_over_time(cluster:raft_health_check:ratio[1m]) > 0.5

        '
    - record: cluster:raft_unmuted_check:active
      expr: 'cluster:raft_health_check:active unless (cluster:raft_health_check:active{check="quorum_at_risk"} and on (cluster, namespace) instance_peer:raft_override_expiry:last unless on (cluster, namespace) cluster:raft_health_check:active{check=~"peer_(offline|flapping)|(peer|leader|replication)_stalled|follower_lagging|disk_full"})

        '
    - record: cluster:raft_problem:active
      expr: 'cluster:raft_unmuted_check:active * on (cluster, namespace, peer) group_left (name) topk by (cluster, namespace, peer) (1, label_replace(label_replace(last_over_time(raft_peer_name[1m]) and on (cluster, namespace) cluster:raft_unmuted_check:active, "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)") or on (cluster, namespace, peer) cluster_peer_name:raft_older_member:last) or on (cluster, namespace, check, peer) label_replace(cluster:raft_unmuted_check:active, "name", "$1", "peer", "(.+)")

        '
    - record: instance:raft_older_problem:texts
      expr: '(raft_cluster_check_active * 4.1 or label_replace(label_replace(raft_cluster_check_cause * 4.2, "raft_text", "$1", "cause", "(.+)"), "raft_text", "$1", "exported_cause", "(.+)")) * on (cluster, namespace, job, instance) group_left (raft_url) topk by (cluster, namespace, job, instance) (1, instance:raft_older_sidecar:info)

        '
    - record: instance:raft_older_problem:labels
      expr: 'label_replace(label_replace(label_replace(label_replace(label_replace(instance:raft_older_problem:texts, "raft_check", "$1", "check", "(.+)"), "raft_check", "$1", "exported_check", "(.+)"), "raft_peer", "$1", "peer", "(.+)"), "raft_peer", "$1", "exported_peer", "(.+)"), "raft_peer", "", "raft_check", "quorum_.+|no_leader|writes_unknown|commit_.+|voters_missing|leader_unstable")

        '
    - record: cluster:raft_older_problem:factor
      expr: 'label_replace(label_replace(label_replace(topk by (cluster, namespace, check, peer) (1, cluster:raft_problem:active) ^ 0 or on (cluster, namespace, check, peer) (cluster:raft_health_check:ratio <= 0.5) ^ 0 / 8, "raft_check", "$1", "check", "(.+)"), "raft_peer", "$1", "peer", "(.+)"), "raft_member", "$1", "name", "(.+)")

        '
    - record: raft_cluster_alert
      expr: 'instance:raft_older_problem:labels == 0 or instance:raft_older_problem:labels * on (cluster, namespace, raft_check, raft_peer) group_left (raft_member) topk by (cluster, namespace, raft_check, raft_peer) (1, cluster:raft_older_problem:factor) or 4.1 * label_replace(label_replace(instance:raft_older_sidecar:info and on (cluster, namespace) cluster:raft_all_isolated:group, "raft_check", "quorum_lost", "", ""), "raft_peer", "", "", "")

        '
  - name: raft.sidecars
    interval: 10s
    rules:
    - record: instance:raft_target_down:group
      expr: group by (cluster, namespace, job, instance) (up == 0)
    - record: instance:raft_voteless_sidecar:max
      expr: max by (cluster, namespace, job, instance) (raft_node_in_configuration == 0 or raft_node_isolated == 1)
    - record: cluster:raft_voting_sidecar:count
      expr: sum by (cluster, namespace) (raft_cluster_quorum > bool 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)
    - record: instance:raft_older_sidecar:http
      expr: 'label_replace(label_replace(label_replace(label_replace(raft_node_info and on (cluster, namespace, job, instance) (raft_exporter_build_info{version=~"0.[12].0", exported_version=""} or raft_exporter_build_info{exported_version=~"0.[12].0"}), "raft_peer", "$1", "id", "(.+)"), "raft_peer", "$1", "exported_id", "(.+)"), "raft_url", "http://$1", "instance", "(.+)"), "raft_url", "http://$1:19641", "instance", "([^:]+)")

        '
    - record: instance:raft_older_sidecar:info
      expr: 'label_replace(instance:raft_older_sidecar:http and on (cluster, namespace, job, instance) instance:raft_older_https:group, "raft_url", "https$1", "raft_url", "http(.+)") or on (cluster, namespace, job, instance) instance:raft_older_sidecar:http

        '
    - record: instance:raft_older_sidecar:sight
      expr: 'instance:raft_older_sidecar:info * on (cluster, namespace, job, instance) group_left () max by (cluster, namespace, job, instance) (instance:raft_voteless_sidecar:max) or 3 * instance:raft_older_sidecar:info and on (cluster, namespace) cluster:raft_voting_sidecar:count > 0 or 2 * instance:raft_older_sidecar:info

        '
    - record: raft_cluster_witness
      expr: instance:raft_older_sidecar:sight
    - record: raft_cluster_veto
      expr: instance:raft_older_sidecar:sight
  - name: raft.leaders
    interval: 30s
    rules:
    - record: instance:raft_voteless_node:last
      expr: 'group by (cluster, namespace, job, instance, peer) (label_replace(label_replace(last_over_time(raft_node_info{id!=""}[5m]) and on (cluster, namespace, job, instance) (instance:raft_target_down:group or instance:raft_voteless_sidecar:max), "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)") or instance:raft_sidecar:last == 0 and on (cluster, namespace, job, instance) instance:raft_target_down:group)

        '
    - record: instance:raft_leader_term:max
      expr: 'max by (cluster, namespace, job, instance) (raft_node_term and on (cluster, namespace, job, instance) (raft_node_role{role="leader", exported_role=""} or raft_node_role{exported_role="leader"}) == 1)

        '
    - record: cluster_peer:raft_leader_term:max
      expr: 'max by (cluster, namespace, peer) (label_replace(label_replace(raft_node_info{id!=""}, "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)") * on (cluster, namespace, job, instance) group_left () instance:raft_leader_term:max)

        '
    - record: raft_cluster_leader_term
      expr: instance:raft_older_sidecar:info * on (cluster, namespace, job, instance) group_left () instance:raft_leader_term:max
    - record: cluster:raft_several_clusters:group
      expr: 'group by (cluster, namespace) (cluster:raft_voting_sidecar:count > cluster:raft_expected_sidecar:count + 1 or cluster:raft_shared_label:votes and on (cluster, namespace) instance:raft_voteless_node:last or cluster:raft_voting_sidecar:count > 1 unless cluster:raft_expected_sidecar:count)

        '
  - name: raft.former_members
    interval: 1m
    rules:
    - record: instance:raft_members:sum
      expr: sum by (cluster, namespace, job, instance) (raft_cluster_members{suffrage!="staging"})
    - record: cluster:raft_expected_sidecar:count
      expr: max by (cluster, namespace) (instance:raft_members:sum) * max by (cluster, namespace) (count by (cluster, namespace, instance, id, exported_id) (raft_node_info))
    - record: raft_cluster_share
      expr: 'instance:raft_older_sidecar:info / on (cluster, namespace, job, instance) group_left () (instance:raft_members:sum > 0) unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max == 0

        '
    - record: instance:raft_former_member:group
      expr: 'instance:raft_voteless_node:last and on (cluster, namespace) cluster:raft_voting_sidecar:count > 0 unless on (cluster, namespace) cluster:raft_several_clusters:group unless on (cluster, namespace, peer) (label_replace(raft_peer_info and on (cluster, namespace) instance:raft_voteless_node:last unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max, "peer", "$1", "exported_peer", "(.+)") unless on (cluster, namespace, peer) (instance:raft_sidecar:last == 1 and on (cluster, namespace, peer) instance:raft_sidecar:last == 0))

        '
    - record: cluster:raft_shared_label:votes
      expr: 'clamp_max(cluster:raft_expected_sidecar:count, 3) and (cluster:raft_voting_sidecar:count > max_over_time(cluster:raft_expected_sidecar:count[1m]) or max_over_time(cluster:raft_voting_sidecar:count[1h]) > max_over_time(cluster:raft_expected_sidecar:count[1h]) + 1 and on (cluster, namespace) instance:raft_voteless_node:last)

        '
  - name: raft.members
    interval: 1m
    rules:
    - record: instance:raft_sidecar:last
      expr: 'max by (cluster, namespace, job, instance, peer) (label_replace(label_replace(raft_node_info{id!=""} or 0 * last_over_time(raft_node_info{id!=""}[1d]) and on (cluster, namespace, job, instance) up == 0, "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.*)"))

        '
    - record: cluster:raft_seen:timestamp
      expr: time() * group by (cluster, namespace) (instance:raft_sidecar:last or cluster:raft_voting_sidecar:count > 0)
    - record: cluster:raft_last_seen:timestamp
      expr: 'max by (cluster, namespace) (cluster:raft_seen:timestamp) or 0 * group by (cluster, namespace) (last_over_time(instance:raft_sidecar:last[1d]) and on (instance, peer) instance:raft_sidecar:last) or max by (cluster, namespace) (last_over_time(cluster:raft_seen:timestamp[1d]))

        '
    - record: cluster_peer_name:raft_named_member:group
      expr: 'topk by (cluster, namespace, peer) (1, group by (cluster, namespace, peer, name) (label_replace(label_replace( raft_peer_info{exported_name!=""} or raft_peer_info{name!=""} unless on (cluster, namespace, job, instance, name) up{name!=""}, "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)")))

        '
    - record: cluster_peer_name:raft_member:last
      expr: 'max by (cluster, namespace, peer, name) (cluster_peer_name:raft_named_member:group or on (cluster, namespace, peer) label_replace(group by (cluster, namespace, peer) ( label_replace(raft_peer_info{name=""}, "peer", "$1", "exported_peer", "(.+)") or instance:raft_sidecar:last and on (cluster, namespace, job, instance) up{name!=""}), "name", "$1", "peer", "(.*)"))

        '
    - record: instance:raft_voting_sidecar:group
      expr: group by (cluster, namespace, job, instance) (raft_cluster_quorum > 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)
    - record: instance:raft_older_https:group
      expr: group by (cluster, namespace, job, instance) (raft_exporter_https == 1 and on (cluster, namespace, job, instance) instance:raft_older_sidecar:http)
    - record: instance_peer:raft_older_member:info
      expr: 'label_replace((raft_peer_info{suffrage!="removed", exported_suffrage=""} or raft_peer_info{exported_suffrage=~"voter|nonvoter|staging"} or label_replace(label_replace(raft_peer_override == 1, "raft_override", "$1", "state", "(.+)"), "raft_override", "$1", "exported_state", "(.+)")) * on (cluster, namespace, job, instance) group_left (raft_url) topk by (cluster, namespace, job, instance) (1, instance:raft_older_sidecar:info) unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max == 0, "peer", "$1", "exported_peer", "(.+)")

        '
    - record: raft_cluster_peer
      expr: 'label_replace((0 * instance_peer:raft_older_member:info and on (cluster, namespace, peer) instance_peer:raft_override_expiry:last or instance_peer:raft_older_member:info) * on (cluster, namespace, peer) group_left (raft_member) label_replace(topk by (cluster, namespace, peer) (1, cluster_peer_name:raft_member:last), "raft_member", "$1", "name", "(.+)"), "raft_peer", "$1", "peer", "(.+)")

        '
  - name: raft.older
    interval: 1m
    rules:
    - record: instance:raft_oldest_sidecar:group
      expr: 'group by (cluster, namespace, job, instance) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})

        '
    - record: cluster_peer_name:raft_older_member:last
      expr: cluster_peer_name:raft_member:last and on (cluster, namespace) instance:raft_oldest_sidecar:group
    - record: raft_cluster_check_active
      expr: '(raft_health_check_since_timestamp_seconds > bool 0 or raft_health_check{check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated", exported_check=""} == 1 or raft_health_check{exported_check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"} == 1) and on (cluster, namespace, job, instance) instance:raft_oldest_sidecar:group or instance:raft_older_warning:active

        '
    - record: raft_peer_override_end_timestamp_seconds
      expr: raft_peer_override_expiry_timestamp_seconds and on (cluster, namespace, job, instance) instance:raft_oldest_sidecar:group
  - name: raft.older_warnings
    interval: 4m
    rules:
    - record: instance:raft_older_warning:active
      expr: '(raft_health_check{check!~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated", exported_check=""} or raft_health_check{exported_check!~"|quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"}) == 1 unless raft_health_check_since_timestamp_seconds and on (cluster, namespace, job, instance) (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})

        '

  - name: raft.targets
    interval: 1m
    rules:
    - alert: RaftNoReporters
      expr: group by (cluster, namespace) (last_over_time(raft_cluster_witness[1d]) > 0 unless on (instance, raft_url) raft_cluster_witness) unless on (cluster, namespace) raft_cluster_witness > 0
      for: 1m
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus can''t scrape any sidecar.'
        description: The cluster's state is unknown. Check that its hosts or pods are up, and that Prometheus can reach them. If it was removed or renamed on purpose, silence its alerts for 25 hours.
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoreporters{{end}}'
    - alert: RaftExporterDown
      expr: group by (cluster, namespace, job, instance, raft_peer) (last_over_time(raft_cluster_witness[1d]) and on(instance) up == 0) * on(cluster, namespace, raft_peer) group_left(raft_member, raft_url) topk by (cluster, namespace, raft_peer) (1, raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness) or on(instance) group by (cluster, namespace, job, instance) (up == 0) and on (cluster, namespace, job) (raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5)
      for: 1m
      keep_firing_for: 15s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        peer: '{{or $labels.raft_peer ``}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus can''t scrape the sidecar on {{or $labels.raft_member $labels.instance}}.'
        description: Check that it is running at {{$labels.instance}}.
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterdown{{end}}'
    - alert: RaftQuorumUnknown
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_url) (raft_cluster_witness)) >= 3 and on (cluster, namespace) (max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5 and on (cluster, namespace, job) (raft_cluster_alert{raft_check=~"quorum_lost|node_isolated"} > 1 or count by (cluster, namespace, job) (up == 0) > 1)) unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} > 4
      for: 5s
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: One of the clusters that share this label may have lost its quorum.'
        description: Run raft-exporter health on a host of each cluster. Later, give each cluster its own label.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftquorumunknown'
    - alert: RaftStaleLeader
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_leader_term > 0)) < on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_leader_term) unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      for: 1m
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        peer: '{{$labels.raft_peer}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} is still leader of an older term.'
        description: It may serve stale data. Restart it if raft-exporter safe-to-restart allows it.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftstaleleader'
  - name: raft.prometheus
    interval: 30s
    rules:
    - alert: RaftReportersDisagree
      expr: topk by (cluster, namespace, raft_check, raft_peer) (1, max by (cluster, namespace, raft_check, raft_peer, raft_url) (raft_cluster_alert{raft_check!~"quorum_.+|leader_unstable|peer_flapping"} > 0)) < on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      for: 4m
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: info
        check: '{{$labels.raft_check}}'
        peer: '{{or $labels.raft_peer ``}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Only some sidecars report the problem {{$labels.raft_check}}.'
        description: Compare raft-exporter status --details on two hosts.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftreportersdisagree'
    - alert: RaftOverrideActive
      expr: topk by (cluster, namespace, raft_peer, raft_override) (1, group by (cluster, namespace, raft_peer, raft_override, raft_member, raft_url) (raft_cluster_peer{raft_override!=""}))
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: info
        peer: '{{$labels.raft_peer}}'
        state: '{{$labels.raft_override}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has an override.'
        description: The override {{$labels.raft_override}} mutes its alerts.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftoverrideactive'
    - alert: RaftSplitBrain
      expr: (count_values by (cluster, namespace) ("term", max by (cluster, namespace, raft_peer) (raft_cluster_leader_term > 0)) > 1) * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_leader_term) ^ 0 unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01 and on (cluster, namespace) raft_cluster_leader_term offset 1m unless on (cluster, namespace) raft_cluster_alert{raft_check="two_clusters"} > 0
      for: 10s
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Two nodes are leader in the same term.'
        description: Check whether two clusters share this label. If not, stop all writes.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftsplitbrain'
  - name: raft.setup
    interval: 2m
    rules:
    - alert: RaftReporterMissing
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_peer)) unless on (cluster, namespace, raft_peer) last_over_time(raft_cluster_witness[1h])
      for: 10m
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: info
        peer: '{{$labels.raft_peer}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has no sidecar in Prometheus.'
        description: Add its sidecar to the scrape targets.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftreportermissing'
    - alert: RaftExporterOutdated
      expr: group by (cluster, namespace, job, instance) ( raft_exporter_build_info unless on (cluster, namespace, job, instance) raft_cluster_witness or raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
      for: 4m
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar {{$labels.instance}} is outdated. Its alerts come late, or not at all.'
        description: Upgrade it. Until then, also load raft.rules.yml.
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporteroutdated{{end}}'
    - alert: RaftTooManyReporters
      expr: group by (cluster, namespace) (sum by (cluster, namespace, job) (raft_cluster_share) > 1.01 or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5 and on (cluster, namespace, job) up == 0) * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_witness) ^ 0
      for: 5m
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: There are more sidecars than members. Alerts are unreliable.'
        description: If several clusters share this label, give each its own. Stop the sidecars of replaced hosts.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#rafttoomanyreporters'
    - alert: RaftOverrideTooOld
      expr: topk by (cluster, namespace, raft_peer) (1, group by (cluster, namespace, raft_peer, raft_member, raft_url) (last_over_time(raft_cluster_peer{raft_override!=""}[5m])))
      for: 24h
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        peer: '{{$labels.raft_peer}}'
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has had an override for more than a day.'
        description: It mutes its alerts. Clear it if the work is done.
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftoverridetooold'
  - name: raft.pager
    interval: 5s
    rules:
    - alert: RaftQuorumLost
      expr: (topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_lost"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto) or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_lost"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3) unless on (cluster, namespace) (raft_cluster_witness >= 3 unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} > 3)
      keep_firing_for: 60s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
        check: quorum_lost
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The quorum is lost. No writes are possible.`}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumlost{{end}}'
    - alert: RaftTwoClusters
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="two_clusters"})) > 0 or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="two_clusters"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: two_clusters
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is in a separate cluster, and the data diverges.`)}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttwoclusters{{end}}'
    - alert: RaftNoLeader
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="no_leader"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto) or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="no_leader"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
        check: no_leader
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The cluster has no leader. No writes are possible.`}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoleader{{end}}'
    - alert: RaftLeaderStalled
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_stalled"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto) or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_stalled"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: leader_stalled
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is stalled. No writes are possible.`)}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderstalled{{end}}'
    - alert: RaftLeaderUnresponsive
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unresponsive"})) > 0 or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_unresponsive"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: leader_unresponsive
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is not serving requests. Writes may be blocked.`)}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderunresponsive{{end}}'
    - alert: RaftApplyStalled
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="apply_stalled"})) > 0 or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="apply_stalled"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: apply_stalled
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is not applying entries. Writes hang.`)}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftapplystalled{{end}}'
    - alert: RaftLeaderDeposed
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_deposed"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: leader_deposed
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` wrongly claims to be active. Writes to it fail.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftleaderdeposed'
    - alert: RaftQuorumAtRisk
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_at_risk"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto) or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_at_risk"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
        check: quorum_at_risk
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `One more failure stops writes.`}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumatrisk{{end}}'
    - alert: RaftWritesUnknown
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="writes_unknown"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_witness)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: critical
        check: writes_unknown
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `No sidecar can see a leader. Writes may be blocked.`}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftwritesunknown'
    - alert: RaftTestAlert
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="test_alert"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: critical
        check: test_alert
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `This is a test. Nothing is wrong.`}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#rafttestalert'
  - name: raft.health
    interval: 5s
    rules:
    - alert: RaftPeerOffline
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_offline"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto) or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="peer_offline"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: peer_offline
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is offline.`)}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpeeroffline{{end}}'
    - alert: RaftNodeStalled
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_stalled"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: peer_stalled
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but its Raft is stalled.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftnodestalled'
    - alert: RaftReplicationStalled
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="replication_stalled"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: replication_stalled
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not receiving log entries.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftreplicationstalled'
    - alert: RaftCommitStalled
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_stalled"})) > 0 or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="commit_stalled"}[15s]))[1h:15s]) > 1 unless on (cluster, namespace) raft_cluster_veto >= 3
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        check: commit_stalled
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The leader can''t commit entries. No writes are possible.`}}'
        runbook_url: '{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcommitstalled{{end}}'
    - alert: RaftCommitSlow
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_slow"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        check: commit_slow
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `Commits are much slower than usual.`}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftcommitslow'
    - alert: RaftVotersMissing
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="voters_missing"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        check: voters_missing
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The cluster has fewer voters than expected.`}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftvotersmissing'
    - alert: RaftPeerFlapping
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_flapping"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: peer_flapping
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps going offline.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftpeerflapping'
    - alert: RaftPartialPartition
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_unreachable"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: peer_unreachable
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but not all nodes can reach it.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftpartialpartition'
    - alert: RaftFollowerLagging
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="follower_lagging"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: follower_lagging
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is lagging behind the leader.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftfollowerlagging'
    - alert: RaftTermRunaway
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="term_too_high"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: term_too_high
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps starting elections that it can''t win.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#rafttermrunaway'
    - alert: RaftLeaderChurn
      expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unstable"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        severity: warning
        check: leader_unstable
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The leader keeps changing.`}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftleaderchurn'
    - alert: RaftCertificateExpiring
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="certificate_expiring"})) > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: certificate_expiring
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `''s certificate is due for renewal.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftcertificateexpiring'
  - name: raft.nodes
    interval: 5s
    rules:
    - alert: RaftNodeIsolated
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_isolated"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: node_isolated
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can''t reach a majority of the voters.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftnodeisolated'
    - alert: RaftNotInConfiguration
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_removed"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: node_removed
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but is not a member of the cluster.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftnotinconfiguration'
    - alert: RaftAddressChanged
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="address_changed"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: address_changed
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running at a new address.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftaddresschanged'
    - alert: RaftLogGrowing
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="log_growing"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: log_growing
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not taking snapshots.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftloggrowing'
    - alert: RaftDiskFull
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: disk_full
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `''s disk is full.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftdiskfull'
    - alert: RaftDiskFullSoon
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full_soon"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: disk_full_soon
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running out of disk space.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftdiskfullsoon'
    - alert: RaftSealFailing
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="seal_failing"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: seal_failing
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can''t use its auto-unseal backend.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftsealfailing'
    - alert: RaftSourceDown
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="source_down"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: source_down
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` gets no data from a source.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftsourcedown'
    - alert: RaftTokenRefused
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_refused"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: token_refused
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print (or $labels.raft_member `a node`) ` rejects its sidecar''s token.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#rafttokenrefused'
    - alert: RaftTokenExpiring
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_expiring"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: token_expiring
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` needs a new token.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#rafttokenexpiring'
    - alert: RaftStateUnknown
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="state_unknown"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: state_unknown
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` can''t see all members.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftstateunknown'
    - alert: RaftClockDiffers
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="clock_differs"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: clock_differs
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The clock on ` $labels.raft_member ` is out of sync.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftclockdiffers'
    - alert: RaftObservationsDropped
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="observations_dropped"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: observations_dropped
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The observer on ` $labels.raft_member ` is dropping observations.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftobservationsdropped'
    - alert: RaftExporterReloadFailed
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="reload_failed"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: reload_failed
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` failed to reload its configuration.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftexporterreloadfailed'
    - alert: RaftExporterStoreFailing
      expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="store_failing"})) > 0
      keep_firing_for: 45s
      labels:
        raft_check: ''
        raft_peer: ''
        raft_member: ''
        raft_override: ''
        raft_title: ''
        raft_text: ''
        raft_step: ''
        raft_more: ''
        raft_url: ''
        external_cluster: '{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}'
        peer: '{{or $labels.raft_peer ``}}'
        name: '{{or $labels.raft_member ``}}'
        severity: warning
        check: store_failing
      annotations:
        dashboard_url: '{{with $labels.raft_url}}{{.}}/{{end}}'
        description: '{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}'
        summary: '{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` can''t use its database.`)}}'
        runbook_url: '{{$labels.raft_url}}/page/runbook.html#raftexporterstorefailing'
