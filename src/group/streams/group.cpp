// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/assert.hpp>
#include <cairn/group/streams/group.hpp>

namespace cairn::group {
namespace {

Tasks held_tasks(const StreamsGroup::Assignment& assignment) {
  Tasks held = assigned_tasks(assignment);
  held.merge(revoking_tasks(assignment));
  return held;
}

std::unexpected<Error> stale_streams_epoch() {
  return fail(ErrorCode::stale_member_epoch, "the member epoch is not the current one");
}

}  // namespace

Tasks assigned_tasks(const StreamsRecords::Assignment& assignment) {
  return tasks_in(assignment, std::max(assignment.member_epoch, 0));
}

Tasks revoking_tasks(const StreamsRecords::Assignment& assignment) {
  Tasks tasks;
  add_task_rows(tasks, assignment.active_tasks_pending_revocation, TaskRole::active,
                std::max(assignment.member_epoch, 0));
  add_task_rows(tasks, assignment.standby_tasks_pending_revocation, TaskRole::standby);
  add_task_rows(tasks, assignment.warmup_tasks_pending_revocation, TaskRole::warmup);
  return tasks;
}

void StreamsGroup::apply(Entry entry) {
  if (const auto* next = std::get_if<Stored<Assignment>>(&entry)) {
    index_tasks(next->member, next->value.value_or(Assignment()));
  } else if (const auto* profile = std::get_if<Stored<Profile>>(&entry)) {
    const Profile* const old = members().find(profile->member);
    const std::string* holder =
        old && old->instance_id ? static_member(*old->instance_id) : nullptr;
    if (holder != nullptr && *holder == profile->member) static_members_.erase(*old->instance_id);
    if (!profile->value) {
      index_tasks(profile->member, Assignment());
    } else if (profile->value->instance_id) {
      static_members_.set(*profile->value->instance_id, profile->member);
    }
  }
  const bool is_topology = std::holds_alternative<Stored<Topology>>(entry);
  RecordedGroup::apply(std::move(entry));
  if (!is_topology) return;
  readers_ = {};
  for (const auto& part : topology().subtopologies) {
    for (const std::string& topic : part.source_topics) readers_.set(topic, part.subtopology_id);
    for (const auto& topic : part.repartition_source_topics) {
      readers_.set(topic.name, part.subtopology_id);
    }
  }
}

void StreamsGroup::index_tasks(const std::string& member, const Assignment& next) {
  const Tasks before = held_tasks(assignment(member)), after = held_tasks(next);
  for (const auto& [task, use] : before) {
    if (after.contains(task)) continue;
    Holders* const holders = holders_.own(task);
    ASSERT(holders != nullptr && holders->contains(member), "the index has every held task");
    holders->erase(member);
    if (holders->empty()) holders_.erase(task);
  }
  for (const auto& [task, use] : after) {
    if (const auto old = before.find(task); old != before.end() && old->second == use) continue;
    if (!holders_.contains(task)) holders_.set(task, {});
    (*holders_.own(task))[member] = use;
  }
}

std::string_view StreamsGroup::state() const {
  if (is_empty()) return "Empty";
  if (!has_details() || metadata().validated_topology_epoch != topology().epoch) return "NotReady";
  if (needs_targets()) return "Assigning";
  for (const auto& [id, unused] : members()) {
    const Assignment& member = assignment(id);
    if (TaskState(member.state) != TaskState::stable ||
        member.member_epoch != target_epoch().assignment_epoch) {
      return "Reconciling";
    }
  }
  return "Stable";
}

Result<> StreamsGroup::validate(std::string_view member,
                                const std::optional<std::string>& instance_id) const {
  TRY(validate_instance(static_members_, member, instance_id));
  if (members().contains(member)) return {};
  return unknown_member();
}

bool StreamsGroup::is_blocked(const TaskId& task, TaskRole role, const std::string& member) const {
  const Holders* const holders = holders_.find(task);
  if (holders == nullptr) return false;
  return std::ranges::any_of(*holders, [&](const auto& holder) {
    if (holder.first == member) return false;
    if (role == TaskRole::active && holder.second.role == TaskRole::active) return true;
    const Profile* const other = members().find(holder.first);
    return other != nullptr && other->process_id == members().find(member)->process_id;
  });
}

// ---- committed offsets ----

Result<> StreamsGroup::may_commit(const Committer& who) const {
  if (who.generation < 0 && is_empty()) return {};
  TRY(validate(who.member_id, std::nullopt));
  if (!who.in_transaction && who.version < first_commit_with_member_epoch) {
    return fail(ErrorCode::unsupported_version, "a streams group requires OffsetCommit 9");
  }
  if (who.generation > assignment(who.member_id).member_epoch) return stale_streams_epoch();
  return {};
}

Result<> StreamsGroup::may_commit_partition(const Committer& who, std::string_view topic,
                                            std::int32_t partition) const {
  if (is_empty() || who.generation == assignment(who.member_id).member_epoch) return {};
  const std::string* const subtopology = readers_.find(topic);
  const Holders* holders = subtopology ? holders_.find(TaskId{*subtopology, partition}) : nullptr;
  if (holders == nullptr) return stale_streams_epoch();
  const auto own = holders->find(who.member_id);
  const bool has_held = own != holders->end() && own->second.role == TaskRole::active &&
                        own->second.since <= who.generation;
  if (has_held) return {};
  return stale_streams_epoch();
}

Result<> StreamsGroup::may_fetch(const std::optional<std::string>& member,
                                 std::int32_t epoch) const {
  if (!member && epoch < 0) return {};
  TRY(validate(member.value_or(""), std::nullopt));
  if (epoch == assignment(*member).member_epoch) return {};
  return stale_streams_epoch();
}

}  // namespace cairn::group
