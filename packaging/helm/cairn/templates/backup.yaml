{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if (.Values.backup).url }}
{{- $name := include "cairn.name" . }}
{{- $labels := dict "app.kubernetes.io/name" "cairn-backup" "app.kubernetes.io/instance" $name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- with .Values.backup.serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace }}
  labels: {{ toJson $labels }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace }}
  labels: {{ toJson $labels }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge (dict) $labels .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "cairn.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-backup
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      containers:
        - name: backup
          {{- include "cairn.container" . | nindent 10 }}
          command: [bash, /etc/cairn/chart/backup.sh]
          args: {{ prepend (.Values.backup.options | default list) .Values.backup.url | toJson }}
          env:
            {{- include "cairn.clientEnv" . | nindent 12 }}
          {{- with .Values.backup.secret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
          volumeMounts:
            {{- include "cairn.mounts" . | nindent 12 }}
      volumes:
        {{- include "cairn.volumes" (list . "job") | nindent 8 }}
{{- end }}
