# The alerts of raft-exporter. They need no other rules, and also work at 60s.
# `cluster` and `namespace` identify a cluster. Requires Prometheus 2.42.
# See docs/development/rules.md.
groups:
- name: raft.targets
  interval: 1m
  rules:
  # A sidecar with other labels has only moved.
  - alert: RaftNoReporters
    expr: group by (cluster, namespace) (last_over_time(raft_cluster_witness[1d]) > 0 unless on (instance, raft_url) raft_cluster_witness)
      unless on (cluster, namespace) raft_cluster_witness > 0
    for: 1m
    keep_firing_for: 45s
    labels:
      severity: critical
      # An empty value removes a label, so a new text is not a new alert.
      <<: &cluster {raft_check: "", raft_peer: "", raft_member: "", raft_override: "", raft_title: "", raft_text: "", raft_step: "", raft_more: "", raft_url: "",
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"}
    annotations:
      dashboard_url: &page "{{with $labels.raft_url}}{{.}}/{{end}}"
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus can't scrape any sidecar."
      description: "The cluster's state is unknown. Check that its hosts or pods are up, and that Prometheus can reach them. If it was removed or renamed on purpose, silence its alerts for 25 hours."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoreporters{{end}}"

  # A target is down, and a member without an override has no sidecar.
  - alert: RaftExporterDown
    expr: group by (cluster, namespace, job, instance, raft_peer) (last_over_time(raft_cluster_witness[1d]) and on(instance) up == 0)
      * on(cluster, namespace, raft_peer) group_left(raft_member, raft_url) topk by (cluster, namespace, raft_peer) (1, raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness)
      or on(instance) group by (cluster, namespace, job, instance) (up == 0) and on (cluster, namespace, job)
      (raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5)
    for: 1m
    keep_firing_for: 15s
    labels: {<<: *cluster, severity: warning, peer: "{{or $labels.raft_peer ``}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus can't scrape the sidecar on {{or $labels.raft_member $labels.instance}}."
      description: "Check that it is running at {{$labels.instance}}."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterdown{{end}}"

  # With a shared label, one cluster hides the other.
  - alert: RaftQuorumUnknown
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_url) (raft_cluster_witness)) >= 3
      and on (cluster, namespace) (max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5
      and on (cluster, namespace, job) (raft_cluster_alert{raft_check=~"quorum_lost|node_isolated"} > 1 or count by (cluster, namespace, job) (up == 0) > 1))
      unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} > 4
    for: 5s
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: One of the clusters that share this label may have lost its quorum."
      description: "Run raft-exporter health on a host of each cluster. Later, give each cluster its own label."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftquorumunknown"

  - alert: RaftStaleLeader
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_leader_term > 0))
      < on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_leader_term)
      unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
    for: 1m
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} is still leader of an older term."
      description: "It may serve stale data. Restart it if raft-exporter safe-to-restart allows it."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftstaleleader"

