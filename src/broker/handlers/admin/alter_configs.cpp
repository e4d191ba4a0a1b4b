// SPDX-License-Identifier: Apache-2.0
// AlterConfigs (key 33), versions 0-2. Replaces all that is set for a resource (deprecated since
// Kafka 2.3, still used). A broker's own configuration is changed through that broker; the rest is
// decided by the controller (src/metadata/configs.cpp).
#include "admin.hpp"
#include "config_targets.hpp"
#include "handlers/forward.hpp"
#include "handlers/security/security_configs.hpp"

namespace cairn::broker {

runtime::Task<protocol::AlterConfigsResponse> handle(Broker& broker, const RequestContext& context,
                                                     protocol::AlterConfigsRequest request) {
  protocol::AlterConfigsResponse refused;
  refuse_brokers(broker, context, request.resources, refused.responses);
  if (!context.caller.forwarded)
    co_await refuse_unusable(broker, request.resources, refused.responses);
  if (request.resources.empty()) co_return refused;
  protocol::AlterConfigsResponse response = co_await on_active_controller(
      broker, &controller::Controller::alter_configs, context, std::move(request));
  std::ranges::move(refused.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace cairn::broker
