# Like deploy/alertmanager/alertmanager.yml, but without notifications. http://127.0.0.1:9093 shows the alerts. To receive
# notifications, configure `pager` and `ticket` as in that file.
#
# The labels cluster, namespace and external_cluster identify a cluster. If your rules use others, add them to each list.
route:
  receiver: none
  routes:
    - matchers: [alertname =~ "Raft.+", severity =~ "critical|warning|info"]
      receiver: none
      group_wait: 1s
      # Keep this above the wait of your last Alertmanager, or that one repeats a page after its resolved message.
      # Each further Alertmanager waits another 15 s (--cluster.peer-timeout), so this is enough for three.
      group_interval: 35s
      routes:
        # Each alert is a group of its own. In a shared group, it would wait, and a resolved alert would make it repeat.
        - matchers: [severity = critical]
          receiver: pager
          group_by: [cluster, namespace, external_cluster, alertname, peer, missing, worsened]
          repeat_interval: 4h
        - matchers: [severity = warning]
          receiver: ticket
          group_by: [cluster, namespace, external_cluster, alertname, peer, instance]
          repeat_interval: 24h

# The sidecars send one notification for each incident. These rules remove the duplicates from a sidecar that is cut off,
# and can't know what the others have sent. `equal` also matches alerts without these labels.
inhibit_rules:
  - source_matchers: [alertname = RaftQuorumLost]
    target_matchers: [alertname =~ "RaftNoLeader|RaftLeaderStalled|RaftLeaderUnresponsive|RaftLeaderDeposed|RaftApplyStalled|RaftQuorumAtRisk"]
    equal: [cluster, namespace, external_cluster]
  - source_matchers: [alertname =~ "RaftQuorumLost|RaftNoLeader|RaftQuorumAtRisk|RaftPeerOffline"]
    target_matchers: [alertname = RaftNodeIsolated]
    equal: [cluster, namespace, external_cluster]
  - source_matchers: [alertname = RaftWritesUnknown]
    target_matchers: [alertname =~ "RaftSourceDown|RaftTokenRefused|RaftStateUnknown"]
    equal: [cluster, namespace, external_cluster]

receivers:
  - name: none
  - name: pager
  - name: ticket
