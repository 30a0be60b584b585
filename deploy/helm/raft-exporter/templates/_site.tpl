{{/*
The values in `site`, with the labels that identify a cluster as `identity`, as JSON. `helm upgrade --reuse-values` of an
older release has no `site`.
*/}}
{{- define "raft-exporter.site" -}}
{{- $site := deepCopy (.Values.site | default (dict "keepLabels" (list "namespace"))) }}
{{- $_ := set $site "clusterLabel" ($site.clusterLabel | default "cluster") }}
{{- set $site "identity" (prepend ($site.keepLabels | default list) $site.clusterLabel | uniq) | toJson }}
{{- end }}

{{/*
Changes the rule in `rule` for `site`, as `raft-exporter rules` does. It prints nothing.
*/}}
{{- define "raft-exporter.adaptRule" -}}
{{- $rule := .rule }}
{{- $site := .site }}
{{- $expr := $rule.expr | replace "(cluster, namespace" (print "(" (join ", " $site.identity)) }}
{{- with $site.selector }}
  {{- $expr = regexReplaceAll `(^|[^\w:"])(up|raft_\w+)\{` $rule.expr "${1}${2}{#, " }}
  {{- $expr = regexReplaceAll `(^|[^\w:"])(up|raft_\w+)([^\w:{]|$)` $expr "${1}${2}{#}${3}" }}
  {{- $expr = $expr | replace "(cluster, namespace" (print "(" (join ", " $site.identity)) | replace "#" . }}
{{- end }}
{{- $_ := set $rule "expr" $expr }}
{{- if $rule.alert }}
  {{- $matchers := list }}
  {{- $values := list }}
  {{- $place := "" }}
  {{- range $site.identity }}
    {{- $matchers = append $matchers (print . "=%q") }}
    {{- $values = append $values (print "(or $labels." . ` "")`) }}
  {{- end }}
  {{- range rest $site.identity }}
    {{- $place = print $place "{{ with $labels." . " }}{{ . }}/{{ end }}" }}
  {{- end }}
  {{- $place = print $place "{{ or $labels." $site.clusterLabel ` "Raft" }}` }}
  {{- $scope := print `"` (join ", " $matchers) `" ` (join " " $values) }}
  {{- range $name, $text := $rule.annotations }}
    {{- $text = replace `"cluster=%q, namespace=%q" (or $labels.cluster "") (or $labels.namespace "")` $scope $text }}
    {{- $text = replace `{{ with $labels.namespace }}{{ . }}/{{ end }}{{ or $labels.cluster "Raft" }}` $place $text }}
    {{- $_ := set $rule.annotations $name $text }}
  {{- end }}
  {{- with $site.runbookUrl }}
    {{- $_ := set $rule.annotations "runbook_url" (print (trimSuffix "/" .) "#" (lower $rule.alert)) }}
  {{- end }}
  {{- with $site.grafanaUrl }}
    {{- $url := print (trimSuffix "/" .) "/d/raft-cluster?from=now-1h" }}
    {{- $url = print $url "{{ with $labels." $site.clusterLabel " }}&var-cluster={{ urlquery . }}{{ end }}" }}
    {{- if has "namespace" $site.identity }}
      {{- $url = print $url "{{ with $labels.namespace }}&var-namespace={{ urlquery . }}{{ end }}" }}
    {{- end }}
    {{- $_ := set $rule.annotations "dashboard_url" $url }}
  {{- end }}
  {{- range $name, $value := $site.alertLabels }}
    {{- $_ := set $rule.labels $name (replace "{" `{{ "{" }}` $value) }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
The JSON in `text` for `site`, as `raft-exporter dashboards` writes it.
*/}}
{{- define "raft-exporter.adaptDashboard" -}}
{{- $site := .site }}
{{- $text := .text }}
{{- range list "cluster=~" "{{cluster}}" `\"cluster\"` `"cluster":` `"cluster,` ", cluster)" "/cluster=" }}
  {{- $text = replace . (replace "cluster" $site.clusterLabel .) $text }}
{{- end }}
{{- $text = replace "(cluster, namespace" (print "(" (join ", " $site.identity)) $text }}
{{- with $site.selector }}
  {{- $text = replace "job=~" (print (toRawJson . | trimPrefix `"` | trimSuffix `"`) ", job=~") $text }}
{{- end }}
{{- with $site.runbookUrl }}
  {{- $text = replace "${sidecar:raw}/page/runbook.html" (trimSuffix "/" .) $text }}
{{- end }}
{{- $text }}
{{- end }}
