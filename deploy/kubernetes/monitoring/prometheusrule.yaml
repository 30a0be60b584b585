# Written by raft-exporter 0.12.0 with this command:
#   raft-exporter rules --format kubernetes
#
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: raft-exporter
spec:
  # The alerts of raft-exporter. They work at any interval up to 60s. Requires Prometheus 2.42.
  #
  # A sidecar runs beside each Raft node. It finds the problems, waits until they have lasted long enough, and
  # exports them as raft_cluster_alert. The runbook lists those waits. The target labels `cluster` and
  # `namespace` identify a cluster, so `up` has them too. A member is "away" while its server does not run or answer.
  #
  # Most alerts have the same form, and differ only in raft_check:
  #
  #   topk by (...) (1, max by (...) (            One alert, with the best text of all sidecars.
  #     raft_cluster_alert{raft_check="..."} >= 2   A sidecar reports the problem.
  #     or raft:alert{raft_check="..."} >= 2        Or that was its last report, and it has gone silent.
  #   ))
  #
  # Such an alert ends when the sidecars export 0, usually a minute after the repair. The recording rule
  # raft:alert decides when the report of a silent sidecar expires.
  # Three labels of the sidecar tell the rules about a problem:
  #
  #   raft_subject    `node` if only that node's sidecar can see the problem. Otherwise `cluster` or `member`.
  #   raft_repair     The raft_cluster_repair that ends a silent sidecar's report: `writes` work again, or the
  #                   cluster also has its failure `tolerance` back.
  #   raft_worsened   `true` if the problem has become graver after its page. That makes a new alert.
  #
  # Texts and links arrive in labels. An empty value in `labels` removes them, so a new text is not a new alert.
  #
  # The numbers:
  #
  #   raft_cluster_alert     >= 2   The sidecar is sure. The fraction only ranks the texts.
  #                          > 1    It is alone, and suspects the problem. It may only be cut off.
  #                          > 0    It still has a text, at least for the end of the problem. 0 means solved.
  #   raft_cluster_witness   >= 3   The sidecar can judge the cluster.
  #                          2      It hears the others, but has no proof that writes work.
  #                          1      It is alone.
  #                          0      Its node is not a member.
  #   raft_cluster_peer      > 0    A member that is neither muted nor away.
  #   raft_cluster_away      > 0    A sidecar that can judge the cluster finds the member's server away.
  #   raft_cluster_share     1.01   The shares of one cluster's sidecars total 1. This allows for rounding.
  #                          1.5    Above this total, several clusters surely share their labels.
  #   raft:data_missing      3      The sidecars know other data than Prometheus remembers.
  #                          2      All servers are empty.
  #                          1      No sidecar can tell, as while new pods are sealed.
  #
  # The times:
  #
  #   75 s    A sample is too old: the slowest scrape and 15 s. The last sample of a dead host can linger for 5m.
  #   90 s    The same for a sample that overrules a suspicion, so that the suspicion expires first.
  #   180 s   A sidecar that has restarted needs this long to find a problem again.
  #   210 s   If all sidecars are silent, RaftNoReporters fires within this time.
  #   15m     A rule that reads its own result bridges a restart of Prometheus.
  #   50m     Prometheus forgets the data of a cluster that is gone. An announced loss counts for longer: 1h.
  #   1h      Prometheus forgets a sidecar whose target is gone.
  #
  # See docs/development/rules.md.
  groups:
  - name: raft.silence
    interval: 15s
    rules:
    # The time of the last sample of each sidecar that has gone silent without a failed scrape, as with a dead agent.
    - record: raft:sidecar_silent
      expr: |
        max by (cluster, namespace, job, instance, raft_peer) (timestamp(raft_cluster_witness)) <= time() - 75
        # If no target has a new sample, Prometheus itself may have been down.
        and on (cluster, namespace) last_over_time(up[75s])

  - name: raft.targets
    interval: 1m
    rules:
    - alert: RaftNoReporters
      expr: |
        group by (cluster, namespace) (
          # The cluster had a member's sidecar in the last hour.
          last_over_time(raft_cluster_witness[1h]) > 0
          or
          # After that, the alert stays while a target is down.
          (
            last_over_time(ALERTS{alertname="RaftNoReporters", alertstate="firing"}[15m])
            and on (cluster, namespace) up == 0
          )
        )
        # One of its sidecars answers, possibly under a new cluster name.
        unless on (cluster, namespace) (
          last_over_time(raft_cluster_witness[1h])
          and on (instance, raft_peer, raft_url)
          (raft_cluster_witness > 0 and time() - timestamp(raft_cluster_witness) < 75)
        )
        or
        (
          # The alert stays for the first 75 s of a new sidecar, which needs a minute to find the problems again.
          group by (cluster, namespace) (ALERTS{alertname="RaftNoReporters", alertstate="firing"})
          and on (cluster, namespace) (raft_cluster_witness unless raft_cluster_witness offset 75s)
        )
      for: 1m
      labels:
        severity: critical
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Not monitored. Prometheus can't scrape any sidecar."
        description: "The cluster's state is unknown. Check that its hosts or pods are up, and that Prometheus can reach them. With TLS, run sudo raft-exporter doctor there: the certificates may have expired. If it was removed on purpose, remove its targets, and silence its alerts for two hours."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoreporters{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftQuorumUnknown
      expr: |
        # A sidecar can judge its cluster. It would overrule the last sidecar of another cluster.
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_url) (raft_cluster_witness >= 3))
        and on (cluster, namespace) (
          # Several clusters had this label in the last hour.
          max_over_time(raft:shared_label[1h])
          and on (cluster, namespace, job) (
            # A sidecar suspects a lost quorum, or more than one target is down.
            raft_cluster_alert{raft_check=~"quorum_lost|node_isolated"} > 1
            or
            count by (cluster, namespace, job) (up == 0) > 1
          )
        )
        # If the loss is proven, RaftQuorumLost fires.
        unless on (cluster, namespace) raft_cluster_alert{raft_check="quorum_lost"} >= 2
        unless on (cluster, namespace) ALERTS{alertname="RaftQuorumLost", alertstate="firing"}
      for: 5s
      keep_firing_for: 30s
      labels:
        severity: critical
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: One of the clusters that share this label may have lost its quorum."
        description: "Run raft-exporter health on a host of each cluster. Later, give each cluster its own label."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumunknown{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftStaleLeader
      expr: |
        topk by (cluster, namespace, raft_peer) (1,
          max by (cluster, namespace, raft_peer, raft_member, raft_url) (
            # 0 means that the node has stopped leading. With 60 s, a dead leader's last sample does not outlast `for`.
            raft_cluster_leader_term > 0 and time() - timestamp(raft_cluster_leader_term) < 60
          )
        )
        < on (cluster, namespace) group_left ()
        max by (cluster, namespace) (raft_cluster_leader_term)
        # With more sidecars than members, these can be two clusters.
        unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
        # These pages have the better first step.
        unless on (cluster, namespace) ALERTS{alertname=~"RaftQuorumLost|RaftTwoClusters", alertstate="firing"}
      for: 1m
      keep_firing_for: 30s
      labels:
        severity: warning
        peer: "{{$labels.raft_peer}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_member $labels.raft_peer}} is still leader of an older term."
        description: "It may serve stale data. Restart it if raft-exporter safe-to-restart allows it."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftstaleleader{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftExporterInternalError
      expr: |
        # The sidecar exports this counter even if its health checks fail.
        topk by (cluster, namespace) (1,
          group by (cluster, namespace, instance, raft_url) (increase(raft_exporter_internal_errors_total[10m]) > 0)
        )
      labels:
        severity: warning
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        instance: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: A sidecar has an internal error. Alerts may be missing or outdated."
        description: "Read the log of the sidecar at {{$labels.instance}}, and check the cluster by hand."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterinternalerror{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  - name: raft.prometheus
    interval: 30s
    rules:
    # The sidecars whose target is listed, and down.
    - record: raft:sidecar_unseen
      expr: |
        # The sidecar's member is known from its last samples, and after that from this rule.
        group by (cluster, namespace, job, instance, raft_peer) (
          (last_over_time(raft_cluster_witness[15m]) or last_over_time(raft:sidecar_unseen[15m]))
          and on (cluster, namespace, job, instance) up == 0
        )
        # The member has another sidecar, as after its host was replaced. After a restart of Prometheus, old samples linger.
        unless on (cluster, namespace, raft_peer) (raft_cluster_witness unless on (cluster, namespace, job, instance) up == 0)

    # The members that need a sidecar, and have none that answers.
    - record: raft:member_unseen
      expr: |
        group by (cluster, namespace, job, raft_peer, raft_member, raft_url) (
          raft_cluster_peer > 0 unless on (cluster, namespace, raft_peer) raft_cluster_witness
        )

    # The clusters about which Prometheus can't know whether a problem has ended.
    - record: raft:cluster_unseen
      expr: |
        # A sidecar is down or alone, and no other one can judge the cluster.
        group by (cluster, namespace) (raft:sidecar_unseen or raft_cluster_witness == 1)
        unless on (cluster, namespace) (raft_cluster_witness >= 3 unless on (cluster, namespace, job, instance) raft:sidecar_unseen)
        or
        # If all sidecars were down, they may have restarted, and need two minutes to find the problems again.
        group by (cluster, namespace) (raft:sidecar_unseen offset 2m and on (cluster, namespace) raft_cluster_witness)
        unless on (cluster, namespace) raft_cluster_witness offset 2m

    # The clusters that have lost the data which Prometheus remembers.
    - record: raft:data_missing
      expr: |
        (
          3 * group by (cluster, namespace) (raft_cluster_identity)
          or on (cluster, namespace)
          2 * (
            group by (cluster, namespace) (raft_cluster_empty)
            unless on (cluster, namespace) (raft_cluster_witness unless on (cluster, namespace, job, instance) raft_cluster_empty)
          )
          or on (cluster, namespace)
          group by (cluster, namespace) (last_over_time(raft:known_data[50m]))
        )
        # Prometheus knows the data of this cluster, and no sidecar has any of its ids.
        and on (cluster, namespace) last_over_time(raft:known_data[50m])
        unless on (cluster, namespace) (raft_cluster_identity and on (cluster, namespace, raft_id) last_over_time(raft:known_data[50m]))
        # A person has accepted the loss, or has announced it to the sidecars that are gone.
        unless on (cluster, namespace) (raft_cluster_acceptance or last_over_time(raft_cluster_acceptance[1h]) > time())

    # The link to one sidecar of each cluster whose data is missing.
    - record: raft:link
      expr: |
        topk by (cluster, namespace) (1,
          group by (cluster, namespace, raft_url) (raft_cluster_witness and on (cluster, namespace) raft:data_missing)
        )

    # The ids of each cluster's data.
    - record: raft:known_data
      expr: |
        # While the data is missing, the old ids stay, as long as the cluster has a sidecar.
        group by (cluster, namespace, raft_id) (
          (raft_cluster_identity unless on (cluster, namespace) raft:data_missing)
          or
          (
            last_over_time(raft:known_data[50m])
            and on (cluster, namespace) raft:data_missing
            and on (cluster, namespace) (raft:link or raft:sidecar_unseen)
          )
        )

    - alert: RaftServersEmpty
      expr: |
        # The servers had data, and are empty.
        topk by (cluster, namespace) (1, group by (cluster, namespace, raft_url) (
          raft:link and on (cluster, namespace) raft:data_missing == 2
          or on (cluster, namespace) raft:data_missing == 2
        ))
      for: 30s
      keep_firing_for: 1m
      labels:
        severity: critical
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: No writes are possible. The servers have started without their data."
        description: "Find the old volumes, delete none of them, and mount them again. In Kubernetes, run kubectl get pv,pvc. Do not initialize the cluster, unless the volumes are gone and you restore a backup. If this was planned, run raft-exporter accept-loss."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftserversempty{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftExporterDown
      expr: |
        (
          # The sidecar of a known member is down.
          group by (cluster, namespace, job, instance, raft_peer) (
            (raft:sidecar_unseen or label_replace(ALERTS{alertname="RaftExporterDown"}, "raft_peer", "$1", "peer", "(.*)"))
            and on (cluster, namespace, job, instance) up == 0
          )
          # That member needs a sidecar. This adds its name, and a link.
          * on (cluster, namespace, raft_peer) group_left (raft_member, raft_url)
          topk by (cluster, namespace, raft_peer) (1, raft:member_unseen)
        )
        or on (cluster, namespace, job, instance) (
          # A target that has never answered is down, and some member has neither a sidecar nor this alert.
          group by (cluster, namespace, job, instance, raft_member) (label_replace(up == 0, "raft_member", "$1", "pod", "(.*)"))
          and on (cluster, namespace, job) (
            raft:member_unseen unless on (cluster, namespace, raft_peer)
            label_replace(ALERTS{alertname="RaftExporterDown"}, "raft_peer", "$1", "peer", "(.*)")
          )
        )
        or on (cluster, namespace, job, instance) (
          # The ticket stays open if the server goes away too, or if no sidecar can judge the cluster.
          # Without a member, `peer` in ALERTS is the raw template, which the pattern replaces with nothing.
          group by (cluster, namespace, job, instance, raft_peer) (
            label_replace(ALERTS{alertname="RaftExporterDown", alertstate="firing"}, "raft_peer", "$1", "peer", "([^{].*)|.*")
          )
          and on (cluster, namespace, job, instance) (
            raft:sidecar_unseen and on (cluster, namespace, raft_peer) raft_cluster_away > 0
            or up == 0 unless on (cluster, namespace) raft_cluster_witness >= 3
          )
        )
      for: 1m
      labels:
        severity: warning
        peer: "{{or $labels.raft_peer ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: Prometheus can't scrape the sidecar on {{or $labels.raft_member $labels.instance}}."
        description: "Check that it is running at {{$labels.instance}}. In Kubernetes, run kubectl describe pod. With TLS, run sudo raft-exporter doctor there: its certificate may have expired."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterdown{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftOverrideActive
      expr: |
        topk by (cluster, namespace, raft_peer, raft_override) (1,
          group by (cluster, namespace, raft_peer, raft_override, raft_member, raft_url) (
            raft_cluster_peer{raft_override!=""}
          )
        )
      labels:
        severity: info
        peer: "{{$labels.raft_peer}}"
        state: "{{$labels.raft_override}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_override: ""
        raft_member: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} is muted."
        description: "A maintenance or an override mutes its alerts."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftoverrideactive{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftSplitBrain
      expr: |
        (
          # More than one node leads in the same term. 0 means that a node has stopped leading.
          count_values by (cluster, namespace) ("term",
            max by (cluster, namespace, raft_peer) (raft_cluster_leader_term > 0)
          ) > 1
        )
        # This adds the link to one sidecar.
        * on (cluster, namespace) group_left (raft_url)
        topk by (cluster, namespace) (1, group by (cluster, namespace, raft_url) (raft_cluster_leader_term))
        # With more sidecars than members, these can be two clusters.
        unless on (cluster, namespace) sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
        # The shares are complete a minute after the first scrape.
        and on (cluster, namespace) raft_cluster_leader_term offset 1m
        # The sidecars have found the cause, and raise RaftTwoClusters or RaftDataLost.
        unless on (cluster, namespace) raft_cluster_alert{raft_check=~"two_clusters|data_lost"} > 0
        or
        (
          # Several servers are each alone in a cluster. Above 1: it should have more voters. This has no `term`.
          count by (cluster, namespace) (group by (cluster, namespace, raft_id) (raft_cluster_alone)) > 1
          and on (cluster, namespace) raft_cluster_alone > 1
        )
        * on (cluster, namespace) group_left (raft_url)
        topk by (cluster, namespace) (1, group by (cluster, namespace, raft_url) (raft_cluster_witness))
        or on (cluster, namespace)
        (
          # The range keeps the page while sidecars restart. It must outlast the alerts that it covers.
          count by (cluster, namespace) (group by (cluster, namespace, raft_id) (last_over_time(raft_cluster_alone[210s]))) > 1
          and on (cluster, namespace) ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
        )
      for: 10s
      keep_firing_for: 30s
      labels:
        severity: critical
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{if $labels.term}}The data may diverge. Two nodes are leader in the same term.{{else}}The data diverges. The servers are in separate clusters.{{end}}"
        description: "{{if $labels.term}}Check whether two clusters share this label. If not, stop all writes.{{else}}Each is the only voter of its cluster. Send all clients to one server. Copy the data directories of the others, and then let them join it with empty ones.{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftsplitbrain{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  - name: raft.setup
    interval: 2m
    rules:
    # The labels that several clusters share.
    - record: raft:shared_label
      expr: |
        sum by (cluster, namespace, job) (raft_cluster_share) > 1.5
        # While a cluster changes its size, the scrapes of one moment can disagree.
        and sum by (cluster, namespace, job) (raft_cluster_share offset 2m) > 1.5

    - alert: RaftReporterMissing
      expr: |
        topk by (cluster, namespace, raft_peer) (1,
          max by (cluster, namespace, raft_peer, raft_member, raft_url) (raft_cluster_peer)
        )
        # A sidecar that answered in the last hour is down, not missing.
        unless on (cluster, namespace, raft_peer) last_over_time(raft_cluster_witness[1h])
      for: 10m
      labels:
        severity: info
        peer: "{{$labels.raft_peer}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has no sidecar in Prometheus."
        description: "Add its sidecar to the scrape targets."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftreportermissing{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTooManyReporters
      expr: |
        (
          # Several servers are each alone in a cluster. The value is their number.
          count by (cluster, namespace) (group by (cluster, namespace, raft_id) (raft_cluster_alone)) > 1
          or
          group by (cluster, namespace) (
            # The cluster has more sidecars than members.
            sum by (cluster, namespace, job) (raft_cluster_share) > 1.01
            or
            # Several clusters had this label in the last hour. A target that is down does not change that.
            (
              max_over_time(raft:shared_label[1h])
              and on (cluster, namespace, job) up == 0
            )
          )
        )
        # This adds the link to one sidecar.
        * on (cluster, namespace) group_left (raft_url)
        topk by (cluster, namespace) (1, group by (cluster, namespace, raft_url) (raft_cluster_witness))
        unless on (cluster, namespace) ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
      for: 5m
      keep_firing_for: 30s
      labels:
        severity: warning
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{if gt $value 1.0}}{{$value}} servers are each alone in a separate cluster.{{else}}There are more sidecars than members. Alerts are unreliable.{{end}}"
        description: "{{if gt $value 1.0}}If they should form one cluster, their data diverges: send all clients to one server. Copy the data directories of the others, and then let them join it with empty ones. Otherwise, give each its own label.{{else}}If several clusters share this label, give each its own. Stop the sidecars of replaced hosts.{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttoomanyreporters{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftOverrideTooOld
      expr: |
        topk by (cluster, namespace, raft_peer) (1,
          group by (cluster, namespace, raft_peer, raft_member, raft_url) (
            # 5 minutes bridge a restart of the sidecar, which would reset `for`.
            last_over_time(raft_cluster_peer{raft_override!=""}[5m])
          )
        )
      for: 24h
      labels:
        severity: warning
        peer: "{{$labels.raft_peer}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{$labels.raft_member}} has been muted for more than 24 hours."
        description: "If the work is done, end the maintenance or clear the override."
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftoverridetooold{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  # One alert for each health check. The sidecars have already waited for the problem to last. For restarts, set cluster.restart_time.
  # Generated by `make generate`.
  - name: raft.pager
    interval: 5s
    rules:
    # Each sidecar's last report of each problem. A lost scrape is no repair, so this keeps the alerts firing.
    - record: raft:alert
      expr: |
        max by (cluster, namespace, job, instance, raft_check, raft_peer, raft_member,
          raft_missing, raft_worsened, raft_subject, raft_repair,
          raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url
        ) (
          # The sidecar exports the problem, or a 0 after its end.
          raft_cluster_alert and time() - timestamp(raft_cluster_alert) < 75

          # The series has vanished, as while the sidecar restarts.
          # A repair that a sidecar has seen ends the report, and it does not return.
          or last_over_time(raft_cluster_alert[210s])
          and on (cluster, namespace, job, instance, raft_check, raft_peer) raft:alert > 0
          unless on (cluster, namespace, raft_repair) raft_cluster_repair

          # A sidecar that becomes alone drops RaftQuorumAtRisk.
          # That report outlasts a repair, which may be an earlier one, from a host that has just died.
          or last_over_time(raft_cluster_alert{raft_check="quorum_at_risk", raft_resolution=""}[75s])

          # After that, the report stays as long as its alert fires and no sidecar can replace it.
          or on (cluster, namespace, job, instance, raft_check, raft_peer) (
            # A problem of the cluster or of a member needs a sidecar that can judge the cluster.
            raft:alert{raft_subject!="node"} and on (cluster, namespace) raft:cluster_unseen
            # A problem of a node needs that node's sidecar, or a text for its end from any sidecar.
            or raft:alert{raft_subject="node", raft_check!="test_alert"}
            and on (cluster, namespace, raft_peer) last_over_time(raft:sidecar_unseen[180s])
            unless on (cluster, namespace, raft_check, raft_peer) raft_cluster_alert{raft_resolution!=""}
          )
          and on (cluster, namespace, raft_check)
          label_replace(ALERTS{alertname=~"Raft.+", alertstate="firing"}, "raft_check", "$1", "check", "(.*)")
        )

    - alert: RaftDataLost
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="data_lost"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="data_lost"}) < 75
          or raft:alert{raft_check="data_lost"} >= 2
          # The sidecars are new, and only Prometheus knows that the cluster had other data.
          or on (cluster, namespace) raft:link and on (cluster, namespace) raft:data_missing == 3
          or on (cluster, namespace) raft:data_missing == 3
          # The page stays while those sidecars restart.
          or on (cluster, namespace) ALERTS{alertname="RaftDataLost", alertstate="firing"} and on (cluster, namespace) raft:data_missing
        ))
      labels:
        severity: critical
        check: data_lost
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `Committed writes are missing.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `The servers do not have the data that they had before. New sidecars do not show that. Keep the clients away, and delete no volume. Mount the old volumes again, or restore a backup. If this was planned, run raft-exporter accept-loss.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftdatalost{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftQuorumLost
      expr: |
        topk by (cluster, namespace, raft_worsened) (1, max by (cluster, namespace, raft_worsened, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          # The loss is proven.
          raft_cluster_alert{raft_check="quorum_lost"} >= 2
          or (
            # A sidecar suspects it.
            raft_cluster_alert{raft_check="quorum_lost"} > 1 and time() - timestamp(raft_cluster_alert{raft_check="quorum_lost"}) < 75
            # The page stays while a sidecar is down, and for an hour after the last sample, even of a 0.
            or label_replace(ALERTS{alertname="RaftQuorumLost", alertstate="firing"}, "raft_worsened", "$1", "worsened", "(true)|.*")
            and on (cluster, namespace) (raft:sidecar_unseen or last_over_time(raft_cluster_alert{raft_check="quorum_lost"}[1h]))
          )
          # A sidecar that can judge the cluster overrules these two, but never a proven report.
          unless on (cluster, namespace) (raft_cluster_witness >= 3 unless on (cluster, namespace, job, instance, raft_peer) raft:sidecar_silent <= time() - 90)
          # A suspicion that has ended raises nothing. It gives a firing alert the text for its end.
          or raft_cluster_alert{raft_check="quorum_lost", raft_resolution!=""} > 0 and on (cluster, namespace) ALERTS{alertname="RaftQuorumLost", alertstate="firing"}
        ))
      keep_firing_for: 15s
      labels:
        severity: critical
        check: quorum_lost
        worsened: "{{or $labels.raft_worsened ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_worsened: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `No writes are possible. The quorum is lost.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumlost{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTwoClusters
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="two_clusters"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="two_clusters"}) < 75
          or raft:alert{raft_check="two_clusters"} >= 2
        ))
      labels:
        severity: critical
        check: two_clusters
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The data diverges. ` $labels.raft_member ` is in a separate cluster.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttwoclusters{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftNoLeader
      expr: |
        topk by (cluster, namespace, raft_worsened) (1, max by (cluster, namespace, raft_worsened, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="no_leader"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="no_leader"}) < 75
          or raft:alert{raft_check="no_leader"} >= 2
          # A sidecar suspects it, and no sidecar that can judge the cluster overrules that.
          or raft_cluster_alert{raft_check="no_leader"} > 1 and time() - timestamp(raft_cluster_alert{raft_check="no_leader"}) < 75
          unless on (cluster, namespace) (raft_cluster_witness >= 3 unless on (cluster, namespace, job, instance, raft_peer) raft:sidecar_silent <= time() - 90)
          # The page stays until a sidecar can judge the cluster.
          or raft:alert{raft_check="no_leader"} > 0 and on (cluster, namespace) ALERTS{alertname="RaftNoLeader", alertstate="firing"} and on (cluster, namespace) raft:cluster_unseen
          # A suspicion that has ended raises nothing. It gives a firing alert the text for its end.
          or raft_cluster_alert{raft_check="no_leader", raft_resolution!=""} > 0 and on (cluster, namespace) ALERTS{alertname="RaftNoLeader", alertstate="firing"}
        ))
      labels:
        severity: critical
        check: no_leader
        worsened: "{{or $labels.raft_worsened ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_worsened: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `No writes are possible. The cluster has no leader.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnoleader{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftLeaderStalled
      expr: |
        topk by (cluster, namespace, raft_peer, raft_worsened) (1, max by (cluster, namespace, raft_peer, raft_member, raft_worsened, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="leader_stalled"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="leader_stalled"}) < 75
          or raft:alert{raft_check="leader_stalled"} >= 2
        ))
      labels:
        severity: critical
        check: leader_stalled
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        worsened: "{{or $labels.raft_worsened ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_worsened: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `No writes are possible. The leader ` $labels.raft_member ` is stalled.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderstalled{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftLeaderUnresponsive
      expr: |
        topk by (cluster, namespace, raft_peer, raft_worsened) (1, max by (cluster, namespace, raft_peer, raft_member, raft_worsened, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="leader_unresponsive"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="leader_unresponsive"}) < 75
          or raft:alert{raft_check="leader_unresponsive"} >= 2
        ))
      labels:
        severity: critical
        check: leader_unresponsive
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        worsened: "{{or $labels.raft_worsened ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_worsened: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `Writes may be blocked. The leader ` $labels.raft_member ` is not serving requests.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderunresponsive{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftApplyStalled
      expr: |
        topk by (cluster, namespace, raft_peer, raft_worsened) (1, max by (cluster, namespace, raft_peer, raft_member, raft_worsened, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="apply_stalled"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="apply_stalled"}) < 75
          or raft:alert{raft_check="apply_stalled"} >= 2
        ))
      labels:
        severity: critical
        check: apply_stalled
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        worsened: "{{or $labels.raft_worsened ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_worsened: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `Writes hang. The leader ` $labels.raft_member ` is not applying entries.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftapplystalled{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftLeaderDeposed
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="leader_deposed"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="leader_deposed"}) < 75
          or raft:alert{raft_check="leader_deposed"} >= 2
        ))
      labels:
        severity: critical
        check: leader_deposed
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `Writes to one server fail. ` $labels.raft_member ` wrongly claims to be active.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderdeposed{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftQuorumAtRisk
      expr: |
        topk by (cluster, namespace, raft_missing) (1, max by (cluster, namespace, raft_missing, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (
            raft_cluster_alert{raft_check="quorum_at_risk"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="quorum_at_risk"}) < 75
            or raft:alert{raft_check="quorum_at_risk"} >= 2
          )
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (last_over_time(raft_cluster_alert{raft_check="two_clusters"}[210s]) >= 2
            or ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
            or raft_cluster_alert{raft_check="data_lost"} >= 2
            or raft:data_missing >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftQuorumAtRisk", alertstate="firing"}
          )
        ))
      labels:
        severity: critical
        check: quorum_at_risk
        missing: "{{or $labels.raft_missing ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_missing: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `One more failure stops writes.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftquorumatrisk{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftWritesUnknown
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (
            # A sidecar sees no leader, and no sidecar knows more.
            (raft_cluster_alert{raft_check="writes_unknown"} and time() - timestamp(raft_cluster_alert{raft_check="writes_unknown"}) < 75)
            > on (cluster, namespace) group_left ()
            max by (cluster, namespace) (raft_cluster_witness unless on (cluster, namespace, job, instance, raft_peer) raft:sidecar_silent <= time() - 90)
            # The page stays while that sidecar is silent, and until a sidecar can judge the cluster.
            or raft:alert{raft_check="writes_unknown"} > 0 and on (cluster, namespace) ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
            unless on (cluster, namespace, job, instance)
            (time() - timestamp(raft_cluster_alert{raft_check="writes_unknown"}) < 75 unless on (cluster, namespace) raft:cluster_unseen)
            # A suspicion that has ended raises nothing. It gives a firing alert the text for its end.
            or raft_cluster_alert{raft_check="writes_unknown", raft_resolution!=""} > 0 and on (cluster, namespace) ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
          )
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (raft_cluster_alert{raft_check="quorum_lost"} > 1
            or ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
            or raft_cluster_alert{raft_check="data_lost"} >= 2
            or raft:data_missing >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
          )
        ))
      labels:
        severity: critical
        check: writes_unknown
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `Writes may be blocked. No sidecar can see a leader.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftwritesunknown{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTestAlert
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="test_alert"} >= 2 and time() - timestamp(raft_cluster_alert{raft_check="test_alert"}) < 75
          or raft:alert{raft_check="test_alert"} >= 2
        ))
      labels:
        severity: critical
        check: test_alert
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `This is a test. Nothing is wrong.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttestalert{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  - name: raft.health
    interval: 5s
    rules:
    - alert: RaftPeerOffline
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="peer_offline"} >= 2 or raft:alert{raft_check="peer_offline"} >= 2
        ))
      labels:
        severity: warning
        check: peer_offline
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is offline.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpeeroffline{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftNodeStalled
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="peer_stalled"} >= 2 or raft:alert{raft_check="peer_stalled"} >= 2
        ))
      labels:
        severity: warning
        check: peer_stalled
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but its Raft is stalled.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnodestalled{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftReplicationStalled
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="replication_stalled"} >= 2 or raft:alert{raft_check="replication_stalled"} >= 2
        ))
      labels:
        severity: warning
        check: replication_stalled
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not receiving log entries.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftreplicationstalled{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftCommitStalled
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="commit_stalled"} >= 2 or raft:alert{raft_check="commit_stalled"} >= 2
        ))
      labels:
        severity: warning
        check: commit_stalled
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `No writes are possible. The leader can't commit entries.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcommitstalled{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftCommitSlow
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="commit_slow"} >= 2 or raft:alert{raft_check="commit_slow"} >= 2
        ))
      labels:
        severity: warning
        check: commit_slow
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `Writes are slow.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcommitslow{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftVotersMissing
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="voters_missing"} >= 2 or raft:alert{raft_check="voters_missing"} >= 2)
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (last_over_time(raft_cluster_alert{raft_check="two_clusters"}[210s]) >= 2
            or ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
            or raft_cluster_alert{raft_check="data_lost"} >= 2
            or max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftVotersMissing", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: voters_missing
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The cluster has fewer voters than expected.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftvotersmissing{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftPeerFlapping
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="peer_flapping"} >= 2 or raft:alert{raft_check="peer_flapping"} >= 2
        ))
      labels:
        severity: warning
        check: peer_flapping
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps going offline.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpeerflapping{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftPartialPartition
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="peer_unreachable"} >= 2 or raft:alert{raft_check="peer_unreachable"} >= 2
        ))
      labels:
        severity: warning
        check: peer_unreachable
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but not all nodes can reach it.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftpartialpartition{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftFollowerLagging
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="follower_lagging"} >= 2 or raft:alert{raft_check="follower_lagging"} >= 2
        ))
      labels:
        severity: warning
        check: follower_lagging
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is lagging behind the leader.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftfollowerlagging{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTermRunaway
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="term_too_high"} >= 2 or raft:alert{raft_check="term_too_high"} >= 2
        ))
      labels:
        severity: warning
        check: term_too_high
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` keeps starting elections that it can't win.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttermrunaway{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftLeaderChurn
      expr: |
        topk by (cluster, namespace) (1, max by (cluster, namespace, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="leader_unstable"} >= 2 or raft:alert{raft_check="leader_unstable"} >= 2
        ))
      labels:
        severity: warning
        check: leader_unstable
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title `The leader keeps changing.`}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftleaderchurn{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftCertificateExpiring
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="certificate_expiring"} >= 2 or raft:alert{raft_check="certificate_expiring"} >= 2
        ))
      labels:
        severity: warning
        check: certificate_expiring
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `'s certificate is due for renewal.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftcertificateexpiring{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  - name: raft.nodes
    interval: 5s
    rules:
    - alert: RaftNodeIsolated
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="node_isolated"} >= 2 or raft:alert{raft_check="node_isolated"} >= 2)
          # A sidecar that can judge the cluster misses the node, and notifies about it.
          unless on (cluster, namespace, raft_peer) raft_cluster_away > 0
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (ALERTS{alertname=~"RaftQuorumLost|RaftNoLeader|RaftQuorumAtRisk", alertstate="firing"})
            unless on (cluster, namespace) ALERTS{alertname="RaftNodeIsolated", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: node_isolated
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can't reach a majority of the voters.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnodeisolated{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftNotInConfiguration
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="node_removed"} >= 2 or raft:alert{raft_check="node_removed"} >= 2)
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftNotInConfiguration", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: node_removed
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running, but is not a member of the cluster.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftnotinconfiguration{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftAddressChanged
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="address_changed"} >= 2 or raft:alert{raft_check="address_changed"} >= 2
        ))
      labels:
        severity: warning
        check: address_changed
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running at a new address.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftaddresschanged{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftLogGrowing
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="log_growing"} >= 2 or raft:alert{raft_check="log_growing"} >= 2
        ))
      labels:
        severity: warning
        check: log_growing
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is not taking snapshots.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftloggrowing{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftDiskFull
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="disk_full"} >= 2 or raft:alert{raft_check="disk_full"} >= 2
        ))
      labels:
        severity: warning
        check: disk_full
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member `'s disk is full.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftdiskfull{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftDiskFullSoon
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="disk_full_soon"} >= 2 or raft:alert{raft_check="disk_full_soon"} >= 2
        ))
      labels:
        severity: warning
        check: disk_full_soon
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` is running out of disk space.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftdiskfullsoon{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftSealFailing
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="seal_failing"} >= 2 or raft:alert{raft_check="seal_failing"} >= 2
        ))
      labels:
        severity: warning
        check: seal_failing
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print $labels.raft_member ` can't use its auto-unseal backend.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftsealfailing{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftSourceDown
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="source_down", raft_peer!=""} >= 2 or raft:alert{raft_check="source_down", raft_peer!=""} >= 2)
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
            or max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftSourceDown", alertstate="firing"}
          )
        ))
        or
        # Servers that have never joined have no id. Each gets an alert with the name of its host.
        topk by (cluster, namespace, raft_peer, raft_member) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="source_down", raft_peer=""} >= 2 or raft:alert{raft_check="source_down", raft_peer=""} >= 2)
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
            or max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftSourceDown", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: source_down
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` gets no data from a source.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftsourcedown{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTokenRefused
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="token_refused"} >= 2 or raft:alert{raft_check="token_refused"} >= 2)
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
            or ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
            or raft_cluster_alert{raft_check="data_lost"} >= 2
            or max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftTokenRefused", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: token_refused
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print (or $labels.raft_member `a node`) ` rejects its sidecar's token.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttokenrefused{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftTokenExpiring
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="token_expiring"} >= 2 or raft:alert{raft_check="token_expiring"} >= 2
        ))
      labels:
        severity: warning
        check: token_expiring
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` needs a new token.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#rafttokenexpiring{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftExporterCertificateExpiring
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="sidecar_certificate"} >= 2 or raft:alert{raft_check="sidecar_certificate"} >= 2
        ))
      labels:
        severity: warning
        check: sidecar_certificate
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar's certificate on ` (or $labels.raft_member `a node`) ` is due for renewal.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexportercertificateexpiring{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftStateUnknown
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          (raft_cluster_alert{raft_check="state_unknown"} >= 2 or raft:alert{raft_check="state_unknown"} >= 2)
          # If a sidecar is down, the others miss its reports. Its own alert names the host to repair.
          unless on (cluster, namespace) ALERTS{alertname="RaftExporterDown"}
          # It does not begin beside these, but it goes on if it already fires.
          unless on (cluster, namespace) (
            (ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}
            or ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}
            or raft_cluster_alert{raft_check="data_lost"} >= 2
            or max_over_time(raft:data_missing[180s]) >= 2)
            unless on (cluster, namespace) ALERTS{alertname="RaftStateUnknown", alertstate="firing"}
          )
        ))
      labels:
        severity: warning
        check: state_unknown
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` (or $labels.raft_member `a node`) ` can't see all members.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftstateunknown{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftClockDiffers
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="clock_differs"} >= 2 or raft:alert{raft_check="clock_differs"} >= 2
        ))
      labels:
        severity: warning
        check: clock_differs
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The clock on ` $labels.raft_member ` is out of sync.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftclockdiffers{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftObservationsDropped
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="observations_dropped"} >= 2 or raft:alert{raft_check="observations_dropped"} >= 2
        ))
      labels:
        severity: warning
        check: observations_dropped
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The observer on ` $labels.raft_member ` is dropping observations.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftobservationsdropped{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftExporterReloadFailed
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="reload_failed"} >= 2 or raft:alert{raft_check="reload_failed"} >= 2
        ))
      labels:
        severity: warning
        check: reload_failed
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` failed to reload its configuration.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterreloadfailed{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

    - alert: RaftExporterStoreFailing
      expr: |
        topk by (cluster, namespace, raft_peer) (1, max by (cluster, namespace, raft_peer, raft_member, raft_title, raft_text, raft_step, raft_more, raft_resolution, raft_url) (
          raft_cluster_alert{raft_check="store_failing"} >= 2 or raft:alert{raft_check="store_failing"} >= 2
        ))
      labels:
        severity: warning
        check: store_failing
        peer: "{{or $labels.raft_peer ``}}"
        name: "{{or $labels.raft_member ``}}"
        external_cluster: "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
        raft_peer: ""
        raft_member: ""
        raft_title: ""
        raft_text: ""
        raft_step: ""
        raft_more: ""
        raft_resolution: ""
        raft_url: ""
      annotations:
        summary: "{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{or $labels.raft_title (print `The sidecar on ` $labels.raft_member ` can't use its database.`)}}"
        description: "{{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
        resolution: "{{with $labels.raft_resolution}}{{with $externalLabels.cluster}}{{if ne . $labels.cluster}}{{.}}/{{end}}{{end}}{{with $labels.namespace}}{{.}}/{{end}}{{or $labels.cluster `Raft`}}: {{.}}{{end}}"
        runbook_url: "{{with $labels.raft_url}}{{.}}/page/runbook.html#raftexporterstorefailing{{end}}"
        dashboard_url: "{{with $labels.raft_url}}{{.}}/{{end}}"

  # End of the generated rules.
