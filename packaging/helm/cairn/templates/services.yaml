{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "cairn.name" . }}
# Clients bootstrap here.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: {{ eq (int .Values.replicas) 1 }}
  selector:
    {{- include "cairn.labels" . | nindent 4 }}
    app.kubernetes.io/component: broker
  ports: [{name: tcp-clients, port: 9092}]
---
# Lists every pod once, for monitoring.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-pods
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "cairn.labels" . | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "cairn.labels" . | nindent 4 }}
  ports: [{name: metrics, port: 9404}]
{{- range $role, $pool := include "cairn.pools" . | fromYaml }}{{ range $index := until (int $pool.count) }}
---
# The address of a Service outlasts its pod, so no DNS cache can hold an old one.
apiVersion: v1
kind: Service
metadata:
  name: {{ $pool.name }}-{{ $index }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cairn.labels" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $pool.name }}-{{ $index }}}
  ports:
    {{- if eq $role "broker" }}
    - {name: tcp-internal, port: 9091}
    - {name: tcp-clients, port: 9092}
    {{- end }}
    - {name: tcp-controllers, port: 9093}
{{- end }}{{ end }}
