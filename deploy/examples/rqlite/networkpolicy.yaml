# Adds the port of the sidecars to the policy of the chart rqlite/rqlite.
# Do not apply it with networkPolicy.enabled=false: as the only policy of the pods, it blocks all their other ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rqlite-raft-exporter
spec:
  podSelector:
    matchLabels: {raft-cluster: rqlite}
  policyTypes: [Ingress]
  ingress:
    - ports: [{protocol: TCP, port: 19641}]
      from:
        - podSelector:
            matchLabels: {raft-cluster: rqlite}
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
