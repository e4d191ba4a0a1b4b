// SPDX-License-Identifier: Apache-2.0
// The changes that the console can make to groups.
#include <cairn/base/display.hpp>
#include <cairn/base/required.hpp>
#include <cairn/client/share_admin.hpp>
#include <cairn/survey/group_reset.hpp>

#include "change.hpp"

namespace cairn::console {
namespace {

Task<Result<>> commit_reset(Workspace& workspace, const diagnosis::GroupFacts& group,
                            client::CommittedOffsets targets) {
  if (group.type != "share")
    co_return co_await survey::apply_reset(workspace.admin(), group.id(), std::move(targets));
  client::ShareAdmin admin(workspace.shard(), workspace.network(),
                           workspace.admin().cluster().options());
  const Result<> altered = co_await survey::apply_reset(admin, group.id(), std::move(targets));
  co_await admin.stop();
  co_return altered;
}

/// Reads the arguments to and at.
survey::StartPoint read_target(Arguments& arguments, Change& change) {
  using enum survey::StartPoint::Kind;
  const std::size_t choice = arguments.choice("to", {"", "earliest", "latest", "offset", "time"});
  if (choice == 0) arguments.reject("to is required");
  if (choice <= 2) {
    static_cast<void>(arguments.optional("at"));
    change.add_option("to", choice == 1 ? "beginning" : "end");
    return {.kind = choice == 1 ? beginning : end};
  }
  const std::int64_t at = arguments.required_integer("at", 0, INT64_MAX);
  change.add_option("to", fmt::format("{}{}", choice == 3 ? "" : "@", at));
  return {.kind = choice == 3 ? offset : time, .number = at};
}

/// From a new survey. Fails if the group has members.
Task<Result<diagnosis::GroupFacts>> find_idle_group(Call call, const Change& change, std::string id,
                                                    AclOperation operation) {
  call.workspace.invalidate();
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  const diagnosis::GroupFacts* const group = snapshot->facts->group(id);
  if (group == nullptr) co_return not_found(ErrorCode::group_id_not_found, "group", id);
  CO_TRY(check_preview(call, change, operation, AclResource::group, id));
  if (!group->description.members.empty())
    co_return fail(ErrorCode::non_empty_group, "the group has members: stop its consumers first");
  co_return *group;
}

}  // namespace

Reply reset_group(Call call) {
  Change change{call.arguments.flag("preview"), "cairn group reset"};
  const std::string id = call.arguments.required("id"), topic = call.arguments.text("topic");
  const survey::ResetGoal goal{.to = read_target(call.arguments, change)};
  const auto only = call.arguments.integer("partition");
  if (only && topic.empty()) call.arguments.reject("partition needs a topic");
  if (!topic.empty()) change.add_option("topic", only ? fmt::format("{}:{}", topic, *only) : topic);
  change.add_words({id});
  CO_TRY(call.arguments.check());
  CO_TRY(const auto group, co_await find_idle_group(call, change, id, AclOperation::read));
  client::Partitions partitions;
  for (const diagnosis::GroupOffset& offset : group.offsets) {
    change.from[offset.partition].offset = offset.committed;
    if (topic.empty()) partitions.push_back(offset.partition);
  }
  if (!topic.empty()) {
    CO_TRY(const auto described, co_await describe_topic(call.workspace, topic));
    if (only >= std::ssize(described.partitions))
      co_return not_found(ErrorCode::unknown_topic_or_partition, "partition",
                          fmt::format("{}-{}", topic, required(only)));
    for (const client::PartitionMetadata& partition : described.partitions) {
      if (!only || partition.index.value() == *only) partitions.push_back({topic, partition.index});
    }
  }
  if (partitions.empty()) co_return invalid("the group has no committed offsets: name a topic");
  for (const TopicPartition& partition : partitions) {
    CO_TRY(check_preview(call, change, AclOperation::read, AclResource::topic, partition.topic));
  }
  // The lookup follows its topics for as long as its client lives, so it gets one of its own.
  client::Admin lookup(call.workspace.shard(), call.workspace.network(),
                       call.workspace.admin().cluster().options());
  auto targets = co_await survey::reset_targets(lookup, std::move(partitions), change.from, goal);
  co_await lookup.stop();
  CO_TRY(change.to, std::move(targets));
  if (!change.is_preview) {
    CO_TRY(co_await commit_reset(call.workspace, group, change.to));
  }
  const std::string what =
      fmt::format("{} of the group {}.", counted(std::ssize(change.to), "offset"), id);
  co_return change.conclude(call.workspace, "Resets " + what, "Reset " + what);
}

Reply delete_group(Call call) {
  Change change{call.arguments.flag("preview"), "cairn group delete"};
  const std::string id = call.arguments.required("id");
  std::vector<std::string> ids = {id};
  change.add_words(ids);
  CO_TRY(call.arguments.check());
  CO_TRY(co_await find_idle_group(call, change, id, AclOperation::remove));
  if (!change.is_preview) {
    CO_TRY(const auto results, co_await call.workspace.admin().delete_groups(std::move(ids)));
    for (const client::Answered& result : results) {
      CO_TRY(outcome_of(result));
    }
  }
  co_return change.conclude(call.workspace,
                            fmt::format("Deletes the group {} and its offsets.", id),
                            fmt::format("Deleted the group {}.", id));
}

}  // namespace cairn::console
