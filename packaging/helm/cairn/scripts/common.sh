#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Functions of the chart's scripts. cluster.json describes the release.
set -euo pipefail
chart=/etc/cairn/chart

say() { echo "cairn: $*" >&2; }
refuse() { say "$@" && exit 1; }

# setting [JQ OPTION...] FILTER
setting() { jq --raw-output "$@" $chart/cluster.json; }

# api PATH [CURL OPTION...]: reads an object from Kubernetes.
api() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount
  curl --silent --show-error --fail --max-time 5 --retry 2 --noproxy '*' --cacert $account/ca.crt \
    "${@:2}" --header @- "https://kubernetes.default.svc$1" <<<"Authorization: Bearer $(<$account/token)"
}

# The address of the bootstrap Service identifies an installation of the release.
known_address=/tmp/service-address
service_address() { getent hosts "$(setting '"\(.name).\(.domain)"')" | cut --delimiter ' ' --fields 1 | sort; }
record_service_address() {
  local address
  if address=$(service_address); then echo "$address" >$known_address; fi
}

# await WHAT COMMAND...: repeats the command until it succeeds, and says every 10 s what it waits for.
await() {
  local what=$1 said=-10
  shift
  until "$@"; do
    if ((SECONDS >= said + 10)); then say "waiting for $what" && said=$SECONDS; fi
    sleep 2 &
    wait $!
  done
}

# Points the cairn command at the first brokers. The bootstrap Service has no endpoints while no pod is ready.
connect() {
  CAIRN_BOOTSTRAP=$(setting '[range([.pools.broker.count, 3] | min) as $id | "\(.name)-\($id).\(.domain):9092"] | join(",")')
  export CAIRN_BOOTSTRAP
  [ -z "${CAIRN_ADMIN_PASSWORD_FILE-}" ] || /usr/local/lib/cairn/client-files /tmp/cairn-client /etc/cairn/certificates/ca.crt
}

# Fails, with a message, if the brokers that remain cannot hold every topic.
check_shrink() {
  local brokers=$1 topics
  ((brokers >= 3)) || { say "a cluster cannot shrink to fewer than three brokers" && return 1; }
  topics=$(cairn topic list --internal --json | jq --raw-output --argjson brokers "$brokers" \
    '[.[] | select(.replicas > $brokers).topic] | join(", ")') || return 1
  [ -z "$topics" ] || { say "these topics have more than $brokers replicas: $topics; lower that with cairn cluster reassign" && return 1; }
}

# decommission ID: also succeeds if the broker is already removed.
decommission() {
  local registered
  registered=$(cairn cluster info --json | jq --argjson id "$1" 'any(.brokers[]; .id == $id)') || return 1
  [ "$registered" = false ] || cairn cluster decommission "$1"
}