- name: raft.prometheus
  interval: 30s
  rules:
  - alert: RaftReportersDisagree
    expr: topk by (cluster, namespace, raft_check, raft_peer) (1, max by (cluster, namespace, raft_check, raft_peer, raft_url)
      (raft_cluster_alert{raft_check!~"quorum_.+|leader_unstable|peer_flapping"} > 0))
      < on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    for: 4m
    labels: {<<: *cluster, severity: info, check: "{{$labels.raft_check}}", peer: "{{or $labels.raft_peer ``}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Only some sidecars report the problem {{$labels.raft_check}}."
      description: "Compare raft-exporter status --details on two hosts."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftreportersdisagree"

  - alert: RaftOverrideActive
    expr: topk by (cluster, namespace, raft_peer, raft_override) (1, group by (cluster, namespace, raft_peer, raft_override, raft_member, raft_url)
      (raft_cluster_peer{raft_override!=""}))
    labels: {<<: *cluster, severity: info, peer: "{{$labels.raft_peer}}", state: "{{$labels.raft_override}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has an override."
      description: "The override {{$labels.raft_override}} mutes its alerts."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftoverrideactive"

  # A shared label shows after a minute.
  - alert: RaftSplitBrain
    expr: (count_values by (cluster, namespace) ("term", max by (cluster, namespace, raft_peer) (raft_cluster_leader_term > 0)) > 1)
      * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_leader_term) ^ 0
      unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      and on (cluster, namespace) raft_cluster_leader_term offset 1m
      unless on (cluster, namespace) raft_cluster_alert{raft_check="two_clusters"} > 0
    for: 10s
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Two nodes are leader in the same term."
      description: "Check whether two clusters share this label. If not, stop all writes."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftsplitbrain"

- name: raft.setup
  interval: 2m
  rules:
  - alert: RaftReporterMissing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_peer))
      unless on (cluster, namespace, raft_peer) last_over_time(raft_cluster_witness[1h])
    for: 10m
    labels: {<<: *cluster, severity: info, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has no sidecar in Prometheus."
      description: "Add its sidecar to the scrape targets."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftreportermissing"

  - alert: RaftExporterOutdated
    expr: group by (cluster, namespace, job, instance) (
      raft_exporter_build_info unless on (cluster, namespace, job, instance) raft_cluster_witness
      or raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
    for: 4m
    labels: {<<: *cluster, severity: warning}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: The sidecar {{$labels.instance}} is outdated. Its alerts come late, or not at all."
      description: "Upgrade it. Until then, also load raft.rules.yml."
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporteroutdated{{end}}"

  # The shares of one cluster add up to 1.
  - alert: RaftTooManyReporters
    expr: group by (cluster, namespace) (sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
      or max_over_time(sum by (cluster, namespace, job) (raft_cluster_share)[1h:5m]) > 1.5 and on (cluster, namespace, job) up == 0)
      * on (cluster, namespace) group_left (raft_url) topk by (cluster, namespace) (1, raft_cluster_witness) ^ 0
    for: 5m
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: There are more sidecars than members. Alerts are unreliable."
      description: "If several clusters share this label, give each its own. Stop the sidecars of replaced hosts."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttoomanyreporters"

  # A restart of a sidecar must not reset the 24 hours.
  - alert: RaftOverrideTooOld
    expr: topk by (cluster, namespace, raft_peer) (1, group by (cluster, namespace, raft_peer, raft_member, raft_url)
      (last_over_time(raft_cluster_peer{raft_override!=""}[5m])))
    for: 24h
    labels: {<<: *cluster, severity: warning, peer: "{{$labels.raft_peer}}"}
    annotations:
      dashboard_url: *page
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has had an override for more than a day."
      description: "It mutes its alerts. Clear it if the work is done."
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftoverridetooold"

# The sidecars' verdict has its own timeouts; add `for` to wait longer.
# A problem counts if it outweighs each veto. topk picks the best text.
# After `or`, an alert stays for an hour while no sidecar can tell.
# Generated by `make rules`.
- name: raft.pager
  interval: 5s
  rules:
  - alert: RaftQuorumLost
    expr: (topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_lost"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_lost"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3)
      unless on (cluster, namespace) (raft_cluster_witness >= 3 unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} > 3)
    keep_firing_for: 60s
    labels: {<<: *cluster, severity: critical, check: quorum_lost}
    annotations:
      <<: &texts
        dashboard_url: *page
        description: >-
          {{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health
          on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The quorum is lost. No writes are possible.`}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumlost{{end}}"

  - alert: RaftTwoClusters
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="two_clusters"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="two_clusters"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: &critical {<<: &member {<<: *cluster, peer: "{{or $labels.raft_peer ``}}", name: "{{or $labels.raft_member ``}}"}, severity: critical}, check: two_clusters}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is in a separate cluster, and the data diverges.`)}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttwoclusters{{end}}"

  - alert: RaftNoLeader
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="no_leader"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="no_leader"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical, check: no_leader}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The cluster has no leader. No writes are possible.`}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoleader{{end}}"

  - alert: RaftLeaderStalled
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_stalled"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *critical, check: leader_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is stalled. No writes are possible.`)}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderstalled{{end}}"

  - alert: RaftLeaderUnresponsive
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unresponsive"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="leader_unresponsive"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *critical, check: leader_unresponsive}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is not serving requests. Writes may be blocked.`)}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderunresponsive{{end}}"

  - alert: RaftApplyStalled
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="apply_stalled"})) > 0
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="apply_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *critical, check: apply_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The leader ` $labels.raft_member ` is not applying entries. Writes hang.`)}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftapplystalled{{end}}"

  - alert: RaftLeaderDeposed
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_deposed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *critical, check: leader_deposed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` wrongly claims to be active. Writes to it fail.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftleaderdeposed"

  - alert: RaftQuorumAtRisk
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="quorum_at_risk"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="quorum_at_risk"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical, check: quorum_at_risk}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `One more failure stops writes.`}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumatrisk{{end}}"

  - alert: RaftWritesUnknown
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="writes_unknown"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_witness)
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: critical, check: writes_unknown}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `No sidecar can see a leader. Writes may be blocked.`}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftwritesunknown"

  - alert: RaftTestAlert
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="test_alert"})) > 0
    keep_firing_for: 45s
    labels: {<<: *critical, check: test_alert}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `This is a test. Nothing is wrong.`}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttestalert"

- name: raft.health
  interval: 5s
  rules:
  - alert: RaftPeerOffline
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_offline"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
      or on (cluster, namespace, raft_peer) last_over_time(max by (cluster, namespace, raft_peer, raft_member) (max_over_time(raft_cluster_alert{raft_check="peer_offline"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: &warning {<<: *member, severity: warning}, check: peer_offline}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is offline.`)}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpeeroffline{{end}}"

  - alert: RaftNodeStalled
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_stalled"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *warning, check: peer_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but its Raft is stalled.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnodestalled"

  - alert: RaftReplicationStalled
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="replication_stalled"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *warning, check: replication_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not receiving log entries.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftreplicationstalled"

  - alert: RaftCommitStalled
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_stalled"})) > 0
      or on (cluster, namespace) last_over_time(max by (cluster, namespace) (max_over_time(raft_cluster_alert{raft_check="commit_stalled"}[15s]))[1h:15s]) > 1
      unless on (cluster, namespace) raft_cluster_veto >= 3
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: commit_stalled}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The leader can't commit entries. No writes are possible.`}}"
      runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcommitstalled{{end}}"

  - alert: RaftCommitSlow
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="commit_slow"})) > 0
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: commit_slow}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `Commits are much slower than usual.`}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftcommitslow"

  - alert: RaftVotersMissing
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="voters_missing"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: voters_missing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The cluster has fewer voters than expected.`}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftvotersmissing"

  - alert: RaftPeerFlapping
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_flapping"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *warning, check: peer_flapping}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps going offline.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftpeerflapping"

  - alert: RaftPartialPartition
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="peer_unreachable"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: peer_unreachable}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but not all nodes can reach it.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftpartialpartition"

  - alert: RaftFollowerLagging
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="follower_lagging"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: follower_lagging}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is lagging behind the leader.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftfollowerlagging"

  - alert: RaftTermRunaway
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="term_too_high"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *warning, check: term_too_high}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps starting elections that it can't win.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttermrunaway"

  - alert: RaftLeaderChurn
    expr: topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="leader_unstable"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *cluster, severity: warning, check: leader_unstable}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The leader keeps changing.`}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftleaderchurn"

  - alert: RaftCertificateExpiring
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="certificate_expiring"}))
      > on (cluster, namespace) group_left max by (cluster, namespace) (raft_cluster_veto)
    keep_firing_for: 45s
    labels: {<<: *warning, check: certificate_expiring}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `'s certificate is due for renewal.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftcertificateexpiring"

- name: raft.nodes
  interval: 5s
  rules:
  - alert: RaftNodeIsolated
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_isolated"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: node_isolated}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can't reach a majority of the voters.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnodeisolated"

  - alert: RaftNotInConfiguration
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="node_removed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: node_removed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but is not a member of the cluster.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftnotinconfiguration"

  - alert: RaftAddressChanged
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="address_changed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: address_changed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running at a new address.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftaddresschanged"

  - alert: RaftLogGrowing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="log_growing"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: log_growing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not taking snapshots.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftloggrowing"

  - alert: RaftDiskFull
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: disk_full}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `'s disk is full.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftdiskfull"

  - alert: RaftDiskFullSoon
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="disk_full_soon"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: disk_full_soon}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running out of disk space.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftdiskfullsoon"

  - alert: RaftSealFailing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="seal_failing"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: seal_failing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can't use its auto-unseal backend.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftsealfailing"

  - alert: RaftSourceDown
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="source_down"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: source_down}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` gets no data from a source.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftsourcedown"

  - alert: RaftTokenRefused
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_refused"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: token_refused}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print (or $labels.raft_member `a node`) ` rejects its sidecar's token.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttokenrefused"

  - alert: RaftTokenExpiring
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="token_expiring"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: token_expiring}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` needs a new token.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#rafttokenexpiring"

  - alert: RaftStateUnknown
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="state_unknown"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: state_unknown}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` can't see all members.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftstateunknown"

  - alert: RaftClockDiffers
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="clock_differs"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: clock_differs}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The clock on ` $labels.raft_member ` is out of sync.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftclockdiffers"

  - alert: RaftObservationsDropped
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="observations_dropped"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: observations_dropped}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The observer on ` $labels.raft_member ` is dropping observations.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftobservationsdropped"

  - alert: RaftExporterReloadFailed
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="reload_failed"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: reload_failed}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` failed to reload its configuration.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftexporterreloadfailed"

  - alert: RaftExporterStoreFailing
    expr: topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_url) (raft_cluster_alert{raft_check="store_failing"})) > 0
    keep_firing_for: 45s
    labels: {<<: *warning, check: store_failing}
    annotations:
      <<: *texts
      summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` can't use its database.`)}}"
      runbook_url: "{{$labels.raft_url}}/page/runbook.html#raftexporterstorefailing"

# End of the generated rules.
