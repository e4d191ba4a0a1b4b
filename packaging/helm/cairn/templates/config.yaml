{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- $name := include "cairn.name" . }}
{{- $domain := include "cairn.domain" . }}
{{- $pools := include "cairn.pools" . | fromYaml }}
{{- $security := include "cairn.security" . }}

{{- $quorum := $pools.controller | default $pools.broker }}
{{- $voters := list }}
{{- range $index := until (include "cairn.voterCount" . | int) }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" (add $quorum.firstId $index) $quorum.name $index $domain) }}
{{- end }}
{{- $config := dict
  "log.dirs" "/var/lib/cairn"
  "cairn.http.listener" ":9404"
  "controller.quorum.voters" (join "," $voters)
  "cairn.roles.from.voters.enable" true
  "inter.broker.listener.name" "INTERNAL"
  "listener.security.protocol.map" (printf "CLIENT:%[1]s,EXTERNAL:%[1]s,INTERNAL:%[1]s,CONTROLLER:%[1]s" $security)
  "default.replication.factor" 3
  "cairn.default.replication.factor.fit.enable" (eq (int .Values.replicas) 1)
  "min.insync.replicas" 2
  "cairn.balancer.settle.ms" (mul .Values.restartDelaySeconds 1000) }}
{{- if .Values.tls.enabled }}
{{- $_ := set $config "ssl.keystore.location" "/etc/cairn/certificates/tls.crt" }}
{{- $_ := set $config "cairn.ssl.keystore.key.location" "/etc/cairn/certificates/tls.key" }}
{{- $_ := set $config "ssl.truststore.location" "/etc/cairn/certificates/ca.crt" }}
{{- end }}
{{- with (.Values.tieredStorage).url }}{{ $_ := set $config "cairn.remote.storage.url" . }}{{ end }}
{{- range $key, $value := .Values.config }}{{ $_ := set $config $key $value }}{{ end }}

{{- $addresses := list }}
{{- with .Values.external }}{{ if .type }}{{ range $id := until (int $.Values.replicas) }}
{{- $port := $.Values.external.firstPort | empty | ternary $.Values.external.port (add $.Values.external.firstPort $id) }}
{{- $addresses = append $addresses (dict "host" (include "cairn.externalHost" (list $ $id)) "port" $port) }}
{{- end }}{{ end }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
data:
  cairn.yaml: | {{- toYaml $config | nindent 4 }}
  cluster.json: |
    {{- dict "name" $name "namespace" .Release.Namespace "domain" $domain "pools" $pools "voters" (len $voters) "security" $security
      "externalType" .Values.external.type "externalAddresses" $addresses "rackLabel" .Values.rackFromNodeLabel "stopped" .Values.stopped
      "topics" .Values.topics "users" .Values.users "acls" .Values.acls | toPrettyJson | nindent 4 }}
  {{- if eq $security "SSL" }}
  client.properties: |
    security.protocol=SSL
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/cairn/certificates/ca.crt
  {{- end }}
  {{- (.Files.Glob "scripts/{common,start,stop,provision,test,backup}.sh").AsConfig | nindent 2 }}
