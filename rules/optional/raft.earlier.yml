# The series that the first release of raft-exporter recorded, for panels and alerts of your own that read them.
# `raft-exporter rules --earlier-series` writes this file. Load it together with raft.rules.yml.
# The shipped alerts and dashboards do not need it. It is not made for hundreds of clusters.
# These series have no state `recovering`: such a member counts as offline.
groups:
  - name: raft.earlier
    interval: 5s
    rules:
      - record: instance:raft_known_sidecar:max
        expr: >
          max by (cluster, job, instance, peer) (
            label_replace(raft_node_info{id!=""}, "peer", "$1", "id", "(.*)")
          )
          or
          max by (cluster, job, instance, peer) (instance:raft_known_sidecar:max)
          and on (cluster, job, instance) up == 0

      - record: instance:raft_sidecar_up:bool
        expr: >
          instance:raft_known_sidecar:max
          * on (cluster, job, instance) group_left ()
          max by (cluster, job, instance) (up)

      - record: instance:raft_reporter_credible:bool
        expr: >
          (raft_node_isolated == bool 0)
          * on (cluster, job, instance)
          (raft_node_in_configuration != bool 0)
          and on (cluster, job, instance) raft_peer_info

      - record: cluster:raft_reporters:count
        expr: count by (cluster) (instance:raft_reporter_credible:bool)

      - record: cluster:raft_reporters_credible:sum
        expr: sum by (cluster) (instance:raft_reporter_credible:bool)

      - record: cluster:raft_members:count
        expr: count by (cluster) (count by (cluster, peer) (raft_peer_info{suffrage!="removed"}))

      - record: cluster:raft_sidecars_down:sum
        expr: sum by (cluster) (instance:raft_sidecar_up:bool == bool 0)

      - record: cluster:raft_blind:bool
        expr: >
          (cluster:raft_sidecars_down:sum > bool 0)
          unless on (cluster) (cluster:raft_reporters_credible:sum > 0)

      - record: cluster_threshold:raft_exporter_threshold_seconds:max
        expr: max by (cluster, threshold) (raft_exporter_threshold_seconds)

      - record: cluster_peer_state:raft_votes:sum
        expr: >
          sum by (cluster, peer, state) (
            (
              raft_peer_judged_state{state=~"online|stalled"}
              or label_replace(sum without (state) (raft_peer_judged_state{state=~"offline|recovering"}), "state", "offline", "", "")
            )
            * on (cluster, job, instance) group_left ()
            instance:raft_reporter_credible:bool
          )

      - record: cluster_peer:raft_down:bool
        expr: >
          sum by (cluster, peer) (cluster_peer_state:raft_votes:sum{state=~"offline|stalled"})
          > bool on (cluster) group_left ()
          (cluster:raft_reporters_credible:sum / 2)

      - record: cluster_peer:raft_offline_votes:sum
        expr: >
          sum by (cluster, peer) (
            (
              (
                raft_peer_judged_state_age_seconds
                and on (cluster, job, instance, peer)
                raft_peer_judged_state{state=~"offline|recovering"} == 1
              )
              > bool on (cluster, job, instance) group_left ()
              raft_exporter_threshold_seconds{threshold="join_grace"}
            )
            * on (cluster, job, instance) group_left ()
            instance:raft_reporter_credible:bool
          )
          or
          0 * max by (cluster, peer) (cluster_peer_state:raft_votes:sum)

      - record: cluster_peer:raft_stalled_votes:sum
        expr: >
          sum by (cluster, peer) (
            (
              (
                raft_peer_judged_state_age_seconds
                and on (cluster, job, instance, peer)
                raft_peer_judged_state{state="stalled"} == 1
              )
              > bool on (cluster, job, instance) group_left ()
              raft_exporter_threshold_seconds{threshold="stall_after"}
            )
            * on (cluster, job, instance) group_left ()
            instance:raft_reporter_credible:bool
          )
          or
          0 * max by (cluster, peer) (cluster_peer_state:raft_votes:sum)

      - record: cluster_peer:raft_leader_stalled_votes:sum
        expr: >
          sum by (cluster, peer) (
            (raft_peer_judged_state{state="stalled"} == 1)
            * on (cluster, job, instance, peer) (
              raft_peer_judged_state_age_seconds
              > bool on (cluster, job, instance) group_left ()
              raft_exporter_threshold_seconds{threshold="heartbeat_timeout"}
            )
            * on (cluster, job, instance, peer)
            max by (cluster, job, instance, peer) (
              label_replace(raft_node_leader_info{leader!=""}, "peer", "$1", "leader", "(.*)")
            )
            * on (cluster, job, instance) group_left ()
            instance:raft_reporter_credible:bool
          )

      - record: cluster_peer_reporter:raft_asymmetric:bool
        expr: >
          max by (cluster, peer, reporter) (
            (
              (
                raft_peer_judged_state_age_seconds
                and on (cluster, job, instance, peer)
                raft_peer_judged_state{state="asymmetric"} == 1
              )
              > bool on (cluster, job, instance) group_left ()
              raft_exporter_threshold_seconds{threshold="gone_after"}
            )
            * on (cluster, job, instance) group_left (reporter)
            label_replace(topk by (cluster, job, instance) (1, instance:raft_known_sidecar:max), "reporter", "$1", "peer", "(.*)")
          )

      - record: cluster_peer:raft_override:max
        expr: max by (cluster, peer) (raft_peer_override)

      - record: cluster_peer:raft_voter:bool
        expr: >
          (
            sum by (cluster, peer) (
              max by (cluster, job, instance, peer) (raft_peer_info{suffrage="voter"})
              * on (cluster, job, instance) group_left ()
              instance:raft_reporter_credible:bool
            ) * 2
            > bool on (cluster) group_left ()
            cluster:raft_reporters_credible:sum
          )
          and on (cluster) cluster:raft_reporters_credible:sum > 0

      - record: cluster_peer:raft_voter_online:bool
        expr: >
          cluster_peer:raft_voter:bool
          * on (cluster, peer)
          (
            sum by (cluster, peer) (
              raft_peer_state{state="online"}
              * on (cluster, job, instance) group_left ()
              instance:raft_reporter_credible:bool
            ) * 2
            > bool on (cluster) group_left ()
            cluster:raft_reporters_credible:sum
          )

      - record: cluster_peer:raft_voter_down:bool
        expr: >
          cluster_peer:raft_voter:bool
          * on (cluster, peer)
          (
            (
              sum by (cluster, peer) (
                (raft_peer_state{state=~"stalled|offline|recovering"} == 1)
                * on (cluster, job, instance) group_left ()
                instance:raft_reporter_credible:bool
              )
              or
              0 * cluster_peer:raft_voter:bool
            ) * 2
            > bool on (cluster) group_left ()
            cluster:raft_reporters_credible:sum
          )

      - record: cluster_peer:raft_voter_lost:bool
        expr: >
          cluster_peer:raft_voter:bool
          * on (cluster, peer)
          (
            (
              sum by (cluster, peer) (
                (
                  (
                    raft_peer_judged_state_age_seconds
                    and on (cluster, job, instance, peer)
                    raft_peer_judged_state{state=~"stalled|offline|recovering"} == 1
                  )
                  > bool on (cluster, job, instance) group_left ()
                  raft_exporter_threshold_seconds{threshold="join_grace"}
                )
                * on (cluster, job, instance) group_left ()
                instance:raft_reporter_credible:bool
              )
              or
              0 * cluster_peer:raft_voter:bool
            ) * 2
            > bool on (cluster) group_left ()
            cluster:raft_reporters_credible:sum
          )
          * on (cluster, peer)
          (cluster_peer:raft_override:max == bool 0)

      - record: cluster_peer:raft_voter_missing:bool
        expr: >
          cluster_peer:raft_voter:bool
          * on (cluster, peer)
          (cluster_peer:raft_voter_online:bool == bool 0)
          * on (cluster, peer)
          (cluster_peer:raft_override:max == bool 0)

      - record: cluster_peer:raft_voter_excused:bool
        expr: >
          (
            cluster_peer:raft_voter:bool
            * on (cluster, peer)
            cluster_peer:raft_override:max
            unless on (cluster, peer)
            raft_peer_override{state="online"} == 1
          )
          or
          0 * cluster_peer:raft_voter:bool

      - record: cluster:raft_voters:sum
        expr: sum by (cluster) (cluster_peer:raft_voter:bool) > 0

      - record: cluster:raft_voters_online:sum
        expr: sum by (cluster) (cluster_peer:raft_voter_online:bool)

      - record: cluster:raft_voters_down:sum
        expr: sum by (cluster) (cluster_peer:raft_voter_down:bool)

      - record: cluster:raft_quorum:floor
        expr: floor(cluster:raft_voters:sum / 2) + 1

      - record: cluster:raft_failure_tolerance:sum
        expr: cluster:raft_voters_online:sum - cluster:raft_quorum:floor

      - record: cluster:raft_failure_tolerance_possible:sum
        expr: cluster:raft_voters:sum - cluster:raft_quorum:floor

      - record: cluster:raft_margin_lost:sum
        expr: >
          (
            cluster:raft_failure_tolerance_possible:sum
            - sum by (cluster) (cluster_peer:raft_voter_lost:bool)
            - sum by (cluster) (cluster_peer:raft_voter_excused:bool)
          )
          and on (cluster) sum by (cluster) (cluster_peer:raft_voter_lost:bool) > 0

      - record: cluster:raft_margin_missing:sum
        expr: >
          (
            cluster:raft_failure_tolerance_possible:sum
            - sum by (cluster) (cluster_peer:raft_voter_missing:bool)
            - sum by (cluster) (cluster_peer:raft_voter_excused:bool)
          )
          and on (cluster) sum by (cluster) (cluster_peer:raft_voter_missing:bool) > 0

      - record: cluster:raft_settled:bool
        expr: >
          clamp_max((cluster:raft_voters_online:sum == cluster:raft_voters:sum) > 0, 1)
          or
          (cluster:raft_settled:bool == 1 and on (cluster) cluster:raft_reporters:count)
          or
          (cluster:raft_reporters:count offset 1m) > bool 0

      - record: cluster:raft_reporters_with_leader:sum
        expr: >
          sum by (cluster) (
            (raft_node_has_leader >= 0)
            * on (cluster, job, instance)
            instance:raft_reporter_credible:bool
          )

      - record: cluster:raft_leader_silence_seconds:min
        expr: >
          min by (cluster) (
            raft_node_leader_silence_seconds
            and on (cluster, job, instance) instance:raft_reporter_credible:bool == 1
          )

      - record: cluster:raft_leaders:count
        expr: count by (cluster) (cluster_peer:raft_leader_term:max)

      - record: cluster:raft_leader_terms:count
        expr: >
          count by (cluster) (
            count_values by (cluster) ("term", cluster_peer:raft_leader_term:max)
          )

      - record: cluster_peer:raft_log_lag:max
        expr: >
          max by (cluster, peer) (
            clamp_min(
              (raft_node_last_log_index and on (cluster, job, instance) raft_node_role{role="leader"} == 1)
              - on (cluster, job, instance) group_right ()
              raft_peer_last_log_index,
              0
            )
          )

      - record: cluster:raft_last_log_index:deriv1m
        expr: >
          max by (cluster) (
            clamp_min(deriv(raft_node_last_log_index[1m]), 0)
            and on (cluster, job, instance) raft_node_role{role="leader"} == 1
          )

      - record: cluster_peer:raft_log_lag_seconds:max
        expr: >
          cluster_peer:raft_log_lag:max
          / on (cluster) group_left ()
          cluster:raft_last_log_index:deriv1m

  - name: raft.earlier.slow
    interval: 30s
    rules:
      - record: cluster_peer:raft_offline_transitions:increase15m
        expr: >
          quantile by (cluster, peer) (
            0.5,
            increase(raft_peer_transitions_total{to="offline"}[15m])
            and on (cluster, job, instance, peer) raft_peer_transitions_total{to="offline"}
          )

      - record: cluster:raft_leader_changes:increase15m
        expr: quantile by (cluster) (0.5, floor(increase(raft_node_leader_changes_total[15m])))
