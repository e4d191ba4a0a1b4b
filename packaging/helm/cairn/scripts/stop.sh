#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs before a pod is stopped. The node keeps running until the cluster can do without it, because a rollout deletes a pod
# even while one with a lower number is down. If the StatefulSet was scaled down without check.sh, as by `kubectl apply`,
# the node keeps running until it is decommissioned, or until the pod is wanted again.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh
exec >/proc/1/fd/2 2>&1

index=${POD_NAME##*-}
scale=/apis/apps/v1/namespaces/$(setting .namespace)/statefulsets/${POD_NAME%-*}/scale

# Zero replicas stop the whole cluster, and so does the removal of the release, after which the request is rejected.
# While the API is unreachable or overloaded, the last response counts.
wanted=
read_scale() {
  local response
  response=$(api "$scale" --write-out '\n%{http_code}') || true
  case ${response##*$'\n'} in
    200) wanted=$(jq '.spec.replicas // 0' <<<"${response%$'\n'*}") ;;
    401 | 403 | 404) wanted=0 ;;
  esac
}

# Only exit code 1 is a no. An image without this command, and a node that the cluster does not know, exit with 2.
is_dispensable() {
  local code=0
  cairn cluster can-stop $(($(setting ".pools.$POOL.firstId") + index)) --ignore-unavoidable --wait 25 --allow-if-down 20 || code=$?
  ((code != 1))
}

was_scaled_away=false
may_stop() {
  read_scale
  [ -n "$wanted" ] || ((SECONDS >= 120)) || return 1
  if ((${wanted:-0} > 0 && index >= wanted)); then
    was_scaled_away=true
    [ "$POOL" = broker ] && check_shrink "$wanted" && decommission "$index"
    return
  fi
  if $was_scaled_away && [ "$POOL" = broker ]; then cairn cluster decommission "$index" --cancel || true; fi
  was_scaled_away=false
  [ "$wanted" = 0 ] || is_dispensable
}

[ -e /var/lib/cairn/meta.properties ] || exit 0
connect
await "the cluster to do without this node: start or delete the pods that are down; if it was scaled away, for its decommission" may_stop
