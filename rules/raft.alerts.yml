# The alerts of raft-exporter. They need no other rules, and work at intervals up to 60s.
# critical pages, warning opens a ticket. See docs/alerts.md and docs/development/rules.md.
# The labels `cluster` and `namespace` identify a cluster. Requires Prometheus 2.42.
groups:
# What only Prometheus knows.
- name: raft.targets
  interval: 30s
  rules:
  # A sidecar that answers under other labels has only moved.
  - alert: RaftNoReporters
    expr: >
      group by (cluster, namespace) (last_over_time(raft_cluster_witness[1d]) > 0 unless on (instance, raft_url) raft_cluster_witness)
      unless on (cluster, namespace) raft_cluster_witness > 0
    for: 1m
    keep_firing_for: 45s
    labels:
      severity: critical
      # Other alerts reuse these labels. An empty value removes a label, so a new text is not a new alert.
      <<: &cluster
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_check: ""
        raft_peer: ""
        raft_member: ""
        raft_override: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_url: ""
    annotations:
      dashboard_url: &page "{{with $labels.raft_url}}{{.}}/{{end}}"
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: No sidecar of the cluster answers Prometheus."
      description: "The state of the cluster is unknown. Check whether its hosts or pods run, then the network of Prometheus. If the cluster was removed or renamed on purpose, silence its alerts for 25 hours."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoreporters{{end}}"

  # A target is down, and a member without an override has no sidecar. One that never answered has no `peer`.
  - alert: RaftExporterDown
    expr: >
      group by (cluster, namespace, job, instance, raft_peer) (last_over_time(raft_cluster_witness[1d]) and on(instance) up == 0)
      * on(cluster, namespace, raft_peer) group_left(raft_member, raft_url) topk by (cluster, namespace, raft_peer) (1, raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness)
      or on(instance) group by (cluster, namespace, job, instance) (up == 0) and on (cluster, namespace, job)
      (raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:1m]) > 1.5)
    for: 1m
    keep_firing_for: 15s
    labels: {<<: *cluster, severity: warning, peer: "{{or $labels.raft_peer ``}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar of {{or $labels.raft_member `a member`}} does not answer Prometheus."
      description: "Check whether the sidecar {{$labels.instance}} runs."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterdown{{end}}"

  - alert: RaftReporterMissing
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_peer))
      unless on (cluster, namespace, raft_peer) last_over_time(raft_cluster_witness[1h])
    for: 10m
    labels: {<<: *cluster, severity: info, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus scrapes no sidecar of {{or $labels.raft_member $labels.raft_peer}}."
      description: "Add the sidecar to the targets."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftreportermissing{{end}}"

  - alert: RaftExporterOutdated
    expr: >
      group by (cluster, namespace, job, instance) (
      raft_exporter_build_info unless on (cluster, namespace, job, instance) raft_cluster_witness
      or raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
    for: 4m
    labels: {<<: *cluster, severity: warning}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar {{$labels.instance}} is old. Its problems raise alerts late, or not at all."
      description: "Upgrade the sidecar. Until then, load raft.rules.yml too, or the rules of its version."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporteroutdated{{end}}"

- name: raft.prometheus
  interval: 15s
  rules:
  # The shares of the sidecars of one cluster add up to 1.
  - alert: RaftTooManyReporters
    expr: >
      group by (cluster, namespace) (sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:1m]) > 1.5 and on (cluster, namespace, job) up == 0)
      * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_witness) ^ 0
    for: 5m
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: More sidecars answer than the cluster has members. Its alerts are not reliable."
      description: "If several Raft clusters have the same label, give the targets of each its own. If a host was replaced, stop its old sidecar."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttoomanyreporters{{end}}"

  # One cluster hides that the sidecars of the other are alone or silent.
  - alert: RaftQuorumUnknown
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_url) (raft_cluster_witness)) >= 3
      and on (cluster, namespace) (max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:1m]) > 1.5
      and on (cluster, namespace, job) (raft_cluster_alert{raft_check=~"quorum_lost|node_isolated"} > 1 or count by (cluster, namespace, job) (up == 0) > 1))
      unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} > 4
    for: 5s
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: A cluster may have lost its quorum. The rules can't tell, because several Raft clusters have the same label."
      description: "Run raft-exporter health on a host of each cluster. Later, give the targets of each cluster their own label."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumunknown{{end}}"

  - alert: RaftReportersDisagree
    expr: >
      topk by (cluster, namespace, raft_check, raft_peer) (1, max by (cluster, namespace, raft_check, raft_peer, raft_url)
      (raft_cluster_alert{raft_check!~"quorum_.+|leader_unstable|peer_flapping"} > 0))
      < on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    for: 4m
    labels: {<<: *cluster, severity: info, check: "{{$labels.raft_check}}", peer: "{{or $labels.raft_peer ``}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Only some sidecars report the problem {{$labels.raft_check}}."
      description: "Compare raft-exporter status --details on two hosts."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftreportersdisagree{{end}}"

  - alert: RaftOverrideActive
    expr: >
      topk by (cluster, namespace, raft_peer, raft_override) (1, group by (cluster, namespace, raft_peer, raft_override, raft_member, raft_url)
      (raft_cluster_peer{raft_override!=""}))
    labels: {<<: *cluster, severity: info, peer: "{{$labels.raft_peer}}", state: "{{$labels.raft_override}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} has an override."
      description: "The override {{$labels.raft_override}} mutes its alerts."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftoverrideactive{{end}}"

  # last_over_time: a restart of a sidecar must not restart the 24 hours.
  - alert: RaftOverrideTooOld
    expr: >
      topk by (cluster, namespace, raft_peer) (1, group by (cluster, namespace, raft_peer, raft_member, raft_url)
      (last_over_time(raft_cluster_peer{raft_override!=""}[5m])))
    for: 24h
    labels: {<<: *cluster, severity: warning, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} has had an override for more than a day."
      description: "It mutes the alerts of this member. Clear it, if the work is done."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftoverridetooold{{end}}"

  # Two clusters with one label have two leaders. That is known after a minute.
  - alert: RaftSplitBrain
    expr: >
      (count_values by (cluster, namespace) ("term", max by (cluster, namespace, raft_peer) (raft_cluster_leader_term > 0)) > 1)
      * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_witness) ^ 0
      unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      and on (cluster, namespace) raft_cluster_share offset 1m
      unless on (cluster, namespace) raft_cluster_alert{raft_check="two_clusters"} > 0
    for: 10s
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Two nodes lead in the same term."
      description: "Check whether two clusters have the same label. Otherwise, stop all writes."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftsplitbrain{{end}}"

  - alert: RaftStaleLeader
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_leader_term > 0))
      < on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_leader_term)
      unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      and on (cluster, namespace) raft_cluster_share offset 1m
    for: 1m
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} still leads in an older term."
      description: "It may serve old data. Restart {{or $labels.raft_member $labels.raft_peer}}."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftstaleleader{{end}}"

