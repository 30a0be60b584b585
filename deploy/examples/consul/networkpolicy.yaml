# Only Prometheus and the other sidecars can connect to a sidecar. Consul's own ports stay open to all.
# Do not apply it if a policy already selects the servers: add its second rule to that policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: consul-raft-exporter
spec:
  podSelector:
    matchLabels: {raft-cluster: consul}
  policyTypes: [Ingress]
  ingress:
    - ports: # the defaults of the chart hashicorp/consul. Add each other port of your pods
        - {protocol: TCP, port: 8300}
        - {protocol: TCP, port: 8301}
        - {protocol: UDP, port: 8301}
        - {protocol: TCP, port: 8302}
        - {protocol: UDP, port: 8302}
        - {protocol: TCP, port: 8500}
        - {protocol: TCP, port: 8501}
        - {protocol: TCP, port: 8502}
        - {protocol: TCP, port: 8600}
        - {protocol: UDP, port: 8600}
    - ports: [{protocol: TCP, port: 19641}]
      from:
        - podSelector:
            matchLabels: {raft-cluster: consul}
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
