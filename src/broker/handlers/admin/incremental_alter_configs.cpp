// SPDX-License-Identifier: Apache-2.0
// IncrementalAlterConfigs (key 44), versions 0-1. Set, delete, append to and subtract from single
// keys of topics, brokers, groups and client metrics subscriptions. A broker's own configuration is
// changed through that broker; the rest is decided by the controller (src/metadata/configs.cpp).
// Levels of loggers are set on the node that is asked, and nowhere kept.
#include "admin.hpp"
#include "config_targets.hpp"
#include "handlers/forward.hpp"
#include "handlers/security/security_configs.hpp"
#include "loggers.hpp"

namespace cairn::broker {

runtime::Task<protocol::IncrementalAlterConfigsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::IncrementalAlterConfigsRequest request) {
  protocol::IncrementalAlterConfigsResponse refused;
  refuse_brokers(broker, context, request.resources, refused.responses);
  alter_loggers(broker.node_id(), request, refused);
  if (!context.caller.forwarded)
    co_await refuse_unusable(broker, request.resources, refused.responses);
  if (request.resources.empty()) co_return refused;
  protocol::IncrementalAlterConfigsResponse response = co_await on_active_controller(
      broker, &controller::Controller::incremental_alter_configs, context, std::move(request));
  std::ranges::move(refused.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace cairn::broker
