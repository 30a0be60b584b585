# Raft ports have no authentication, so only the nodes and their sidecars can connect to them. Prometheus and the other
# sidecars can connect to the port of a sidecar.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: raftnode
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: raftnode}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: raftnode}
      ports:
        - {protocol: TCP, port: raft}
        - {protocol: TCP, port: raft-https}
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
      ports:
        - {protocol: TCP, port: raft-https}
    - from:
        - podSelector: {}
      ports:
        - {protocol: TCP, port: http}
