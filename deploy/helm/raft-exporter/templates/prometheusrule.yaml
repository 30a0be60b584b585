{{- $site := include "raft-exporter.site" . | fromJson }}
{{- with .Values.prometheusRule }}
{{- if .enabled }}
{{- $withoutInhibition := .withoutInhibition }}
{{- $exceptions := $.Files.Get "files/without-inhibition.yml" | fromYaml }}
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
    {{- if and $withoutInhibition (hasKey $exceptions .alert) }}
    {{- $_ := set . "expr" (printf "(\n%s\n)\n%s" (trim .expr | indent 2) (get $exceptions .alert)) }}
    {{- end }}
    {{- include "raft-exporter.adaptRule" (dict "rule" . "site" $site) }}
    {{- if and $withoutInhibition (eq (dig "labels" "severity" "" .) "warning") (dig "labels" "check" "" .) }}
    {{- $own := printf "raft_check=%q" .labels.check }}
    {{- $_ := set . "expr" (replace $own (print $own `, raft_part_of=""`) .expr) }}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
