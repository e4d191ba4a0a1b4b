// SPDX-License-Identifier: Apache-2.0
#include "group_reset.hpp"

#include <algorithm>
#include <set>

#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "records/positions.hpp"
#include "share_group.hpp"

namespace cairn::cli {
namespace {

using client::Admin;
using runtime::Task;

struct ResetArguments {
  std::vector<std::string> groups;
  std::vector<std::string> topics;
  std::string to;
  std::string to_group;
  std::optional<std::int64_t> by;
  bool dry_run = false;
  bool is_share = false;
};

/// Those that are named; else what is committed.
Task<Result<client::Partitions>> partitions_to_reset(Admin& admin,
                                                     const client::CommittedOffsets& committed,
                                                     std::vector<std::string> topics) {
  if (!topics.empty()) co_return co_await partitions_named(admin, std::move(topics));
  client::Partitions out;
  for (const auto& [partition, offset] : committed) out.push_back(partition);
  if (out.empty()) {
    co_return fail(ErrorCode::resource_not_found,
                   "the group has no committed offsets: specify --topic");
  }
  co_return out;
}

void print_plan(const Globals& globals, const client::CommittedOffsets& before,
                const client::CommittedOffsets& after) {
  Table table({"TOPIC", ">PARTITION", ">FROM", ">TO"});
  Json json;
  json.begin_array();
  for (const auto& [partition, target] : after) {
    const auto old = before.find(partition);
    const auto from = old == before.end() ? std::nullopt : std::optional(old->second.offset);
    table.add({partition.topic, fmt::to_string(partition.partition.value()),
               from ? fmt::to_string(from->value()) : "-", fmt::to_string(target.offset.value())});
    json.begin_object().field("topic", partition.topic);
    json.field("partition", partition.partition.value()).key("from");
    from ? json.value(from->value()) : json.null();
    json.field("to", target.offset.value()).end_object();
  }
  json.end_array();
  Printer out;
  out.buffer() = globals.json ? json.text() + '\n' : table.text();
}

/// The other group's offsets, on the named topics if there are any.
Task<Result<std::map<TopicPartition, Offset>>> offsets_to_copy(Admin& admin,
                                                               const ResetArguments& arguments) {
  CO_TRY(const auto committed, co_await admin.group_offsets(arguments.to_group));
  CO_TRY(const auto named, co_await partitions_named(admin, arguments.topics));
  const std::set<TopicPartition> wanted(named.begin(), named.end());
  std::map<TopicPartition, Offset> offsets;
  for (const auto& [partition, one] : committed) {
    if (one.offset != no_offset && (wanted.empty() || wanted.contains(partition)))
      offsets[partition] = one.offset;
  }
  for (const TopicPartition& partition : wanted) {
    const auto first = offsets.lower_bound({partition.topic, PartitionIndex(0)});
    if (offsets.empty() || (first != offsets.end() && first->first.topic == partition.topic))
      continue;
    co_return fail(ErrorCode::resource_not_found, "it has no offsets for a topic",
                   "it has no committed offsets for topic " + partition.topic);
  }
  if (!offsets.empty()) co_return offsets;
  co_return fail(ErrorCode::resource_not_found, "it has no committed offsets to copy");
}

/// An offset outside the log becomes its start or end, as in Kafka's tool.
Result<> check_clamped(const ResetGoal& goal, const client::CommittedOffsets& targets) {
  for (const auto& [partition, wanted] : goal.exact) {
    if (const Offset used = targets.at(partition).offset; used != wanted)
      fmt::print(stderr, "cairn: warning: {} has no offset {}, so {} is used\n", partition, wanted,
                 used);
  }
  if (goal.to.kind != StartPoint::Kind::offset) return {};
  TRY(check_is_no_time(goal.to, survey::highest_offset(targets), "--to"));
  const auto clamped = std::ranges::find_if(
      targets, [&goal](const auto& one) { return one.second.offset != Offset(goal.to.number); });
  if (clamped == targets.end()) return {};
  const auto& [partition, target] = *clamped;
  const bool is_beyond = target.offset < Offset(goal.to.number);
  fmt::print(stderr, "cairn: warning: {} has no offset {}, so its {} is used: {}\n", partition,
             goal.to.number, is_beyond ? "end" : "start", target.offset);
  return {};
}

/// A coordinator accepts or rejects each partition by itself.
Task<> print_partial_reset(Admin& admin, const Globals& globals, const std::string& group,
                           const client::CommittedOffsets& before,
                           client::CommittedOffsets targets) {
  const auto now = co_await admin.group_offsets(group);
  if (!now) co_return;
  const auto has = [](const client::CommittedOffsets& offsets, const auto& target) {
    const auto found = offsets.find(target.first);
    return found != offsets.end() && found->second.offset == target.second.offset;
  };
  std::erase_if(targets, [&](const auto& one) { return has(before, one) || !has(*now, one); });
  if (targets.empty()) co_return;
  print_plan(globals, before, targets);
  fmt::print(stderr, "cairn: only the partitions above were reset\n");
}

Task<> warn_of_other_partitions(Admin& admin, const client::CommittedOffsets& targets) {
  std::vector<std::string> names;
  for (const auto& [partition, target] : targets) {
    if (names.empty() || names.back() != partition.topic) names.push_back(partition.topic);
  }
  const auto topics = co_await admin.describe_topics(std::move(names));
  if (!topics) co_return;
  for (const client::TopicMetadata& topic : *topics) {
    const auto others = std::ranges::count_if(topic.partitions, [&](const auto& partition) {
      return !targets.contains({topic.name, partition.index});
    });
    if (others == 0) continue;
    fmt::print(stderr,
               "cairn: warning: {} of topic {} had no committed offset and still begin at "
               "auto.offset.reset; to reset them too, add --topic {}\n",
               counted(others, "partition"), topic.name, topic.name);
  }
}

Task<Result<>> reset_one(Admin& admin, client::ShareAdmin& shares, Globals globals,
                         ResetArguments arguments, ResetGoal goal, std::string group) {
  CO_TRY(auto before, co_await admin.group_offsets(group));
  if (before.empty() && !arguments.is_share) {
    const std::vector<std::string> ids{group};
    const auto described = co_await admin.describe_groups(ids);
    arguments.is_share = described && !described->empty() && is_share_group(described->front());
  }
  if (arguments.is_share) {
    CO_TRY(before, co_await start_offsets(shares, group));
  }
  std::optional<std::string> hint;  // only if the group is new
  if (before.empty()) hint = co_await hint_at_missing_group(admin.cluster(), group);
  client::Partitions partitions;
  for (const auto& [partition, offset] : goal.exact) partitions.push_back(partition);
  if (partitions.empty()) {
    auto chosen = co_await partitions_to_reset(admin, before, arguments.topics);
    if (!chosen && arguments.topics.empty() && hint) {
      co_return fail(chosen.error().code, chosen.error().why, chosen.error().message() + *hint);
    }
    CO_TRY(partitions, std::move(chosen));
  }
  std::erase_if(before, [](const auto& entry) { return entry.second.offset == no_offset; });
  CO_TRY(const auto after, co_await reset_targets(admin, partitions, before, goal));
  CO_TRY(check_clamped(goal, after));
  if (!arguments.dry_run && arguments.is_share) {
    CO_TRY(co_await survey::apply_reset(shares, group, after));
  } else if (!arguments.dry_run) {
    const Result<> applied = co_await survey::apply_reset(admin, group, after);
    if (!applied) co_await print_partial_reset(admin, globals, group, before, after);
    CO_TRY(applied);
  }
  print_plan(globals, before, after);
  if (arguments.topics.empty() && arguments.to_group.empty())
    co_await warn_of_other_partitions(admin, after);
  if (arguments.dry_run) fmt::print(stderr, "dry run: no offset was committed\n");
  if (hint) {
    fmt::print(stderr, "cairn: {} group {}, which did not exist{}\n",
               arguments.dry_run ? "would create" : "created", printable(group), *hint);
  }
  co_return Result<>{};
}

Task<int> reset(Session& session, Globals globals, ResetArguments arguments, Admin& admin,
                client::ShareAdmin& shares) {
  const auto to = parse_start_point(arguments.to.empty() ? "beginning" : arguments.to,
                                    session.shard.clock().wall());
  ResetGoal goal{.by = arguments.by, .to = *to};
  if (!arguments.to_group.empty()) {
    auto offsets = co_await offsets_to_copy(admin, arguments);
    if (!offsets) co_return report(globals, "read group " + arguments.to_group, offsets.error());
    goal.exact = *std::move(offsets);
  }
  int code = 0;
  for (const auto& group : arguments.groups) {
    const auto done = co_await reset_one(admin, shares, globals, arguments, goal, group);
    if (!done) code = report(globals, "reset group " + group, done.error());
  }
  co_return code;
}

}  // namespace

void add_group_reset(CLI::App& group, Program& program) {
  auto arguments = std::make_shared<ResetArguments>();
  auto* command =
      add_command(group, "reset", "Reset the offsets of groups that have no active members",
                  "cairn group reset billing --topic orders --to -1h");
  command->add_option("GROUP", arguments->groups, "Group IDs")->required();
  command->add_option("--topic", arguments->topics,
                      "Topic to reset, as TOPIC or TOPIC:PARTITION[,PARTITION...]; repeatable; "
                      "default: all partitions with committed offsets");
  auto* to =
      command->add_option("--to", arguments->to, fmt::format("New offset: {}", position_forms))
          ->check(check_position);
  auto* by = command
                 ->add_option(
                     "--by", arguments->by,
                     "Shift the committed offsets by this amount; a negative value moves them back")
                 ->excludes(to);
  command->add_option("--to-group", arguments->to_group, "Copy the committed offsets of this group")
      ->excludes(to)
      ->excludes(by);
  command->add_flag("--share", arguments->is_share,
                    "Create the group as a share group if it does not exist");
  command->add_flag("--dry-run", arguments->dry_run,
                    "Print the new offsets without committing them");
  add_json(*command, program);
  choose(*command, program, arguments, reset, [](const ResetArguments& given) {
    if (given.to.empty() && !given.by && given.to_group.empty())
      throw CLI::RequiredError("--to, --by or --to-group");
  });
}

}  // namespace cairn::cli
