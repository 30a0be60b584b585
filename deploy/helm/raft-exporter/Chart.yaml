apiVersion: v2
name: raft-exporter
description: Monitoring resources for raft-exporter, and a template that adds its sidecar to other charts
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.29.0-0"
keywords: [raft, prometheus, monitoring, sidecar]
annotations:
  licenses: Apache-2.0
