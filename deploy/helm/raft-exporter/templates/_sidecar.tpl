{{/*
The container of the sidecar, for the pod of a node. Parameters:
  image         the image (required)
  portSecret    the Secret from `raft-exporter setup-pods other`, for TLS, the password and signed reports (required)
  openPort      true in place of portSecret: the port has no TLS and no password
  args          the arguments of `run`; default: --config /etc/raft-exporter/config/raft-exporter.yml
  config        the ConfigMap with raft-exporter.yml (required without args)
  secret        a Secret with further files, such as the server's token, mounted at /etc/raft-exporter/secrets
  store         the name of a volume for the database, mounted at /var/lib/raft-exporter
  restartTime   how long a pod may be away without a notification; default: cluster.restart_time of the ConfigMap, or 5m
  writeProbe    true turns on the write probe, for Vault, OpenBao, Consul and Nomad; default: node.api.write_probe of the ConfigMap, or off
  resources     the resources of the container
The pod also needs the volumes of raft-exporter.sidecarVolumes, with the same parameters, and the label raft-cluster.
*/}}
{{- define "raft-exporter.container" -}}
{{- if eq (not .portSecret) (ne (toString .openPort) "true") }}
{{- fail "raft-exporter.container: expected either portSecret, with the Secret from `raft-exporter setup-pods other`, or openPort true" }}
{{- end -}}
- name: raft-exporter
  image: {{ required "raft-exporter.container: image is required" .image | quote }}
  command: # restart the sidecar inside its container: a container that exits makes the pod unready
    - sh
    - -c
    - >-
      {{- if not (or .restartTime .args) }}
      grep -qs '^[^#]*restart_time' /etc/raft-exporter/config/raft-exporter.yml && unset RAFT_EXPORTER_RUN_RESTART_TIME;
      {{- end }}
      trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; sleep 180 & wait $!; done
    - raft-exporter
  args:
    - run
    {{- if .portSecret }}
    - --secret-dir
    - /etc/raft-exporter-secret
    {{- end }}
    {{- if .args }}
    {{- toYaml .args | nindent 4 }}
    {{- else }}
    - --config
    - /etc/raft-exporter/config/raft-exporter.yml
    {{- end }}
  env:
    - name: RAFT_EXPORTER_RUN_RESTART_TIME # a pod that is back within this time sends no notification
      value: {{ .restartTime | default "5m" | quote }}
    {{- if .writeProbe }}
    - name: RAFT_EXPORTER_RUN_WRITE_PROBE # a write that changes no data, about every 5 s
      value: {{ .writeProbe | quote }}
    {{- end }}
  ports:
    - name: {{ if .portSecret }}raft-https{{ else }}raft-exporter{{ end }}
      containerPort: 19641
  {{- /* No probes: one that fails makes the pod unready. */}}
  resources:
    {{- if .resources }}
    {{- toYaml .resources | nindent 4 }}
    {{- else }}
    requests:
      cpu: 50m
      memory: 96Mi
    limits:
      memory: 256Mi
    {{- end }}
  securityContext:
    runAsNonRoot: true
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]
    seccompProfile:
      type: RuntimeDefault
  volumeMounts:
    - name: raft-exporter-observer
      mountPath: /run/raft-exporter
    {{- if not .args }}
    - name: raft-exporter-config
      mountPath: /etc/raft-exporter/config
      readOnly: true
    {{- end }}
    {{- if .portSecret }}
    - name: raft-exporter-secret
      mountPath: /etc/raft-exporter-secret
      readOnly: true
    {{- end }}
    {{- if .secret }}
    - name: raft-exporter-secrets
      mountPath: /etc/raft-exporter/secrets
      readOnly: true
    {{- end }}
    {{- if .store }}
    - name: {{ .store }}
      mountPath: /var/lib/raft-exporter
    {{- end }}
{{- end }}

{{/*
The same container for initContainers. The node then does not start while the image of the sidecar is missing.
*/}}
{{- define "raft-exporter.sidecar" -}}
{{ include "raft-exporter.container" . }}
  restartPolicy: Always
{{- end }}

{{/*
The volumes of the pod. The node also starts without the ConfigMap and the Secrets. If it embeds the observer, mount
raft-exporter-observer at /run/raft-exporter in its container.
*/}}
{{- define "raft-exporter.sidecarVolumes" -}}
- name: raft-exporter-observer
  emptyDir:
    medium: Memory
    sizeLimit: 1Mi
{{- if not .args }}
- name: raft-exporter-config
  configMap:
    name: {{ required "raft-exporter.sidecarVolumes: config or args is required" .config }}
    optional: true
{{- end }}
{{- if .portSecret }}
- name: raft-exporter-secret
  secret:
    secretName: {{ .portSecret }}
    optional: true
{{- end }}
{{- if .secret }}
- name: raft-exporter-secrets
  secret:
    secretName: {{ .secret }}
    defaultMode: 0440
    optional: true
{{- end }}
{{- end }}
