# Example rules for an objective of 99.9 % over 30 days, with a burn-rate alert. See docs/availability.md.
groups:
  - name: raft.objective
    interval: 15s
    rules:
      # The share of the time in which writes were blocked. It has no value in unknown time.
      # The median ignores a sidecar that is only cut off. The "and" lines omit one that is down, or has just returned.
      - record: cluster:raft_writes_blocked:ratio
        expr: |
          quantile by (cluster) (0.5,
            irate(raft_cluster_writes_blocked_seconds_total[150s])
            and raft_cluster_writes_blocked_seconds_total
            and raft_cluster_writes_blocked_seconds_total offset 15s
          )
      # The same, but unknown time counts as bad. The rule names the cluster, so it works even without any target.
      # In the rule's first two minutes, unknown time is not bad, because Prometheus may not have scraped yet.
      - record: cluster:raft_writes_bad:ratio
        expr: |
          max(cluster:raft_writes_blocked:ratio{cluster="prod"})
          or group(cluster:raft_writes_bad:ratio{cluster="prod"} offset 2m)
          or vector(0)
        labels: {cluster: prod}
      # Each sample stands for 15 s. An average would overrate a short outage while the long windows are not full.
      - alert: RaftErrorBudgetBurn
        expr: |
          (
            15 * sum_over_time(cluster:raft_writes_bad:ratio[1h]) / 3600 > 14.4 * 0.001
            and avg_over_time(cluster:raft_writes_bad:ratio[5m]) > 14.4 * 0.001
          ) or (
            15 * sum_over_time(cluster:raft_writes_bad:ratio[6h]) / 21600 > 6 * 0.001
            and avg_over_time(cluster:raft_writes_bad:ratio[30m]) > 6 * 0.001
          )
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: Writes were blocked or unknown for too long to meet the objective."
          description: >-
            At this rate, the error budget for 30 days lasts less than five days. The dashboard Raft / Cluster shows the outages.
            If it shows none, check the write probe with raft-exporter doctor, and check that Prometheus scrapes the sidecars.
