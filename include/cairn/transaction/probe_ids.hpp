// SPDX-License-Identifier: Apache-2.0
// Transactional IDs with which a request reaches each partition of `__transaction_state`, to learn
// whether its coordinator has loaded it. A pure function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace cairn::transaction {

/// One ID for each partition, in their order.
std::vector<std::string> probe_ids(std::int32_t partition_count);

}  // namespace cairn::transaction
