#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs before a pod is stopped. The node keeps running until the cluster can do without it, because a rollout deletes a pod
# even while one with a lower number is down. If the StatefulSet was scaled down without check.sh, as by `kubectl apply`,
# the node keeps running until it is decommissioned, or until the pod is wanted again. A check that fails permits nothing.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh
exec >/proc/1/fd/2 2>&1
# The pod stops as soon as this script ends, also with an error.
set +e

index=${POD_NAME##*-}
scale=/apis/apps/v1/namespaces/$(setting .namespace)/statefulsets/${POD_NAME%-*}/scale

# The API server rejects the token of a removed release, but also an expired one, and a terminating pod gets no new token.
# A removal also deletes the Service, and a new installation gives it another address.
is_removed() {
  local address
  if address=$(service_address); then
    [ -s $known_address ] && [ "$address" != "$(<$known_address)" ]
  else
    getent hosts kubernetes.default.svc >/dev/null && ! service_address >/dev/null  # unless DNS fails
  fi
}

# Zero replicas stop the whole cluster. After a response that does not give the number, the last known one counts.
wanted=
read_scale() {
  local response body replicas
  response=$(api "$scale" --no-fail --retry 0 --write-out '\n%{http_code}')
  body=${response%$'\n'*}
  case ${response##*$'\n'} in
    200) replicas=$(jq 'select(.kind == "Scale") | .spec.replicas // 0' <<<"$body") ;;
    404) replicas=$(jq 'select(.reason == "NotFound" and .details.kind == "statefulsets") | 0' <<<"$body") ;;
    401 | 403) is_removed && replicas=0 ;;
  esac
  if [[ ${replicas-} =~ ^[0-9]+$ ]]; then
    wanted=$replicas
  else
    say "the number of replicas is unknown: the API server's status is ${response##*$'\n'}"
  fi
}

# Whether the server has not started, or serves no clients and has no quorum leader. A voter that has lost contact with its
# leader still reports that leader's ID, in the state `prospective`. curl's exit code 7 is a refused connection.
is_idle() {
  local metrics
  ! (: </dev/tcp/127.0.0.1/9092) 2>/dev/null || return 1
  metrics=$(curl --silent --max-time 5 --noproxy '*' --header @- 127.0.0.1:9404/metrics \
    <<<"Authorization: Bearer ${KAFKA_CAIRN_HTTP_METRICS_TOKEN-}")
  (($? == 7)) || grep --quiet --extended-regexp '^kafka_server_raft_metrics_current_(leader -1$|state_info.*"prospective")' <<<"$metrics"
}

# An election takes seconds, and it may need this node's vote.
idle_since=
stays_idle() {
  is_idle || { idle_since= && return 1; }
  ((SECONDS - ${idle_since:=$SECONDS} >= 20)) && say "the node serves no clients and has no quorum leader"
}

# Apart from a yes, only a node that the cluster does not know, and an image without the command, permit the stop.
is_dispensable() {
  local brokers output code
  brokers=$(setting '[range(.pools.broker.count) as $id | "\(.name)-\($id).\(.domain):9092"] | join(",")')
  output=$(cairn --bootstrap "$brokers,127.0.0.1:9092" cluster can-stop $(($(setting ".pools.$POOL.firstId") + index)) \
    --ignore-unavoidable --wait 25 --allow-if-down 20 2>&1)
  code=$?
  echo "$output"
  ((code == 2)) || return $code
  [[ $output == *"there is no node"* ]] || { output=$(cairn cluster --help) && [[ $output != *can-stop* ]]; }
}

was_scaled_away=false
may_stop() {
  read_scale
  [ -n "$wanted" ] || ((SECONDS >= 120)) || return 1
  connect || [ "$wanted" = 0 ] || return 1
  if ((${wanted:-0} > 0 && index >= wanted)); then
    was_scaled_away=true
    [ "$POOL" = broker ] && check_shrink "$wanted" && decommission "$index"
    return
  fi
  if $was_scaled_away && [ "$POOL" = broker ]; then cairn cluster decommission "$index" --cancel; fi
  was_scaled_away=false
  [ "$wanted" = 0 ] || stays_idle || is_dispensable
}

[ -e /var/lib/cairn/meta.properties ] || exit 0
# The address from the pod's start may have come from an outdated DNS cache.
api "$scale" --retry 0 >/dev/null && record_service_address
await "the cluster to do without this node: start or delete the pods that are down; if it was scaled away, for its decommission. \
To stop it regardless: kubectl exec $POD_NAME -- bash -c 'kill 1'" may_stop
