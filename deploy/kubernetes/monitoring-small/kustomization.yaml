# ../monitoring for a new installation: fewer samples. All alerts and dashboards work with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../monitoring
patches:
  - target: {kind: PodMonitor}
    patch: |
      - {op: replace, path: /spec/podMetricsEndpoints/0/interval, value: 15s}
      - {op: add, path: /spec/podMetricsEndpoints/0/params, value: {series: [small]}}
