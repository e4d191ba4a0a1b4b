// SPDX-License-Identifier: Apache-2.0
// ListGroups (key 16), versions 0-5. 4: filter by state; 5: filter by type.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"
#include "handlers/internal_topics.hpp"

namespace cairn::broker {

runtime::Task<protocol::ListGroupsResponse> handle(Broker& broker, const RequestContext&,
                                                   protocol::ListGroupsRequest request) {
  if (has_unopened_leadership(broker, coordinator::offsets_topic)) {
    co_return protocol::ListGroupsResponse{.error_code = ErrorCode::coordinator_load_in_progress};
  }
  co_return broker.groups.list(request);
}

}  // namespace cairn::broker
