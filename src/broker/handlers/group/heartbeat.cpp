// SPDX-License-Identifier: Apache-2.0
// Heartbeat (key 12), versions 0-4. 3: static members.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {

runtime::Task<protocol::HeartbeatResponse> handle(Broker& broker, const RequestContext& context,
                                                  protocol::HeartbeatRequest request) {
  std::string group = request.group_id;
  const std::optional<std::string> instance = request.group_instance_id;
  auto response = co_await broker.groups.heartbeat(std::move(request));
  record_rejected_member(broker, context, response.error_code, std::move(group), instance);
  co_return response;
}

}  // namespace cairn::broker
