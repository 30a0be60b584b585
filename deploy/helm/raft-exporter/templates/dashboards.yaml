{{- $site := include "raft-exporter.site" . | fromJson }}
{{- with .Values.dashboards }}
{{- if .enabled }}
{{- range $path, $_ := $.Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-dashboard-{{ base $path | trimSuffix ".json" | trimPrefix "raft-" }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "raft-exporter.labels" $ | nindent 4 }}
    {{- with $.Values.dashboards.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.Values.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $path }}: |
    {{- include "raft-exporter.adaptDashboard" (dict "text" ($.Files.Get $path) "site" $site) | trimSuffix "\n" | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
