#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Starts the node of this pod, once its address and certificate exist.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh
trap 'exit 0' TERM

index=${POD_NAME##*-}
host=$POD_NAME.$(setting .domain)

is_in_release() { ((index < $(setting ".pools.$POOL.count"))); }
may_start() { [ "$(setting --arg pod "$POD_NAME" 'any(.stopped[]; . == $pod)')" = false ]; }

is_certified() {
  local check=-checkhost
  [[ ! $1 =~ ^[0-9.]+$|: ]] || check=-checkip
  [[ $(openssl x509 -noout -in /etc/cairn/certificates/tls.crt $check "$1") == *"does match"* ]]
}

# Sets external_host and external_port. Kubernetes assigns those that the values do not name.
find_external_address() {
  local service
  external_host=$(setting ".externalAddresses[$index].host")
  external_port=$(setting ".externalAddresses[$index].port")
  [[ -z $external_host || $external_port == 0 ]] || return 0
  service=$(api "/api/v1/namespaces/$(setting .namespace)/services/$POD_NAME-external") || return 1
  if [ "$(setting .externalType)" = NodePort ]; then
    external_host=${external_host:-$HOST_IP}
    ((external_port > 0)) || external_port=$(jq '.spec.ports[0].nodePort' <<<"$service")
  else
    external_host=${external_host:-$(jq --raw-output '.status.loadBalancer.ingress[0] | .hostname // .ip // ""' <<<"$service")}
    ((external_port > 0)) || external_port=$(jq '.spec.ports[0].port' <<<"$service")
  fi
  [ -n "$external_host" ]
}

find_rack() {
  local node
  node=$(api "/api/v1/nodes/$NODE_NAME") || return 1
  ZONE=$(jq --raw-output --arg name "$(setting .rackLabel)" '.metadata.labels[$name] // ""' <<<"$node")
}

# The server takes an empty token to mean that none is required.
[[ ${KAFKA_CAIRN_HTTP_METRICS_TOKEN-unset} == *[![:space:]]* ]] ||
  refuse "the key token of the Secret in monitoring.tokenSecret is empty; put a token there"

# Other nodes and clients could not reach a pod without its Service.
await "the Helm value replicas to include this pod; do not scale the StatefulSet directly" is_in_release
await "the removal of this pod from the Helm value stopped" may_start

hosts=("$host")
if [ "$POOL" = controller ]; then
  roles=controller listeners=CONTROLLER://:9093 advertised=CONTROLLER://$host:9093
else
  roles=broker,controller listeners=CLIENT://:9092,INTERNAL://:9091,CONTROLLER://:9093
  advertised=CLIENT://$host:9092,INTERNAL://$host:9091
  if [ -n "$(setting .externalType)" ]; then
    await "an address of the Service $POD_NAME-external" find_external_address
    hosts+=("$external_host")
    [[ $external_host != *:* ]] || external_host=[$external_host]
    listeners+=,EXTERNAL://:9094 advertised+=,EXTERNAL://$external_host:$external_port
  fi
  [ -z "$(setting .rackLabel)" ] || await "the labels of node $NODE_NAME" find_rack
  [ -z "$ZONE" ] || export KAFKA_BROKER_RACK=$ZONE
fi
if [ "$(setting .security)" != PLAINTEXT ]; then
  for name in "${hosts[@]}"; do await "a certificate that covers $name" is_certified "$name"; done
fi

record_service_address
KAFKA_NODE_ID=$(($(setting ".pools.$POOL.firstId") + index))
export KAFKA_NODE_ID KAFKA_PROCESS_ROLES=$roles KAFKA_LISTENERS=$listeners KAFKA_ADVERTISED_LISTENERS=$advertised
exec /usr/local/lib/cairn/run --config $chart/cairn.yaml