# The verdict of the sidecars. It has its own timeouts; add `for` to wait longer.
# A problem counts if it weighs more than the best witness of its cluster, and topk picks the best text.
# After `or`, an alert stays for an hour while no sidecar can tell.
# Generated by `make rules`.
- name: raft.pager
  interval: 4s
  rules:
  - alert: RaftQuorumLost
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_lost"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_lost"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 60s
    labels: {<<: *cluster, severity: critical, check: quorum_lost}
    annotations:
      <<: &texts
        dashboard_url: *page
        description: >-
          {{or $labels.raft_text `No sidecar gives details.`}}
          {{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}
          {{with $labels.raft_more}}{{.}} {{end}}Cluster: {{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}.
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The cluster has lost its quorum. No writes are possible."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumlost{{end}}"

  - alert: RaftTwoClusters
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="two_clusters"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="two_clusters"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: &member {<<: *cluster, peer: "{{or $labels.raft_peer ``}}", name: "{{or $labels.raft_member ``}}"}, severity: critical, check: two_clusters}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: There are two clusters, and their data diverges: {{$labels.raft_member}} is not in the same one as the other servers."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttwoclusters{{end}}"

  - alert: RaftNoLeader
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="no_leader"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="no_leader"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical, check: no_leader}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The cluster has no leader. Without a leader, no writes are possible."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoleader{{end}}"

  - alert: RaftLeaderStalled
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_stalled"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *member, severity: critical, check: leader_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The leader {{$labels.raft_member}} is stalled. No writes are possible."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderstalled{{end}}"

  - alert: RaftLeaderUnresponsive
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unresponsive"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_unresponsive"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *member, severity: critical, check: leader_unresponsive}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The leader {{$labels.raft_member}} answers no requests, although its Raft works. Writes may be blocked."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderunresponsive{{end}}"

  - alert: RaftApplyStalled
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="apply_stalled"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="apply_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *member, severity: critical, check: apply_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The leader {{$labels.raft_member}} commits entries, but does not apply them. Writes get no answer."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftapplystalled{{end}}"

  - alert: RaftLeaderDeposed
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_deposed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: critical, check: leader_deposed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member `a node without id`}} is not the leader, but still tells clients that it is active. Their writes fail."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftleaderdeposed"

  - alert: RaftQuorumAtRisk
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_at_risk"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_at_risk"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical, check: quorum_at_risk}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The next failure loses the quorum."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumatrisk{{end}}"

  - alert: RaftTestAlert
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="test_alert"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: critical, check: test_alert}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: This is a test. Nothing is wrong."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttestalert"

