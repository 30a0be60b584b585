# Like deploy/alertmanager/alertmanager.yml, but without notifications. http://127.0.0.1:9093 shows the alerts. To receive
# notifications, configure `pager` and `ticket` as in that file.
#
# The labels cluster, namespace and external_cluster identify a cluster. If your rules use others, add them to each list.
route:
  receiver: none
  group_by: [cluster, namespace, external_cluster]
  routes:
    # Put these two routes before a general route for a severity. Alertmanager uses the first one that matches.
    # Each alert is a group of its own. In a shared group, it would wait, and a resolved alert would make it repeat.
    - matchers: [alertname =~ "Raft.+", severity = critical]
      receiver: pager
      group_by: [cluster, namespace, external_cluster, alertname, peer, missing, worsened]
      group_wait: 1s
      group_interval: 10s
      repeat_interval: 4h
    # The sidecars have already waited for a page about the same fault.
    - matchers: [alertname =~ "Raft.+", severity = warning]
      receiver: ticket
      group_by: [cluster, namespace, external_cluster, alertname, peer, instance]
      group_wait: 1s
      group_interval: 30s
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
