#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The backup's container. The arguments are those of `cairn backup run`.
# shellcheck source=common.sh
source /etc/cairn/chart/common.sh

connect
await "the cluster" cairn topic list >/dev/null
exec cairn backup run "$@"