- name: raft.health
  interval: 4s
  rules:
  - alert: RaftPeerOffline
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_offline"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="peer_offline"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: peer_offline}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} is offline."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpeeroffline{{end}}"

  - alert: RaftNodeStalled
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_stalled"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: peer_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} runs, but its Raft main loop does not answer."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnodestalled"

  - alert: RaftReplicationStalled
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="replication_stalled"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: replication_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} answers, but receives no log entries."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftreplicationstalled"

  - alert: RaftCommitStalled
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_stalled"})) > 0
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="commit_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_witness >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: commit_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The leader appends entries but commits none. No writes are possible."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcommitstalled{{end}}"

  - alert: RaftCommitSlow
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_slow"})) > 0
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: commit_slow}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Commits take much longer than usual."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftcommitslow"

  - alert: RaftVotersMissing
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="voters_missing"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: voters_missing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The cluster has fewer voters than expected."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftvotersmissing"

  - alert: RaftPeerFlapping
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_flapping"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: peer_flapping}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} goes offline again and again."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftpeerflapping"

  - alert: RaftPartialPartition
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_unreachable"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: peer_unreachable}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} is unreachable from another node, but not from all."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftpartialpartition"

  - alert: RaftFollowerLagging
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="follower_lagging"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: follower_lagging}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} lags behind the leader and does not catch up."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftfollowerlagging"

  - alert: RaftTermRunaway
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="term_too_high"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: term_too_high}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The term of {{$labels.raft_member}} is higher than the leader's."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttermrunaway"

  - alert: RaftLeaderChurn
    expr: >
      topk by (cluster, namespace) (1, max by (cluster, namespace, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unstable"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: leader_unstable}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The leader changes again and again."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftleaderchurn"

  - alert: RaftCertificateExpiring
    expr: >
      topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="certificate_expiring"}))
      > on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: certificate_expiring}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The certificate of {{$labels.raft_member}} expires soon, or has expired."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftcertificateexpiring"

- name: raft.nodes
  interval: 4s
  rules:
  - alert: RaftNodeIsolated
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_isolated"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: node_isolated}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member `a node without id`}} does not reach a majority of the voters."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnodeisolated"

  - alert: RaftNotInConfiguration
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_removed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: node_removed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member `a node without id`}} runs, but it is not a member of the cluster."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnotinconfiguration"

  - alert: RaftAddressChanged
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="address_changed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: address_changed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member `a node without id`}} has another address than in the Raft configuration."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftaddresschanged"

  - alert: RaftLogGrowing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="log_growing"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: log_growing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member `a node without id`}} takes no snapshots, and its log grows."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftloggrowing"

  - alert: RaftDiskFull
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: disk_full}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The disk of {{or $labels.raft_member `a node without id`}} is full."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftdiskfull"

  - alert: RaftDiskFullSoon
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full_soon"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: disk_full_soon}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The disk of {{or $labels.raft_member `a node without id`}} will soon be full."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftdiskfullsoon"

  - alert: RaftSourceDown
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="source_down"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: source_down}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar of {{or $labels.raft_member `a node without id`}} is not connected to one of its sources."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftsourcedown"

  - alert: RaftTokenRefused
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_refused"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: token_refused}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The API of {{or $labels.raft_member `a node without id`}} refuses the token of its sidecar."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttokenrefused"

  - alert: RaftTokenExpiring
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_expiring"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: token_expiring}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The token of the sidecar of {{or $labels.raft_member `a node without id`}} ends soon, and can't be renewed."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttokenexpiring"

  - alert: RaftStateUnknown
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="state_unknown"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: state_unknown}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar of {{or $labels.raft_member `a node without id`}} can't tell the state of all members."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftstateunknown"

  - alert: RaftClockDiffers
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="clock_differs"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: clock_differs}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The clock of {{or $labels.raft_member `a node without id`}} differs from those of the other hosts."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftclockdiffers"

  - alert: RaftObservationsDropped
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="observations_dropped"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: observations_dropped}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The observer of {{or $labels.raft_member `a node without id`}} drops observations."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftobservationsdropped"

  - alert: RaftExporterReloadFailed
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="reload_failed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: reload_failed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar of {{or $labels.raft_member `a node without id`}} could not load its new configuration."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftexporterreloadfailed"

  - alert: RaftExporterStoreFailing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="store_failing"})) > 0
    keep_firing_for: 45s
    labels: {<<: *member, severity: warning, check: store_failing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar of {{or $labels.raft_member `a node without id`}} can't read or write its database."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftexporterstorefailing"

# End of the generated rules.
