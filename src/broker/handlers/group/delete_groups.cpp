// SPDX-License-Identifier: Apache-2.0
// DeleteGroups (key 42), versions 0-2. Each group has an error of its own; only empty ones go.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"

namespace cairn::broker {
namespace {

using DeletedGroup = protocol::DeleteGroupsResponse::DeletableGroupResult;

runtime::Task<> delete_group(coordinator::GroupCoordinator& groups, std::string group,
                             DeletedGroup& answer) {
  answer = co_await groups.delete_group(std::move(group));
}

}  // namespace

runtime::Task<protocol::DeleteGroupsResponse> handle(Broker& broker, const RequestContext&,
                                                     protocol::DeleteGroupsRequest request) {
  constexpr std::size_t at_once = 256;  // they wait for one commit; a request may name very many
  protocol::DeleteGroupsResponse reply;
  reply.results.resize(request.groups_names.size());
  std::vector<runtime::Task<>> deletions;
  for (std::size_t i = 0; i < reply.results.size(); ++i) {
    deletions.push_back(
        delete_group(broker.groups, std::move(request.groups_names[i]), reply.results[i]));
    if (deletions.size() < at_once && i + 1 < reply.results.size()) continue;
    co_await runtime::do_all(broker.shard.context(), std::move(deletions));
    deletions.clear();
  }
  co_return reply;
}

}  // namespace cairn::broker
