#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs before an upgrade, after common.sh. Refuses changes that a rollout cannot apply, and decommissions the brokers
# that the upgrade removes. cluster.json is that of the running release.
[ -e /etc/cairn/chart/cluster.json ] || exit 0  # Argo CD also runs this before the first installation

brokers=$(setting .pools.broker.count) voters=$(setting .voters)
[ "$NEW_SECURITY" = "$(setting .security)" ] ||
  refuse "tls.enabled and auth.enabled cannot change pod by pod; uninstall the release, which keeps its volumes, and install it again"
[ "$NEW_DEDICATED" = "$(setting '.pools | has("controller")')" ] || refuse "controllers.dedicated cannot be changed"
if ((NEW_VOTERS < voters)) && [[ $NEW_DEDICATED == true || $NEW_VOTERS != "$NEW_BROKERS" ]]; then
  refuse "controllers.count cannot be lowered from $voters, unless those controllers are brokers that replicas removes"
fi
((NEW_BROKERS < brokers)) || exit 0

connect
check_shrink "$NEW_BROKERS" || refuse "replicas stays at $brokers, and nothing was changed"
for ((id = brokers - 1; id >= NEW_BROKERS; id--)); do
  decommission $id || refuse "replicas stays at $brokers; repeat the upgrade to resume"
done
