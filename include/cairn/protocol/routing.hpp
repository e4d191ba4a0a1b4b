// SPDX-License-Identifier: Apache-2.0
// Which data shard of a node serves a request. Each API declares it in its schema, and the
// generator copies it to Request::routing; broker/sharding/scatter_gather.hpp enforces it.
#pragma once

#include <cstdint>

namespace cairn::protocol {

enum class Routing : std::uint8_t {
  connection,   // the connection's shard: the API uses no state that a data shard owns
  partition,    // the owner of each partition in the request
  group,        // the coordinator of each group
  transaction,  // the coordinator of each transactional ID
  share_state,  // the share coordinator of each group and partition
  all,          // every shard
};

}  // namespace cairn::protocol
