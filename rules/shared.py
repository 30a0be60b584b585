"""The recording rule with the logic that the alerts of the health checks share."""

from typing import Final

from raft_exporter.health.alert_timers import PAGE_RANGE, TICKET_RANGE

LAST_REPORT: Final = f"""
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
        or last_over_time(raft_cluster_alert[{PAGE_RANGE}s])
        and on (cluster, namespace, job, instance, raft_check, raft_peer) raft:alert > 0
        unless on (cluster, namespace, raft_repair) raft_cluster_repair

        # A sidecar that becomes alone drops RaftQuorumAtRisk.
        # That report outlasts a repair, which may be an earlier one, from a host that has just died.
        or last_over_time(raft_cluster_alert{{raft_check="quorum_at_risk", raft_resolution=""}}[75s])

        # After that, the report stays as long as its alert fires and no sidecar can replace it.
        or on (cluster, namespace, job, instance, raft_check, raft_peer) (
          # A problem of the cluster or of a member needs a sidecar that can judge the cluster.
          raft:alert{{raft_subject!="node"}} and on (cluster, namespace) raft:cluster_unseen
          # A problem of a node needs that node's sidecar, or a text for its end from any sidecar.
          or raft:alert{{raft_subject="node", raft_check!="test_alert"}}
          and on (cluster, namespace, raft_peer) last_over_time(raft:sidecar_unseen[{TICKET_RANGE}s])
          unless on (cluster, namespace, raft_check, raft_peer) raft_cluster_alert{{raft_resolution!=""}}
        )
        and on (cluster, namespace, raft_check)
        label_replace(ALERTS{{alertname=~"Raft.+", alertstate="firing"}}, "raft_check", "$1", "check", "(.*)")
      )
"""
"""It precedes the pages in their group, so that a page reads the result of the same moment."""
