{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.tls.issuerRef }}
{{- $names := list }}{{ $addresses := list }}
{{- range include "cairn.hosts" . | fromYamlArray }}
{{- if regexMatch "^[0-9.]+$" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "cairn.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
spec:
  secretName: {{ include "cairn.name" . }}-tls
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ include "cairn.name" . }}
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames: {{- toYaml $names | nindent 4 }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
{{- end }}
