// SPDX-License-Identifier: Apache-2.0
// DescribeGroups (key 15), versions 0-6. 3: authorized operations; 6: GROUP_ID_NOT_FOUND where
// older versions show a dead group without members.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"

namespace cairn::broker {

runtime::Task<protocol::DescribeGroupsResponse> handle(Broker& broker,
                                                       const RequestContext& context,
                                                       protocol::DescribeGroupsRequest request) {
  protocol::DescribeGroupsResponse reply;
  for (const std::string& group : request.groups) {
    auto described = broker.groups.describe(group, context.version);
    if (request.include_authorized_operations && described.error_code == ErrorCode::none) {
      described.authorized_operations = all_group_operations;
    }
    reply.groups.push_back(std::move(described));
  }
  co_return reply;
}

}  // namespace cairn::broker
