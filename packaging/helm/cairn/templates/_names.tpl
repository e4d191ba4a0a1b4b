{{- /* SPDX-License-Identifier: Apache-2.0 */}}

{{- define "cairn.name" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{- define "cairn.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- /* The labels of every node. They have no version, because selectors and claims cannot change. */}}
{{- define "cairn.labels" -}}
app.kubernetes.io/name: cairn
app.kubernetes.io/instance: {{ include "cairn.name" . }}
{{- end }}

{{- define "cairn.image" -}}
{{- with .Values.image -}}
{{- $tag := kindIs "string" .tag | ternary .tag (int64 .tag) | default $.Chart.AppVersion -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ $tag }}{{ end }}
{{- end -}}
{{- end }}

{{- /* The StatefulSets by role: the brokers, and the controllers if they are dedicated. */}}
{{- define "cairn.pools" -}}
broker: {name: {{ include "cairn.name" . }}, count: {{ .Values.replicas }}, firstId: 0, storage: {{ .Values.storage.size }}}
{{- with .Values.controllers }}{{ if .dedicated }}
controller: {name: {{ include "cairn.name" $ }}-controller, count: {{ .count }}, firstId: 1000, storage: {{ .storageSize }}}
{{- end }}{{ end }}
{{- end }}

{{- define "cairn.voterCount" -}}
{{ ternary .Values.controllers.count (min .Values.controllers.count .Values.replicas) .Values.controllers.dedicated }}
{{- end }}

{{- define "cairn.security" -}}
{{ if .Values.auth.enabled }}SASL_SSL{{ else if .Values.tls.enabled }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- /* Takes the root and a broker ID, or "bootstrap". Empty if the pod has to look its host up. */}}
{{- define "cairn.externalHost" -}}
{{- $external := (first .).Values.external }}{{ $id := last . -}}
{{- if and $external.hosts (not (kindIs "string" $id)) -}}
{{ index $external.hosts $id }}
{{- else -}}
{{ $external.host | replace "{id}" (toString $id) }}
{{- end -}}
{{- end }}

{{- /* Every name that a certificate must cover, as a list. */}}
{{- define "cairn.hosts" -}}
{{- $name := include "cairn.name" . }}{{ $domain := include "cairn.domain" . -}}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) (printf "%s.%s" $name $domain) -}}
{{- range $pool := include "cairn.pools" . | fromYaml }}{{ range $index := until (int $pool.count) -}}
{{- $hosts = append $hosts (printf "%s-%d.%s" $pool.name $index $domain) -}}
{{- end }}{{ end -}}
{{- if .Values.external.type }}{{ range $id := append (until (int .Values.replicas)) "bootstrap" -}}
{{- $hosts = append $hosts (include "cairn.externalHost" (list $ $id)) -}}
{{- end }}{{ end -}}
{{ $hosts | compact | uniq | toYaml }}
{{- end }}
