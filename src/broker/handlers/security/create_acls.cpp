// SPDX-License-Identifier: Apache-2.0
// CreateAcls (key 30), versions 1-3. Rejected without an authorizer, which would enforce the ACLs.
#include "handlers/admin/admin.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {

runtime::Task<protocol::CreateAclsResponse> handle(Broker& broker, const RequestContext& context,
                                                   protocol::CreateAclsRequest request) {
  if (broker.config.authorizer.enabled) {
    auto deciding = on_active_controller(broker, &controller::Controller::create_acls, context,
                                         std::move(request));
    co_return co_await std::move(deciding);
  }
  protocol::CreateAclsResponse response;
  response.results.resize(request.creations.size());
  for (auto& refused : response.results) {
    refused.error_code = ErrorCode::security_disabled;
    refused.error_message = no_authorizer;
  }
  co_return response;
}

}  // namespace cairn::broker
