// SPDX-License-Identifier: Apache-2.0
// DeleteAcls (key 31), versions 1-3. Rejected without an authorizer.
#include "handlers/admin/admin.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {

runtime::Task<protocol::DeleteAclsResponse> handle(Broker& broker, const RequestContext& context,
                                                   protocol::DeleteAclsRequest request) {
  if (broker.config.authorizer.enabled) {
    auto deciding = on_active_controller(broker, &controller::Controller::delete_acls, context,
                                         std::move(request));
    co_return co_await std::move(deciding);
  }
  protocol::DeleteAclsResponse response;
  response.filter_results.resize(request.filters.size());
  for (auto& refused : response.filter_results) {
    refused.error_code = ErrorCode::security_disabled;
    refused.error_message = no_authorizer;
  }
  co_return response;
}

}  // namespace cairn::broker
