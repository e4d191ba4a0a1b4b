#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `helm test`: writes a record to every partition of a temporary topic, through the bootstrap Service, and reads them back.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh

connect
CAIRN_BOOTSTRAP=$(setting '"\(.name).\(.domain):9092"')
topic=helm-test-$HOSTNAME
brokers=$(setting .pools.broker.count)
cairn --timeout 180 cluster health --wait 180
cairn topic create "$topic" --partitions "$brokers"
trap 'cairn topic delete "$topic"' EXIT
for ((partition = 0; partition < brokers; partition++)); do echo "$partition" | cairn produce "$topic" --partition $partition; done
[ "$(cairn consume "$topic" --exit | sort -n)" = "$(seq 0 $((brokers - 1)))" ] || refuse "the records that were read differ from those written"
