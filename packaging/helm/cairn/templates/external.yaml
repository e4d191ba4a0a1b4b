{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "cairn.name" . }}
{{- $external := .Values.external }}
{{- if $external.type }}{{ range $id := append (until (int .Values.replicas)) "bootstrap" }}
{{- $isBootstrap := kindIs "string" $id }}
{{- $service := ternary (printf "%s-external" $name) (printf "%s-%v-external" $name $id) $isBootstrap }}
{{- $ownPort := 0 }}
{{- if and $external.firstPort (not $isBootstrap) }}{{ $ownPort = add $external.firstPort $id }}{{ end }}
{{- $port := ternary ($ownPort | default $external.port | default 9094) 9094 (eq $external.type "LoadBalancer") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $service }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cairn.labels" $ | nindent 4 }}
  annotations: {{ toJson $external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ ternary "ClusterIP" $external.type (eq $external.type "TLSRoute") }}
  publishNotReadyAddresses: {{ or (not $isBootstrap) (eq (int $.Values.replicas) 1) }}
  selector:
    {{- if $isBootstrap }}
    {{- include "cairn.labels" $ | nindent 4 }}
    app.kubernetes.io/component: broker
    {{- else }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
    {{- end }}
  ports:
    - name: tcp-external
      port: {{ $port }}
      targetPort: 9094
      {{- if eq $external.type "NodePort" }}{{ with ternary $external.bootstrapNodePort $ownPort $isBootstrap }}
      nodePort: {{ . }}
      {{- end }}{{ end }}
{{- if eq $external.type "TLSRoute" }}
---
apiVersion: {{ quote $external.routeApiVersion }}
kind: TLSRoute
metadata:
  name: {{ $service }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cairn.labels" $ | nindent 4 }}
spec:
  parentRefs: {{ toJson $external.parentRefs }}
  hostnames: [{{ include "cairn.externalHost" (list $ $id) | quote }}]
  rules: [{backendRefs: [{name: {{ $service }}, port: 9094}]}]
{{- end }}
{{- end }}{{ end }}
