# Like deploy/alertmanager/alertmanager.yml, but without notifications. http://127.0.0.1:9093 shows the alerts. To receive
# notifications, configure `pager` and `ticket` as in that file.
#
# The labels cluster, namespace and external_cluster identify a cluster. If your rules use others, add them to each list.
route:
  receiver: none
  group_by: [cluster, namespace, external_cluster]
  routes:
    # One notification per cluster and alert. group_wait gives inhibiting alerts time to arrive.
    - matchers: [alertname =~ "Raft.+", severity = critical]
      receiver: pager
      group_by: [cluster, namespace, external_cluster, alertname]
      group_wait: 1s
      group_interval: 1m
      repeat_interval: 4h
    # One notification per cluster. Alerts of the same incident arrive within group_wait.
    - matchers: [alertname =~ "Raft.+", severity = warning]
      receiver: ticket
      group_wait: 30s
      group_interval: 5m
      repeat_interval: 24h

# Alertmanager sends an inhibited alert when the inhibiting one ends. `equal` also matches alerts without these labels.
inhibit_rules:
  # All other alerts are consequences of a lost quorum.
  - source_matchers: [alertname = RaftQuorumLost]
    target_matchers: [alertname =~ "RaftNoLeader|RaftQuorumAtRisk|RaftQuorumUnknown|RaftLeaderStalled|RaftLeaderUnresponsive|RaftLeaderDeposed|RaftApplyStalled"]
    equal: [cluster, namespace, external_cluster]
  - source_matchers: [alertname = RaftQuorumLost]
    target_matchers: [alertname =~ "Raft.+", severity = warning]
    equal: [cluster, namespace, external_cluster]
  # A stalled leader commits no entries, and the cluster has one voter less.
  - source_matchers: [alertname = RaftLeaderStalled]
    target_matchers: [alertname =~ "RaftQuorumAtRisk|RaftNodeStalled|RaftCommitStalled|RaftFollowerLagging|RaftReplicationStalled"]
    equal: [cluster, namespace, external_cluster]
  - source_matchers: [alertname = RaftNoLeader]
    target_matchers: [alertname =~ "RaftCommitStalled|RaftLeaderChurn"]
    equal: [cluster, namespace, external_cluster]
  # An offline or stalled member also lags behind, and its sidecar may be down too.
  - source_matchers: [alertname = RaftPeerOffline]
    target_matchers: [alertname =~ "RaftNodeStalled|RaftFollowerLagging|RaftTermRunaway|RaftReportersDisagree|RaftPartialPartition|RaftSourceDown|RaftExporterDown"]
    equal: [cluster, namespace, external_cluster, peer]
  - source_matchers: [alertname = RaftNodeStalled]
    target_matchers: [alertname =~ "RaftFollowerLagging|RaftReportersDisagree|RaftPartialPartition|RaftSourceDown"]
    equal: [cluster, namespace, external_cluster, peer]
  - source_matchers: [alertname = RaftTwoClusters]
    target_matchers: [alertname =~ "RaftPeerOffline|RaftStaleLeader|RaftTokenRefused"]
    equal: [cluster, namespace, external_cluster, peer]
  - source_matchers: [alertname = RaftDiskFull]
    target_matchers: [alertname = RaftDiskFullSoon]
    equal: [cluster, namespace, external_cluster, peer]
  # Notify once about a flapping member, not each time it goes offline.
  - source_matchers: [alertname = RaftPeerFlapping]
    target_matchers: [alertname =~ "RaftPeerOffline|RaftSourceDown"]
    equal: [cluster, namespace, external_cluster, peer]
  # Notify once if all sidecars are down.
  - source_matchers: [alertname = RaftNoReporters]
    target_matchers: [alertname = RaftExporterDown]
    equal: [cluster, namespace, external_cluster]

receivers:
  - name: none
  - name: pager
  - name: ticket
