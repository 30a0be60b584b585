{{- $site := include "raft-exporter.site" . | fromJson }}
{{- with .Values.podMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $.Release.Name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "raft-exporter.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- if .namespaces }}
    matchNames:
      {{- toYaml .namespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions:
      - key: {{ .clusterLabel }}
        operator: Exists
  podMetricsEndpoints:
    - port: raft-exporter
      interval: {{ .interval }}
      scrapeTimeout: {{ .scrapeTimeout }}
      {{- if eq (.series | default "all") "small" }}
      params: {series: [small]}
      {{- end }}
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_{{ regexReplaceAll "[^a-zA-Z0-9_]" .clusterLabel "_" }}]
          targetLabel: {{ $site.clusterLabel | quote }}
{{- end }}
{{- end }}
