# ../monitoring for a new installation: fewer samples, and no recording rules. All alerts and dashboards work with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../monitoring
patches:
  - target: {kind: PodMonitor}
    patch: |
      - {op: replace, path: /spec/podMetricsEndpoints/0/interval, value: 15s}
      - {op: add, path: /spec/podMetricsEndpoints/0/params, value: {series: [small]}}
  - target: {kind: PrometheusRule}
    patch: |
      - {op: remove, path: /spec/groups/0} # raft.rules
      - {op: remove, path: /spec/groups/0} # raft.sidecars
      - {op: remove, path: /spec/groups/0} # raft.leaders
      - {op: remove, path: /spec/groups/0} # raft.former_members
      - {op: remove, path: /spec/groups/0} # raft.members
      - {op: remove, path: /spec/groups/0} # raft.day
      - {op: remove, path: /spec/groups/0} # raft.older
      - {op: remove, path: /spec/groups/0} # raft.older_warnings
