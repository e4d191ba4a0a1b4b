{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "cairn.name" . }}
{{- /* Pods restart when these change. The number of brokers is not among them, so scaling restarts no pod. */}}
{{- $settings := pick .Values "config" "clusterDomain" "rackFromNodeLabel" }}
{{- $_ := set $settings "external" (pick .Values.external "type" "host" "hosts" "port" "firstPort") }}
{{- $_ := set $settings "voters" (ternary 0 .Values.controllers.count .Values.controllers.dedicated) }}
{{- $_ := set $settings "chart" .Chart.Version }}
{{- range $role, $pool := include "cairn.pools" . | fromYaml }}
{{- $selector := include "cairn.labels" $ | fromYaml | merge (dict "app.kubernetes.io/component" $role) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $pool.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ toJson $selector }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ $pool.count }}
  # Forming the cluster needs all controllers, so pods that start one at a time would never become ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ toJson $selector }}}
  template:
    metadata:
      labels: {{ merge (dict) $selector $.Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/settings" (toJson $settings | sha256sum)) $.Values.podAnnotations | toJson }}
    spec:
      {{- include "cairn.pod" $ | nindent 6 }}
      serviceAccountName: {{ $name }}
      # An ordinary stop takes a second or two. Only stop.sh can need this long.
      terminationGracePeriodSeconds: {{ int64 $.Values.drainTimeoutSeconds }}
      {{- with $.Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" $.Values.requireSpread }}
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {{ toJson $selector }}}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway  # a machine may have no zone
          labelSelector: {matchLabels: {{ toJson $selector }}}
      containers:
        - name: cairn
          {{- include "cairn.container" $ | nindent 10 }}
          command: [bash, /etc/cairn/chart/start.sh]
          lifecycle:
            preStop: {exec: {command: [bash, /etc/cairn/chart/stop.sh]}}
          env:
            - {name: POOL, value: {{ $role }}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- if $.Values.auth.enabled }}
            - {name: CAIRN_NODE_PASSWORD_FILE, value: /etc/cairn/passwords/node-password}
            {{- end }}
            {{- with $.Values.monitoring.tokenSecret }}
            - {name: KAFKA_CAIRN_HTTP_METRICS_TOKEN, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: token}}}
            {{- end }}
            {{- include "cairn.clientEnv" $ | nindent 12 }}
          {{- if and (eq $role "broker") ($.Values.tieredStorage).secret }}
          envFrom: [{secretRef: {name: {{ $.Values.tieredStorage.secret | quote }}}}]
          {{- end }}
          ports:
            {{- if eq $role "broker" }}
            - {name: internal, containerPort: 9091}
            - {name: clients, containerPort: 9092}
            - {name: external, containerPort: 9094}
            {{- end }}
            - {name: controllers, containerPort: 9093}
            - {name: metrics, containerPort: 9404}
          # start.sh may wait for an address, a certificate or an operator.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 2, failureThreshold: 43200}
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          # Rollouts and evictions wait until the pod's own replicas are in sync.
          readinessProbe:
            httpGet: {path: "/health/in-sync?min_uptime_seconds={{ $.Values.restartDelaySeconds }}", port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson $.Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            {{- include "cairn.mounts" $ | nindent 12 }}
      volumes: {{- include "cairn.volumes" (list $ "node") | nindent 8 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ $pool.storage }}}}
{{- if gt (int $pool.count) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $pool.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ toJson $selector }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ toJson $selector }}}
{{- end }}
{{- end }}
