# Published alert rules for bench/comparison.py, translated to the metrics of raft-exporter. Names, thresholds, `for` and
# severities are as published (2026-11). Where the published rule aggregates over all series, this one aggregates by
# cluster, so that it also works with several clusters.
groups:
  # grafana/jsonnet-libs, consul-mixin
  - name: consul-mixin
    interval: 5s
    rules:
      - alert: ConsulUp # consul_up != 1
        expr: raft_up != 1
        for: 1m
        labels: {severity: critical, ruleset: consul-mixin}
      - alert: ConsulMaster # consul_raft_leader != 1
        expr: (raft_node_has_leader >= 0) != 1
        for: 1m
        labels: {severity: critical, ruleset: consul-mixin}
      - alert: ConsulPeers # consul_raft_peers != 3
        expr: sum without (suffrage) (raft_cluster_members) != 3
        for: 10m
        labels: {severity: critical, ruleset: consul-mixin}

  # samber/awesome-prometheus-alerts, Consul
  - name: awesome-consul
    interval: 5s
    rules:
      - alert: ConsulServiceHealthcheckFailed # consul_catalog_service_node_healthy == 0
        expr: raft_peer_state{state="online"} == 0
        for: 1m
        labels: {severity: critical, ruleset: awesome-consul}
      - alert: ConsulMissingMasterNode # consul_raft_peers < 3
        expr: sum without (suffrage) (raft_cluster_members) < 3
        labels: {severity: critical, ruleset: awesome-consul}
      - alert: ConsulAgentUnhealthy # consul_health_node_status{status="critical"} == 1
        expr: raft_peer_state{state="offline"} == 1
        labels: {severity: critical, ruleset: awesome-consul}

  # samber/awesome-prometheus-alerts, Patroni
  - name: awesome-patroni
    interval: 5s
    rules:
      - alert: PatroniHasNoLeader # max by (scope) (patroni_master) < 1
        expr: max by (cluster) (raft_node_role{role="leader"}) < 1
        for: 1m
        labels: {severity: critical, ruleset: awesome-patroni}

  # dc-tec/openbao-observability, its Raft alerts. Only the leader has Autopilot metrics, so these rules only use its sidecar.
  - name: openbao-observability
    interval: 5s
    rules:
      - alert: OpenBaoUnreachable # min_over_time(up{job=~"openbao.*"}[5m]) == 0
        expr: min_over_time(up{job="raft"}[5m]) == 0
        for: 5m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoNoActiveNode # sum(vault_core_active) == 0
        expr: sum by (cluster) (raft_node_role{role="leader"}) == 0
        for: 2m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoMultipleActiveNodes # sum(vault_core_active) > 1
        expr: sum by (cluster) (raft_node_role{role="leader"}) > 1
        for: 2m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoRaftPeerCountLow # max(vault_raft_peers) < 3
        expr: max by (cluster) (sum without (suffrage) (raft_cluster_members)) < 3
        for: 2m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoAutopilotUnhealthy # max(vault_autopilot_healthy) == 0
        expr: >
          max by (cluster) (
            (raft_cluster_voters_online == bool on (cluster, job, instance) raft_cluster_members{suffrage="voter"})
            and on (cluster, job, instance) raft_node_role{role="leader"} == 1
          ) == 0
        for: 2m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoAutopilotFailureToleranceLost # raft_peers >= 3 and failure_tolerance < 1
        expr: >
          max by (cluster) (sum without (suffrage) (raft_cluster_members)) >= 3
          and on (cluster)
          max by (cluster) (
            raft_cluster_failure_tolerance
            and on (cluster, job, instance) raft_node_role{role="leader"} == 1
          ) < 1
        for: 2m
        labels: {severity: critical, ruleset: openbao}
      - alert: OpenBaoAutopilotNodeUnhealthy # min(vault_autopilot_node_healthy) == 0
        expr: >
          min by (cluster) (
            raft_peer_state{state="online"}
            and on (cluster, job, instance) raft_node_role{role="leader"} == 1
          ) == 0
        for: 2m
        labels: {severity: critical, ruleset: openbao}
