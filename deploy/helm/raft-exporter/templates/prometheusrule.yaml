{{- $site := include "raft-exporter.site" . | fromJson }}
{{- with .Values.prometheusRule }}
{{- if .enabled }}
{{- $file := $.Files.Get "files/raft.alerts.yml" }}
{{- range $name, $_ := $site.severities }}
  {{- if not (contains (printf "- alert: %s\n" $name) $file) }}
    {{- fail (printf "site.severities: unknown alert %q: docs/alerting.md lists the alerts" $name) }}
  {{- end }}
{{- end }}
# Written by the chart raft-exporter {{ $.Chart.Version }}.
#
{{ regexFind `^(#.*\n)*` $file | trim }}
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
    {{- $groups := ($file | fromYaml).groups }}
    {{- range $groups }}
    {{- range .rules }}
    {{- include "raft-exporter.adaptRule" (dict "rule" . "site" $site) }}
    {{- end }}
    {{- end }}
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
