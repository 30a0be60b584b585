{{- $site := include "raft-exporter.site" . | fromJson }}
{{- with .Values.prometheusRule }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $.Release.Name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "raft-exporter.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- /* Read and written anew: no file is a template here, for the braces in them are Prometheus' own. */}}
    {{- $groups := ($.Files.Get "files/raft.alerts.yml" | fromYaml).groups }}
    {{- range $groups }}
    {{- range .rules }}
    {{- include "raft-exporter.adaptRule" (dict "rule" . "site" $site) }}
    {{- end }}
    {{- end }}
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
