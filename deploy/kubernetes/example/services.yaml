# A StatefulSet requires this Service.
apiVersion: v1
kind: Service
metadata:
  name: raftnode
  labels: {app.kubernetes.io/name: raftnode}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: raftnode}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: raft-https, port: 19641, targetPort: raft-https}
---
# The Raft addresses of the nodes. A restarted pod has a new IP address, and DNS servers return the old one for up to half a
# minute. The address of its Service stays the same. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: raftnode-0
  labels: {app.kubernetes.io/name: raftnode}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: raftnode-0}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: raft-https, port: 19641, targetPort: raft-https}
---
apiVersion: v1
kind: Service
metadata:
  name: raftnode-1
  labels: {app.kubernetes.io/name: raftnode}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: raftnode-1}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: raft-https, port: 19641, targetPort: raft-https}
---
apiVersion: v1
kind: Service
metadata:
  name: raftnode-2
  labels: {app.kubernetes.io/name: raftnode}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: raftnode-2}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: raft-https, port: 19641, targetPort: raft-https}
---
# For the clients of the service.
apiVersion: v1
kind: Service
metadata:
  name: raftnode-http
  labels: {app.kubernetes.io/name: raftnode}
spec:
  selector: {app.kubernetes.io/name: raftnode}
  ports:
    - {name: http, port: 80, targetPort: http}
