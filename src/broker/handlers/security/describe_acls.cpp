// SPDX-License-Identifier: Apache-2.0
// DescribeAcls (key 29), versions 1-3.
#include <cairn/metadata/acls.hpp>

#include "handlers/admin/admin.hpp"

namespace cairn::broker {

runtime::Task<protocol::DescribeAclsResponse> handle(Broker& broker, const RequestContext&,
                                                     protocol::DescribeAclsRequest request) {
  if (broker.config.authorizer.enabled) {
    co_return metadata::describe_acls(*broker.image(), request);
  }
  protocol::DescribeAclsResponse response;
  response.error_code = ErrorCode::security_disabled;
  response.error_message = "No Authorizer is configured on the broker";
  co_return response;
}

}  // namespace cairn::broker
