// SPDX-License-Identifier: Apache-2.0
// Moves one member of a streams group a step towards its target. The states and steps are those of
// a consumer group (../consumer/reconcile.hpp), with tasks in a role instead of partitions. Pure.
#pragma once

#include <cairn/group/streams/group.hpp>

namespace cairn::group {

/// The member's next assignment; nothing if it stays as it is. `owned` is what its request reports;
/// nothing means unchanged, which releases no task. FENCED_MEMBER_EPOCH if its stored state is
/// unknown and it still owns tasks. REQUIRES: the group has the member.
Result<std::optional<StreamsGroup::Assignment>> reconcile_tasks(const StreamsGroup& group,
                                                                const std::string& member_id,
                                                                const std::optional<Tasks>& owned);

/// Whether `tasks` has the task in this role.
bool has_task(const Tasks& tasks, const Tasks::value_type& task);

}  // namespace cairn::group
