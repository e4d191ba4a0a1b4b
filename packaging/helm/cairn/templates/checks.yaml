{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* What the schema cannot express. A request for protection is refused if it would have no effect. */}}
{{- with .Values }}
{{- if eq (int .replicas) 2 }}{{ fail "replicas: two brokers survive no failure; use 1, or at least 3" }}{{ end }}
{{- if and .controllers.dedicated (lt (int .replicas) 3) }}{{ fail "controllers.dedicated needs replicas of at least 3" }}{{ end }}
{{- if and (eq (int .controllers.count) 1) (gt (int .replicas) 1) }}{{ fail "controllers.count: one controller survives no failure; use 3" }}{{ end }}
{{- if and (not .controllers.dedicated) (gt (int .controllers.count) (int .replicas)) (eq (mod (int .replicas) 2) 0) }}
{{- fail "controllers.count exceeds replicas, which leaves an even number of controllers; lower it" }}
{{- end }}
{{- if and .tls.enabled (eq (empty .tls.existingSecret) (empty .tls.issuerRef)) }}{{ fail "tls.enabled needs either tls.existingSecret or tls.issuerRef" }}{{ end }}
{{- if and (not .tls.enabled) (or .tls.existingSecret .tls.issuerRef .tls.caSecret) }}{{ fail "tls names a Secret or an issuer, but tls.enabled is false; set it to true" }}{{ end }}
{{- if and .auth.enabled (not .tls.enabled) }}{{ fail "auth.enabled needs tls.enabled" }}{{ end }}
{{- if and .auth.enabled (not .auth.existingSecret) }}{{ fail "auth.enabled needs auth.existingSecret, with the keys admin-password and node-password" }}{{ end }}
{{- if and (not .auth.enabled) (or .auth.existingSecret .users .acls) }}{{ fail "auth.existingSecret, users and acls need auth.enabled" }}{{ end }}
{{- if and (hasKey .config "cairn.http.metrics.token") (or .monitoring.serviceMonitor .monitoring.tokenSecret) }}
{{- fail "config.cairn.http.metrics.token excludes monitoring.serviceMonitor and monitoring.tokenSecret; remove it, and use monitoring.tokenSecret" }}
{{- end }}
{{- range $index, $acl := .acls }}
{{- if ne (len (pick $acl "topic" "group" "transactionalId" "cluster")) 1 }}{{ fail (printf "acls[%d] needs exactly one of topic, group, transactionalId and cluster" $index) }}{{ end }}
{{- end }}
{{- range $key := list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "listener.security.protocol.map" "inter.broker.listener.name" "controller.listener.names" "controller.quorum.voters" "controller.quorum.bootstrap.servers" "log.dir" "log.dirs" "metadata.log.dir" "cairn.http.listener" }}
{{- if hasKey $.Values.config $key }}{{ fail (printf "config.%s is set by the chart; remove it" $key) }}{{ end }}
{{- end }}
{{- end }}
{{- with .Values.external }}
{{- if and (not .type) (or .host .hosts .port .firstPort) }}{{ fail "external has a host or a port, but external.type is empty; choose one" }}{{ end }}
{{- if and .port .firstPort }}{{ fail "external.port and external.firstPort exclude each other; remove one" }}{{ end }}
{{- if and .hosts (lt (len .hosts) (int $.Values.replicas)) }}{{ fail "external.hosts needs one host for each of replicas" }}{{ end }}
{{- if and .port .host (not .hosts) (not (contains "{id}" .host)) (gt (int $.Values.replicas) 1) }}
{{- fail "external.host and external.port give all brokers one address; put {id} in the host, or use external.firstPort" }}
{{- end }}
{{- if and (eq .type "ClusterIP") (not (or .host .hosts)) }}{{ fail "external.type ClusterIP needs external.host" }}{{ end }}
{{- if and (has .type (list "ClusterIP" "LoadBalancer")) .host (not .hosts) (not .firstPort) (not (contains "{id}" .host)) (gt (int $.Values.replicas) 1) }}
{{- fail "external.host gives all brokers one address; put {id} in it, or set external.firstPort" }}
{{- end }}
{{- if and .type $.Values.tls.issuerRef (not (or .host .hosts)) }}{{ fail "tls.issuerRef needs external.host, because the certificate must name it" }}{{ end }}
{{- if and (eq .type "TLSRoute") (not (and $.Values.tls.enabled .parentRefs .port (contains "{id}" .host))) }}
{{- fail "external.type TLSRoute needs tls.enabled, external.parentRefs, external.port, and external.host with {id}" }}
{{- end }}
{{- end }}
