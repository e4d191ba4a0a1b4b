// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupHeartbeat (key 68), versions 0-1. 1: regular expressions, and the client chooses the
// member ID (KIP-1082).
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/group_features.hpp>

#include "group.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {

runtime::Task<protocol::ConsumerGroupHeartbeatResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::ConsumerGroupHeartbeatRequest request) {
  if (!coordinator::has_consumer_groups(broker.config, *broker.image())) {
    co_return group::heartbeat_failure(
        {ErrorCode::unsupported_version,
         "Consumer groups are disabled. They require the feature group.version=1, and consumer in "
         "group.coordinator.rebalance.protocols."});
  }
  group::Caller caller{context.caller.client_id, context.caller.host, context.version};
  if (broker.config.authorizer.enabled) caller.principal = context.caller.principal;
  std::string group = request.group_id;
  const std::optional<std::string> instance = request.instance_id;
  const Instant began = broker.now();
  auto response = co_await broker.groups.consumer_heartbeat(std::move(caller), std::move(request));
  context.note_wait(broker.now() - began);
  record_rejected_member(broker, context, response.error_code, std::move(group), instance);
  co_return response;
}

}  // namespace cairn::broker
