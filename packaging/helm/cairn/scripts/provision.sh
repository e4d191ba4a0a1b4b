#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Applies the topics, users and ACLs of the values. It can be repeated, and deletes nothing.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh

has_all_brokers() {
  ((SECONDS < 600)) || refuse "not all brokers are running after 10 minutes; nothing was applied"
  (($(cairn --timeout 5 cluster info --json | jq --slurp '[.[].brokers[] | select(.fenced | not)] | length') >= $(setting .pools.broker.count)))
}

# words FILTER: sets the array `words` to the strings that the filter yields.
words() { mapfile -d '' words < <(setting --join-output "($1) | tostring + \"\\u0000\""); }

apply_topic() {
  local topic=".topics[$1]" name partitions replicas existing
  name=$(setting "$topic.name") partitions=$(setting "$topic.partitions // 0") replicas=$(setting "$topic.replicas // 0")
  words "$topic.config // {} | to_entries[] | \"--config=\\(.key)=\\(.value)\""
  existing=$(jq --compact-output --arg name "$name" '.[] | select(.topic == $name)' <<<"$all_topics")
  if [ -z "$existing" ]; then
    ((partitions == 0)) || words+=(--partitions "$partitions")
    ((replicas == 0)) || words+=(--replicas "$replicas")
    cairn topic create "${words[@]}" -- "$name"
    return
  fi
  ((partitions == 0 || partitions == $(jq .partitions <<<"$existing"))) || words+=(--partitions "$partitions")
  ((${#words[@]} == 0)) || cairn topic alter "${words[@]}" -- "$name"
  ((replicas == 0 || replicas == $(jq .replicas <<<"$existing"))) ||
    cairn cluster reassign --topic="$name" --replication-factor "$replicas" --wait
}

apply_acl() {
  words ".acls[$1]"' | (if .deny then "deny" else "allow" end), "--principal=\(.principal)", "--operation=\(.operations[])",
    "--topic=\(.topic // empty)", "--group=\(.group // empty)", "--transactional-id=\(.transactionalId // empty)",
    "--host=\(.host // empty)", (select(.cluster) | "--cluster"), (select(.prefix) | "--prefix")'
  cairn acl "${words[@]}"
}

connect
await "all brokers" has_all_brokers
all_topics=$(cairn topic list --internal --json)
for index in $(setting '.topics | keys[]'); do apply_topic "$index"; done
for index in $(setting '.users | keys[]'); do cairn user set -- "$(setting ".users[$index].name")" <"/etc/cairn/users/$index"; done
for index in $(setting '.acls | keys[]'); do apply_acl "$index"; done
