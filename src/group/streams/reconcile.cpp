// SPDX-License-Identifier: Apache-2.0
#include "streams/reconcile.hpp"

#include <cairn/base/mutant.hpp>

namespace cairn::group {

bool has_task(const Tasks& tasks, const Tasks::value_type& task) {
  const auto found = tasks.find(task.first);
  return found != tasks.end() && found->second.role == task.second.role;
}

Result<std::optional<StreamsGroup::Assignment>> reconcile_tasks(const StreamsGroup& group,
                                                                const std::string& member_id,
                                                                const std::optional<Tasks>& owned) {
  using Row = StreamsGroup::Assignment::TaskIds;
  const auto may_own = [&owned](const Tasks& tasks) {
    return std::ranges::any_of(tasks,
                               [&](const auto& task) { return !owned || has_task(*owned, task); });
  };
  const StreamsGroup::Assignment& current = group.assignment(member_id);
  const std::int32_t target_epoch = group.target_epoch().assignment_epoch;
  const TaskState state{current.state};
  if (state == TaskState::stable) {
    if (current.member_epoch == target_epoch) return std::nullopt;
  } else if (state == TaskState::unrevoked) {
    if (may_own(revoking_tasks(current))) return std::nullopt;
  } else if (state != TaskState::unreleased && !(owned && owned->empty())) {
    return fail(ErrorCode::fenced_member_epoch,
                "The member's stored state is unknown. Release all tasks and rejoin.");
  }

  const Tasks target = tasks_in(group.target(member_id));
  Tasks assigned, revoking;
  for (const auto& task : assigned_tasks(current)) {
    (has_task(target, task) ? assigned : revoking).insert(task);
  }
  StreamsGroup::Assignment next{.member_epoch = current.member_epoch,
                                .previous_member_epoch = current.previous_member_epoch};
  TaskState next_state = TaskState::unrevoked;
  if (may_own(revoking) && !MUTANT("G5")) {
    next.active_tasks_pending_revocation = to_task_rows<Row>(revoking, TaskRole::active);
    next.standby_tasks_pending_revocation = to_task_rows<Row>(revoking, TaskRole::standby);
    next.warmup_tasks_pending_revocation = to_task_rows<Row>(revoking, TaskRole::warmup);
  } else {
    next.member_epoch = target_epoch;
    next_state = TaskState::stable;
    for (const auto& [task, use] : target) {
      if (assigned.contains(task)) continue;
      if (group.is_blocked(task, use.role, member_id)) {
        next_state = TaskState::unreleased;
      } else {
        assigned[task] = {use.role, target_epoch};
      }
    }
  }
  next.state = std::to_underlying(next_state);
  set_tasks<Row>(next, assigned);
  if (next == current) return std::nullopt;
  // Also if the epoch stays: a delayed request of the epoch before must not release tasks.
  next.previous_member_epoch = current.member_epoch;
  return next;
}

}  // namespace cairn::group
