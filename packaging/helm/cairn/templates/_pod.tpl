{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{- /* The parts of a pod that nodes and jobs share. They meet the Pod Security level "restricted". */}}
{{- define "cairn.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
  {{- with .Values.userId }}
  runAsUser: {{ int64 . }}
  fsGroup: {{ int64 . }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}{{ with get $.Values $field }}
{{ dict $field . | toYaml }}
{{- end }}{{ end }}
{{- end }}

{{- define "cairn.container" -}}
image: {{ include "cairn.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* Lets the cairn command in a container reach the cluster. */}}
{{- define "cairn.clientEnv" -}}
{{- $name := include "cairn.name" . }}{{ $domain := include "cairn.domain" . -}}
- {name: CAIRN_BOOTSTRAP, value: "{{ $name }}-0.{{ $domain }}:9092,{{ $name }}.{{ $domain }}:9092"}
{{- if .Values.auth.enabled }}
- {name: CAIRN_ADMIN_PASSWORD_FILE, value: /etc/cairn/passwords/admin-password}
- {name: CAIRN_COMMAND_CONFIG, value: /tmp/cairn-client/client.properties}
{{- else if .Values.tls.enabled }}
- {name: CAIRN_COMMAND_CONFIG, value: /etc/cairn/chart/client.properties}
{{- end }}
{{- end }}

{{- define "cairn.mounts" -}}
- {name: chart, mountPath: /etc/cairn/chart, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .Values.tls.enabled }}
- {name: certificates, mountPath: /etc/cairn/certificates, readOnly: true}
{{- end }}
{{- if .Values.auth.enabled }}
- {name: passwords, mountPath: /etc/cairn/passwords, readOnly: true}
{{- end }}
{{- end }}

{{- /* Takes the root and "node", "job" or "hook". A hook can run before the release's objects exist. */}}
{{- define "cairn.volumes" -}}
{{- $root := first . }}{{ $name := include "cairn.name" $root }}{{ $isNode := eq (last .) "node" }}{{ $optional := eq (last .) "hook" -}}
- {name: chart, configMap: {name: {{ $name }}, optional: {{ $optional }}}}
- {name: tmp, emptyDir: {}}
{{- with $root.Values.tls }}{{ if .enabled }}
{{- $secret := .existingSecret | default (printf "%s-tls" $name) }}
- name: certificates
  projected:
    sources:
      - secret: {name: {{ .caSecret | default $secret | quote }}, optional: {{ $optional }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- if $isNode }}
      - secret: {name: {{ quote $secret }}, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
      {{- end }}
{{- end }}{{ end }}
{{- with $root.Values.auth }}{{ if .enabled }}
- name: passwords
  secret:
    secretName: {{ quote .existingSecret }}
    optional: {{ $optional }}
    items:
      - {key: admin-password, path: admin-password}
      {{- if $isNode }}
      - {key: node-password, path: node-password}
      {{- end }}
{{- end }}{{ end }}
{{- end }}
