// SPDX-License-Identifier: Apache-2.0
// The client of a request that creates or deletes partitions, for the controller mutation quota.
// Owner: the request.
#pragma once

#include <cstdint>
#include <string>

namespace cairn::controller {

struct ChangeCaller {
  std::string user = {};  // empty for a node's own request, which has no quota
  std::string client_id = {};
  std::int16_t version = 0;  // of the request
};

}  // namespace cairn::controller
