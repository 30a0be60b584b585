# An example: three raftnodes (observer/cmd/raftnode) with their sidecars. For your own service, copy the sidecar from
# statefulset.yaml, and raft-exporter.yml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - statefulset.yaml
  - services.yaml
  - networkpolicy.yaml
  - poddisruptionbudget.yaml
  - ../monitoring-small
configMapGenerator:
  # A change of the file restarts the pods. To reload it without a restart, see README.md.
  - name: raft-exporter
    files: [raft-exporter.yml]
images:
  # Set your own images, built with `docker build .` and `docker build observer`.
  - {name: raft-exporter, newName: registry.example.org/raft-exporter, newTag: 0.12.0}
  - {name: raftnode, newName: registry.example.org/raftnode, newTag: 0.12.0}
