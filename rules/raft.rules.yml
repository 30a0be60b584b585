# Recorded series for your own queries, and for sidecars before version 0.3.0. With newer sidecars, no alert needs this file.
# If a target has a label such as `name`, Prometheus moves ours to `exported_name`. So these rules read both.
# Use only the series marked "Stable". The others are steps of these rules, and can change.
# A name has three parts: level, metric and operation. The level `instance` is one sidecar, by (cluster, namespace, job, instance).
# The rules count the votes of the sidecars. A sidecar has a vote while its node is a member and is not isolated.
groups:
- name: raft.rules
  interval: 5s
  rules:
  # Stable: the end of each override, as a Unix time.
  - record: instance_peer:raft_override_expiry:last
    expr: >
      max by (cluster, namespace, job, instance, peer) (label_replace(raft_peer_override_end_timestamp_seconds > 0
      or last_over_time(raft_peer_override_end_timestamp_seconds[1d]) > time() and on (cluster, namespace, job, instance) instance:raft_target_down:group
      unless on (cluster, namespace, peer, exported_peer) last_over_time(raft_peer_override_end_timestamp_seconds[1h]) == 0
      or last_over_time(raft_peer_override_end_timestamp_seconds[15s]) > time(),
      "peer", "$1", "exported_peer", "(.+)"))
  - record: instance:raft_health_check:timestamp
    expr: >
      max by (cluster, namespace, job, instance, check, peer) (label_replace(label_replace(label_replace(time() * raft_cluster_check_active,
      "check", "$1", "exported_check", "(.+)"), "peer", "$1", "exported_peer", "(.+)"),
      "peer", "", "check", "quorum_.+|no_leader|writes_unknown|commit_.+|voters_missing|leader_unstable"))
  # Stable: each problem that a sidecar reports, or reported in the last hour before it stopped answering; the value is the Unix
  # time of the last report.
  - record: instance:raft_health_check:last
    expr: >
      (instance:raft_health_check:timestamp
      or last_over_time(instance:raft_health_check:timestamp[1h]) and on (cluster, namespace, job, instance) instance:raft_target_down:group) > 0
      unless on (cluster, namespace, job, instance) instance:raft_former_member:group
  - record: cluster:raft_all_isolated:group
    expr: >
      max by (cluster, namespace) (instance:raft_voteless_sidecar:max) == 1 unless on (cluster, namespace) cluster:raft_voting_sidecar:count
      unless on (cluster, namespace) (instance:raft_voteless_sidecar:max == 1 unless on (cluster, namespace, job, instance)
      (instance:raft_health_check:last{check="node_isolated"}
      or instance:raft_voteless_node:last and on (cluster, namespace, peer) instance_peer:raft_override_expiry:last))
  - record: cluster:raft_health_check:share
    expr: >
      count by (cluster, namespace, check, peer) (instance:raft_health_check:last
      unless on (cluster, namespace, job, instance) (instance:raft_voteless_sidecar:max or instance:raft_target_down:group))
      / on (cluster, namespace) group_left () max by (cluster, namespace)
      (cluster:raft_shared_label:votes or on (cluster, namespace) cluster:raft_voting_sidecar:count > 0)
  # The listed checks need a majority. For the others, one sidecar is enough.
  # Stable: the share of the votes for each check that any sidecar reports.
  - record: cluster:raft_health_check:ratio
    expr: >
      max by (cluster, namespace, check, peer) (label_replace(cluster:raft_all_isolated:group, "check", "quorum_lost", "", "")
      or instance:raft_health_check:last{check!~"quorum_.+|no_leader|writes_unknown|(leader|peer|replication)_stalled|peer_(offline|flapping)|voters_missing|term_too_high|leader_unstable"} ^ 0
      or cluster:raft_health_check:share) unless on (cluster, namespace, peer) instance_peer:raft_override_expiry:last
  # Stable: the checks that most sidecars report; with a quarter of the votes, they stay for a minute.
  - record: cluster:raft_health_check:active
    expr: >
      cluster:raft_health_check:ratio > 0.5
      or cluster:raft_health_check:ratio >= 0.25 and max_over_time(cluster:raft_health_check:ratio[1m]) > 0.5
  # A member with an override does not put the quorum at risk.
  - record: cluster:raft_unmuted_check:active
    expr: >
      cluster:raft_health_check:active unless (cluster:raft_health_check:active{check="quorum_at_risk"}
      and on (cluster, namespace) instance_peer:raft_override_expiry:last unless on (cluster, namespace)
      cluster:raft_health_check:active{check=~"peer_(offline|flapping)|(peer|leader|replication)_stalled|follower_lagging|disk_full"})
  # Stable: the active checks with the name of the member.
  - record: cluster:raft_problem:active
    expr: >
      cluster:raft_unmuted_check:active * on (cluster, namespace, peer) group_left (name) topk by (cluster, namespace, peer) (1,
      label_replace(label_replace(last_over_time(raft_peer_name[1m]) and on (cluster, namespace) cluster:raft_unmuted_check:active,
      "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)")
      or on (cluster, namespace, peer) cluster_peer_name:raft_older_member:last)
      or on (cluster, namespace, check, peer) label_replace(cluster:raft_unmuted_check:active, "name", "$1", "peer", "(.+)")

  # From here on, the problems of older sidecars become the series that the alerts read. They keep the labels of their target.
  - record: instance:raft_older_problem:texts
    expr: >
      (raft_cluster_check_active * 4.1 or label_replace(label_replace(raft_cluster_check_cause * 4.2,
      "raft_text", "$1", "cause", "(.+)"), "raft_text", "$1", "exported_cause", "(.+)"))
      * on (cluster, namespace, job, instance) group_left (raft_url) topk by (cluster, namespace, job, instance) (1, instance:raft_older_sidecar:info)
  - record: instance:raft_older_problem:labels
    expr: >
      label_replace(label_replace(label_replace(label_replace(label_replace(instance:raft_older_problem:texts,
      "raft_check", "$1", "check", "(.+)"), "raft_check", "$1", "exported_check", "(.+)"),
      "raft_peer", "$1", "peer", "(.+)"), "raft_peer", "$1", "exported_peer", "(.+)"),
      "raft_peer", "", "raft_check", "quorum_.+|no_leader|writes_unknown|commit_.+|voters_missing|leader_unstable")
  # A problem of a minority gets a weight that raises only RaftReportersDisagree.
  - record: cluster:raft_older_problem:factor
    expr: >
      label_replace(label_replace(label_replace(topk by (cluster, namespace, check, peer) (1, cluster:raft_problem:active) ^ 0
      or on (cluster, namespace, check, peer) (cluster:raft_health_check:ratio <= 0.5) ^ 0 / 8,
      "raft_check", "$1", "check", "(.+)"), "raft_peer", "$1", "peer", "(.+)"), "raft_member", "$1", "name", "(.+)")
  - record: instance:raft_older_problem:weight
    expr: >
      instance:raft_older_problem:labels == 0 or instance:raft_older_problem:labels * on (cluster, namespace, raft_check, raft_peer) group_left (raft_member)
      topk by (cluster, namespace, raft_check, raft_peer) (1, cluster:raft_older_problem:factor)
      or 4.1 * label_replace(label_replace(instance:raft_older_sidecar:info and on (cluster, namespace) cluster:raft_all_isolated:group,
      "raft_check", "quorum_lost", "", ""), "raft_peer", "", "", "")
  # A page ends with a 0 in the same series. A sidecar that is silent gets none.
  - record: raft_cluster_alert
    expr: >
      instance:raft_older_problem:weight or 0 * last_over_time(instance:raft_older_problem:weight[5m])
      and on (cluster, namespace, job, instance) (instance:raft_older_problem:labels or instance:raft_oldest_sidecar:group)

- name: raft.sidecars
  interval: 10s
  rules:
  # Stable: 1 for each target that does not answer.
  - record: instance:raft_target_down:group
    expr: group by (cluster, namespace, job, instance) (up == 0)
  # Stable: 1 for each sidecar whose node is isolated, 0 if its node is not a member.
  - record: instance:raft_voteless_sidecar:max
    expr: max by (cluster, namespace, job, instance) (raft_node_in_configuration == 0 or raft_node_isolated == 1)
  # Stable: the number of sidecars that have a vote; 0 if the others do not know the members.
  - record: cluster:raft_voting_sidecar:count
    expr: sum by (cluster, namespace) (raft_cluster_quorum > bool 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)
  - record: instance:raft_older_sidecar:http
    expr: >
      label_replace(label_replace(label_replace(label_replace(raft_node_info and on (cluster, namespace, job, instance)
      (raft_exporter_build_info{version=~"0.[12].0", exported_version=""} or raft_exporter_build_info{exported_version=~"0.[12].0"}),
      "raft_peer", "$1", "id", "(.+)"), "raft_peer", "$1", "exported_id", "(.+)"),
      "raft_url", "http://$1", "instance", "(.+)"), "raft_url", "http://$1:19641", "instance", "([^:]+)")
  - record: instance:raft_older_sidecar:info
    expr: >
      label_replace(instance:raft_older_sidecar:http and on (cluster, namespace, job, instance) instance:raft_older_https:group,
      "raft_url", "https$1", "raft_url", "http(.+)") or on (cluster, namespace, job, instance) instance:raft_older_sidecar:http
  - record: instance:raft_older_sidecar:sight
    expr: >
      instance:raft_older_sidecar:info * on (cluster, namespace, job, instance) group_left () max by (cluster, namespace, job, instance)
      (instance:raft_voteless_sidecar:max) or 3 * instance:raft_older_sidecar:info and on (cluster, namespace) cluster:raft_voting_sidecar:count > 0
      or 2 * instance:raft_older_sidecar:info
  - record: raft_cluster_witness
    expr: instance:raft_older_sidecar:sight
  - record: raft_cluster_veto
    expr: instance:raft_older_sidecar:sight

- name: raft.leaders
  interval: 30s
  rules:
  # Stable: 1 for each sidecar that has no vote or does not answer, with its node as `peer`.
  - record: instance:raft_voteless_node:last
    expr: >
      group by (cluster, namespace, job, instance, peer) (label_replace(label_replace(last_over_time(raft_node_info{id!=""}[5m])
      and on (cluster, namespace, job, instance) (instance:raft_target_down:group or instance:raft_voteless_sidecar:max),
      "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)")
      or instance:raft_sidecar:last == 0 and on (cluster, namespace, job, instance) instance:raft_target_down:group)
  - record: instance:raft_leader_term:max
    expr: >
      max by (cluster, namespace, job, instance) (raft_node_term and on (cluster, namespace, job, instance)
      (raft_node_role{role="leader", exported_role=""} or raft_node_role{exported_role="leader"}) == 1)
  # Stable: the term of each node that reports that it leads.
  - record: cluster_peer:raft_leader_term:max
    expr: >
      max by (cluster, namespace, peer) (label_replace(label_replace(raft_node_info{id!=""}, "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.+)")
      * on (cluster, namespace, job, instance) group_left () instance:raft_leader_term:max)
  - record: raft_cluster_leader_term
    expr: instance:raft_older_sidecar:info * on (cluster, namespace, job, instance) group_left () instance:raft_leader_term:max
  # Stable: 1 if two leaders can belong to two clusters, so that they raise no alert.
  - record: cluster:raft_several_clusters:group
    expr: >
      group by (cluster, namespace) (cluster:raft_voting_sidecar:count > cluster:raft_expected_sidecar:count + 1
      or cluster:raft_shared_label:votes and on (cluster, namespace) instance:raft_voteless_node:last
      or cluster:raft_voting_sidecar:count > 1 unless cluster:raft_expected_sidecar:count)

- name: raft.former_members
  interval: 1m
  rules:
  - record: instance:raft_members:sum
    expr: sum by (cluster, namespace, job, instance) (raft_cluster_members{suffrage!="staging"})
  # Stable: the number of members, times the jobs that scrape a sidecar.
  - record: cluster:raft_expected_sidecar:count
    expr: max by (cluster, namespace) (instance:raft_members:sum) * max by (cluster, namespace) (count by (cluster, namespace, instance, id, exported_id) (raft_node_info))
  - record: raft_cluster_share
    expr: >
      instance:raft_older_sidecar:info / on (cluster, namespace, job, instance) group_left () (instance:raft_members:sum > 0)
      unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max == 0
  # Stable: 1 for each sidecar without a vote whose node the others do not list, or whose node has a new sidecar.
  - record: instance:raft_former_member:group
    expr: >
      instance:raft_voteless_node:last and on (cluster, namespace) cluster:raft_voting_sidecar:count > 0
      unless on (cluster, namespace) cluster:raft_several_clusters:group
      unless on (cluster, namespace, peer) (label_replace(raft_peer_info and on (cluster, namespace) instance:raft_voteless_node:last
      unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max, "peer", "$1", "exported_peer", "(.+)")
      unless on (cluster, namespace, peer) (instance:raft_sidecar:last == 1 and on (cluster, namespace, peer) instance:raft_sidecar:last == 0))
  # It stays for an hour of a fault. One sidecar too many can be that of a replaced host.
  # Stable: only if more sidecars vote than that: the number that replaces the count of all votes.
  - record: cluster:raft_shared_label:votes
    expr: >
      clamp_max(cluster:raft_expected_sidecar:count, 3) and (cluster:raft_voting_sidecar:count > max_over_time(cluster:raft_expected_sidecar:count[1m])
      or max_over_time(cluster:raft_voting_sidecar:count[1h]) > max_over_time(cluster:raft_expected_sidecar:count[1h]) + 1
      and on (cluster, namespace) instance:raft_voteless_node:last)

- name: raft.members
  interval: 1m
  rules:
  # Stable: 1 for each sidecar, with its node as `peer`; 0 for a day if it does not answer and is still a target.
  - record: instance:raft_sidecar:last
    expr: >
      max by (cluster, namespace, job, instance, peer) (label_replace(label_replace(raft_node_info{id!=""}
      or 0 * last_over_time(raft_node_info{id!=""}[10m]) and on (cluster, namespace, job, instance) up == 0,
      "id", "$1", "exported_id", "(.+)"), "peer", "$1", "id", "(.*)")
      or 0 * (instance:raft_sidecar:max1d == 1) and on (cluster, namespace, job, instance) up == 0)
  - record: cluster:raft_seen:timestamp
    expr: time() * group by (cluster, namespace) (instance:raft_sidecar:last or cluster:raft_voting_sidecar:count > 0)
  # Stable: the Unix time at which the cluster last had a target, for a day; 0 if it has other labels since.
  - record: cluster:raft_last_seen:timestamp
    expr: >
      max by (cluster, namespace) (cluster:raft_seen:timestamp)
      or 0 * group by (cluster, namespace) ((last_over_time(instance:raft_sidecar:last[10m]) or instance:raft_sidecar:max1d)
      and on (instance, peer) instance:raft_sidecar:last)
      or max by (cluster, namespace) (last_over_time(cluster:raft_seen:timestamp[10m]) or cluster:raft_seen:last1d > time() - 86400)
  - record: cluster_peer_name:raft_named_member:group
    expr: >
      topk by (cluster, namespace, peer) (1, group by (cluster, namespace, peer, name) (label_replace(label_replace(
      raft_peer_info{exported_name!=""} or raft_peer_info{name!=""} unless on (cluster, namespace, job, instance, name) up{name!=""},
      "peer", "$1", "exported_peer", "(.+)"), "name", "$1", "exported_name", "(.+)")))
  # Stable: 1 for each member, with its name as `name`: the name that people use, or the id where there is none.
  - record: cluster_peer_name:raft_member:last
    expr: >
      max by (cluster, namespace, peer, name) (cluster_peer_name:raft_named_member:group
      or on (cluster, namespace, peer) label_replace(group by (cluster, namespace, peer) (
      label_replace(raft_peer_info{name=""}, "peer", "$1", "exported_peer", "(.+)")
      or instance:raft_sidecar:last and on (cluster, namespace, job, instance) up{name!=""}), "name", "$1", "peer", "(.*)"))
  # Stable: 1 for each sidecar with a vote.
  - record: instance:raft_voting_sidecar:group
    expr: group by (cluster, namespace, job, instance) (raft_cluster_quorum > 0 unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max)
  - record: instance:raft_older_https:group
    expr: group by (cluster, namespace, job, instance) (raft_exporter_https == 1 and on (cluster, namespace, job, instance) instance:raft_older_sidecar:http)
  - record: instance_peer:raft_older_member:info
    expr: >
      label_replace((raft_peer_info{suffrage!="removed", exported_suffrage=""} or raft_peer_info{exported_suffrage=~"voter|nonvoter|staging"}
      or label_replace(label_replace(raft_peer_override == 1, "raft_override", "$1", "state", "(.+)"), "raft_override", "$1", "exported_state", "(.+)"))
      * on (cluster, namespace, job, instance) group_left (raft_url) topk by (cluster, namespace, job, instance) (1, instance:raft_older_sidecar:info)
      unless on (cluster, namespace, job, instance) instance:raft_voteless_sidecar:max == 0, "peer", "$1", "exported_peer", "(.+)")
  - record: raft_cluster_peer
    expr: >
      label_replace((0 * instance_peer:raft_older_member:info and on (cluster, namespace, peer) instance_peer:raft_override_expiry:last
      or instance_peer:raft_older_member:info) * on (cluster, namespace, peer) group_left (raft_member)
      label_replace(topk by (cluster, namespace, peer) (1, cluster_peer_name:raft_member:last), "raft_member", "$1", "name", "(.+)"),
      "raft_peer", "$1", "peer", "(.+)")

# A day has many samples, so this group reads it rarely. The rules above add the last ten minutes.
# After five minutes, a series would be stale.
- name: raft.day
  interval: 4m
  rules:
  - record: instance:raft_sidecar:max1d
    expr: max by (cluster, namespace, job, instance, peer) (max_over_time(instance:raft_sidecar:last[1d]))
  - record: cluster:raft_seen:last1d
    expr: max by (cluster, namespace) (last_over_time(cluster:raft_seen:timestamp[1d]))

# Sidecars of version 0.1.0 lack these metrics. Most have the start of each active check instead.
# The others only have raft_health_check. Its zeros are costly, so only the checks that page are read each minute.
- name: raft.older
  interval: 1m
  rules:
  - record: instance:raft_oldest_sidecar:group
    expr: >
      group by (cluster, namespace, job, instance)
      (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
  # Stable: the names of the members, in clusters with a sidecar of version 0.1.0.
  - record: cluster_peer_name:raft_older_member:last
    expr: cluster_peer_name:raft_member:last and on (cluster, namespace) instance:raft_oldest_sidecar:group
  - record: raft_cluster_check_active
    expr: >
      (raft_health_check_since_timestamp_seconds > bool 0
      or raft_health_check{check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated", exported_check=""} == 1
      or raft_health_check{exported_check=~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"} == 1)
      and on (cluster, namespace, job, instance) instance:raft_oldest_sidecar:group or instance:raft_older_warning:active
  - record: raft_peer_override_end_timestamp_seconds
    expr: raft_peer_override_expiry_timestamp_seconds and on (cluster, namespace, job, instance) instance:raft_oldest_sidecar:group

- name: raft.older_warnings
  interval: 4m
  rules:
  # Stable: 1 for each warning that a sidecar of version 0.1.0 reports only in `raft_health_check`.
  - record: instance:raft_older_warning:active
    expr: >
      (raft_health_check{check!~"quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated", exported_check=""}
      or raft_health_check{exported_check!~"|quorum_lost|no_leader|leader_stalled|quorum_at_risk|node_isolated"}) == 1
      unless raft_health_check_since_timestamp_seconds and on (cluster, namespace, job, instance)
      (raft_exporter_build_info{version="0.1.0", exported_version=""} or raft_exporter_build_info{exported_version="0.1.0"})
