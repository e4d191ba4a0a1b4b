#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs before a pod is stopped. If the StatefulSet was scaled down without check.sh, as by `kubectl apply`, the node keeps
# running until it is decommissioned, or until the pod is wanted again. Any other stop proceeds at once.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh
exec >/proc/1/fd/2 2>&1

index=${POD_NAME##*-}
scale=/apis/apps/v1/namespaces/$(setting .namespace)/statefulsets/${POD_NAME%-*}/scale

# Zero replicas stop the whole cluster, and so does the removal of the release, after which the request is rejected.
# While the API is unreachable, the last response counts.
wanted=0
is_scaled_away() {
  local response
  if response=$(api "$scale"); then
    wanted=$(jq '.spec.replicas // 0' <<<"$response")
  elif (($? == 22)); then
    wanted=0
  fi
  ((wanted > 0 && index >= wanted))
}

may_stop() {
  if ! is_scaled_away; then
    [ "$POOL" != broker ] || cairn cluster decommission "$index" --cancel || true
    return 0
  fi
  [ "$POOL" = broker ] && check_shrink "$wanted" && decommission "$index"
}

[ -e /var/lib/cairn/meta.properties ] && is_scaled_away || exit 0
connect
await "the decommission of this node; to keep it, raise the number of replicas again" may_stop
