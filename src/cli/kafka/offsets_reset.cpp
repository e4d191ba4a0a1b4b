// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups --reset-offsets
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "columns.hpp"
#include "consumer_groups.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "core/text_file.hpp"
#include "csv.hpp"
#include "exceptions.hpp"
#include "records/positions.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

/// The target offsets from a CSV file, whose lines are [GROUP,]TOPIC,PARTITION,OFFSET.
using ResetPlan = std::map<std::string, std::map<TopicPartition, Offset>>;

Result<ResetPlan> read_plan(std::string_view text, const std::vector<std::string>& groups) {
  ResetPlan plan;
  TRY(auto lines, read_csv(text));
  for (auto& cells : lines) {
    const std::string line = fmt::to_string(fmt::join(cells, ","));
    if (cells.size() > 3 && cells.back().empty()) cells.pop_back();
    if (cells.size() == 3 && groups.size() == 1) cells.insert(cells.begin(), groups.front());
    const auto partition = cells.size() == 4 ? text::parse_integer(cells[2]) : std::nullopt;
    const auto offset = cells.size() == 4 ? text::parse_integer(cells[3]) : std::nullopt;
    if (!partition || !offset) {
      return invalid(fmt::format("expected [group,]topic,partition,offset, found '{}'", line));
    }
    const PartitionIndex index(static_cast<std::int32_t>(*partition));
    plan[cells[0]][{cells[1], index}] = Offset(*offset);
  }
  return plan;
}

/// The reset target that the options specify for all groups.
Result<ResetGoal> goal_of(const Given& given, WallTime now) {
  using Kind = StartPoint::Kind;
  ResetGoal goal;
  goal.by = given.number("shift-by");
  if (given.has("to-latest") || given.has("to-current")) goal.to.kind = Kind::end;
  if (const auto offset = given.number("to-offset")) goal.to = {Kind::offset, *offset};
  if (given.has("to-datetime")) {
    const auto time = parse_start_point("@" + given.text("to-datetime"), now);
    if (!time) return invalid(fmt::format("to-datetime: {}", time.error().why));
    goal.to = *time;
  }
  if (given.has("by-duration")) {
    const auto ago = text::parse_duration(given.text("by-duration"));
    if (!ago) return invalid("by-duration: expected a duration as in P1DT2H30M");
    goal.to = {Kind::time, std::max<std::int64_t>(to_timestamp(now) - ago->count(), 0)};
  }
  return goal;
}

struct Prepared {
  client::Partitions partitions;
  client::CommittedOffsets committed;
};

/// The partitions that the options select in this group, and the group's committed offsets.
Task<Result<Prepared>> prepare(Admin& admin, Given given, std::string group,
                               const ResetPlan& plan) {
  Prepared out;
  auto committed = co_await admin.group_offsets(group);
  if (!committed) co_return invalid(exception_text(committed.error().code));
  out.committed = *std::move(committed);
  if (given.has("from-file")) {
    const auto found = plan.find(group);
    if (found == plan.end())
      print_group_error(fmt::format("No reset plan for group {} found", group));
    if (found == plan.end()) co_return out;
    for (const auto& [partition, offset] : found->second) out.partitions.push_back(partition);
  } else if (given.has("all-topics")) {
    for (const auto& [partition, offset] : out.committed) out.partitions.push_back(partition);
  } else {
    auto named = co_await partitions_named(admin, given.texts("topic"));
    if (!named) co_return invalid(message_of(named.error().code));
    out.partitions = *std::move(named);
  }
  for (const auto& partition : out.partitions) {
    if (!given.has("shift-by") || out.committed.contains(partition)) continue;
    co_return invalid(fmt::format(
        "Cannot shift offset for partition {} since there is no current committed offset",
        partition));
  }
  co_return out;
}

Task<Result<client::CommittedOffsets>> reset_group(Admin& admin, Given given, std::string group,
                                                   ResetGoal goal, const ResetPlan& plan) {
  CO_TRY(const auto prepared, co_await prepare(admin, given, group, plan));
  if (const auto found = plan.find(group); found != plan.end()) goal.exact = found->second;
  if (given.has("to-current")) {
    for (const auto& [partition, offset] : prepared.committed) {
      goal.exact[partition] = offset.offset;
    }
  }
  if (prepared.partitions.empty()) co_return client::CommittedOffsets{};
  auto targets = co_await reset_targets(admin, prepared.partitions, prepared.committed, goal);
  if (!targets) co_return invalid(message_of(targets.error().code));
  if (!given.has("execute")) co_return *std::move(targets);
  const auto applied = co_await survey::apply_reset(admin, group, *targets);
  if (!applied) co_return invalid(exception_text(applied.error().code));
  co_return *std::move(targets);
}

void print_reset(const Given& given,
                 const std::map<std::string, client::CommittedOffsets>& outcomes) {
  Printer out;
  Columns table({{"GROUP", 15, true}, {"TOPIC", 15, true}, {"PARTITION", 10}, {"NEW-OFFSET"}});
  const bool names_group = given.texts("group").size() != 1;
  for (const auto& [group, offsets] : outcomes) {
    for (const auto& [partition, committed] : offsets) {
      const auto index = fmt::to_string(partition.partition.value());
      const auto offset = fmt::to_string(committed.offset.value());
      table.add({group, partition.topic, index, offset});
      if (!given.has("export")) continue;
      out.line(fmt::format("{}{},{},{}", names_group ? csv_field(group) + "," : "",
                           csv_field(partition.topic), index, offset));
    }
  }
  out.line("");
  if (!given.has("export") && !outcomes.empty()) out.buffer() += table.text();
}

}  // namespace

Task<Result<>> reset_offsets(Session& session, Admin& admin, Given given,
                             std::vector<std::string> groups) {
  if (!given.has("execute") && !given.has("dry-run")) {
    complain("WARN: No action will be performed as the --execute option is missing.");
  }
  CO_TRY(const auto goal, goal_of(given, session.shard.clock().wall()));
  ResetPlan plan;
  if (given.has("from-file")) {
    const std::string file = given.text("from-file");
    CO_TRY(const auto content, co_await read_text_file(session, file));
    CO_TRY(plan, read_plan(content, groups));
  }
  const auto described = co_await admin.describe_groups(groups);
  if (!described) co_return invalid(exception_text(described.error().code));
  std::map<std::string, client::CommittedOffsets> outcomes;
  for (const auto& group : *described) {
    const bool is_absent = group.error == ErrorCode::group_id_not_found;
    if (group.error != ErrorCode::none && !is_absent) {
      co_return invalid(exception_text(group.error, group.message));
    }
    outcomes[group.id] = {};
    if (!is_absent && group.state != "Empty" && group.state != "Dead") {
      print_group_error(
          fmt::format("Assignments can only be reset if the group '{}' is inactive, but the "
                      "current state is {}.",
                      group.id, group.state));
      continue;
    }
    CO_TRY(auto offsets, co_await reset_group(admin, given, group.id, goal, plan));
    outcomes[group.id] = std::move(offsets);
  }
  print_reset(given, outcomes);
  co_return Result<>{};
}

}  // namespace cairn::cli::kafka
