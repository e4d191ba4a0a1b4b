// SPDX-License-Identifier: Apache-2.0
// DeleteGroups (key 42), versions 0-2. Each group has an error of its own; only empty groups are
// deleted.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"
#include "handlers/serve_concurrently.hpp"
#include "handlers/share/share.hpp"

namespace cairn::broker {
namespace {

using DeletedGroup = protocol::DeleteGroupsResponse::DeletableGroupResult;

/// Does nothing unless it is a share group without members.
runtime::Task<Result<>> delete_share_state(Broker& broker, std::string group) {
  coordinator::GroupCoordinator::Input input =
      [group](group::GroupMachine& machine, machine::RequestId id, machine::Now now, Random&) {
        return machine.share().delete_all_offsets(id, group, machine.find(group), now);
      };
  CO_TRY(auto work, co_await broker.groups.decide<group::ShareStateWork>(group, std::move(input)));
  CO_TRY(const auto failures, co_await perform_share_work(broker, std::move(work)));
  if (!failures.empty()) co_return std::unexpected(failures.begin()->second);
  co_return Result<>{};
}

runtime::Task<> delete_group(Broker& broker, DeletedGroup& result) {
  const auto deleted = co_await delete_share_state(broker, result.group_id);
  result.error_code = code_of(deleted);
  if (deleted) result = co_await broker.groups.delete_group(result.group_id);
}

}  // namespace

runtime::Task<protocol::DeleteGroupsResponse> handle(Broker& broker, const RequestContext&,
                                                     protocol::DeleteGroupsRequest request) {
  protocol::DeleteGroupsResponse reply;
  for (std::string& group : request.groups_names)
    reply.results.push_back({.group_id = std::move(group)});
  const auto serve = [&broker](DeletedGroup& result) { return delete_group(broker, result); };
  co_await serve_concurrently(broker, reply.results, serve);
  co_return reply;
}

}  // namespace cairn::broker
