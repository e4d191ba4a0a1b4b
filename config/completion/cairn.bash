# SPDX-License-Identifier: Apache-2.0
# shellcheck source=/dev/null
source <(cairn completion bash)
