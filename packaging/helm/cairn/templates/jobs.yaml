{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "cairn.name" . }}
{{- $jobs := dict "check" "pre-upgrade,pre-rollback" "test" "test" }}
{{- if or .Values.topics .Values.users .Values.acls }}{{ $_ := set $jobs "provision" "post-install,post-upgrade" }}{{ end }}
{{- range $job, $hooks := $jobs }}
{{- $labels := dict "app.kubernetes.io/name" "cairn-job" "app.kubernetes.io/instance" $name "app.kubernetes.io/component" $job }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so `kubectl apply` needs another name for other values.
  name: {{ $name }}-{{ $job }}-{{ list (omit $.Values "global") $.Chart.Version | toJson | sha256sum | trunc 8 }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ toJson $labels }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ merge (dict) $labels $.Values.podLabels | toJson }}
      # A mesh's proxy ends with the job only if it is a native sidecar.
      annotations: {{ merge (dict "sidecar.istio.io/nativeSidecar" "true" "config.alpha.linkerd.io/proxy-enable-native-sidecar" "true") $.Values.podAnnotations | toJson }}
    spec:
      {{- include "cairn.pod" $ | nindent 6 }}
      restartPolicy: Never
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $job }}
          {{- include "cairn.container" $ | nindent 10 }}
          {{- if eq $job "check" }}
          # The mounted ConfigMap is still that of the running release, so the script and the new values come from here.
          command:
            - bash
            - -c
            - {{ print ($.Files.Get "scripts/common.sh") ($.Files.Get "scripts/check.sh") | toYaml | indent 12 | trim }}
          {{- else }}
          command: [bash, /etc/cairn/chart/{{ $job }}.sh]
          {{- end }}
          env:
            {{- include "cairn.clientEnv" $ | nindent 12 }}
            {{- if eq $job "check" }}
            - {name: NEW_BROKERS, value: "{{ $.Values.replicas }}"}
            - {name: NEW_VOTERS, value: "{{ include "cairn.voterCount" $ }}"}
            - {name: NEW_DEDICATED, value: "{{ $.Values.controllers.dedicated }}"}
            - {name: NEW_SECURITY, value: {{ include "cairn.security" $ }}}
            {{- end }}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 512Mi}}
          volumeMounts:
            {{- include "cairn.mounts" $ | nindent 12 }}
            {{- if and (eq $job "provision") $.Values.users }}
            - {name: users, mountPath: /etc/cairn/users, readOnly: true}
            {{- end }}
      volumes:
        {{- include "cairn.volumes" (list $ (ternary "hook" "job" (eq $job "check"))) | nindent 8 }}
        {{- if and (eq $job "provision") $.Values.users }}
        - name: users
          projected:
            sources:
              {{- range $index, $user := $.Values.users }}
              - secret: {name: {{ quote $user.secret }}, items: [{key: {{ $user.key | default "password" | quote }}, path: "{{ $index }}"}]}
              {{- end }}
        {{- end }}
{{- end }}
