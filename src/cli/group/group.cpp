// SPDX-License-Identifier: Apache-2.0
// cairn group list|describe|reset|delete
#include <fmt/format.h>

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/lag.hpp>
#include <cairn/survey/listings.hpp>

#include "consumer_group.hpp"
#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "core/shared_logic.hpp"
#include "records/positions.hpp"
#include "share_group.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

struct GroupArguments {
  std::vector<std::string> groups;
  std::vector<std::string> topics;
  std::string to;
  std::string to_group;
  std::optional<std::int64_t> by;
  bool dry_run = false;
  bool is_share = false;
};

/// A partition of a group: where it stands, and who reads it.
struct Row {
  std::optional<Offset> committed;
  std::optional<Offset> end;
  Offset start{0};
  const client::GroupMember* member = nullptr;
  std::optional<std::int64_t> lag() const {
    if (!committed || !end) return std::nullopt;
    return diagnosis::lag_in_log(*committed, start, *end);
  }
};
using Rows = std::map<TopicPartition, Row>;

/// Nothing for a group without offsets, whose lag is not known.
std::optional<std::int64_t> total_lag(const diagnosis::Facts& facts,
                                      const diagnosis::GroupFacts& group) {
  return group.offsets.empty() ? std::nullopt : facts.lag_of(group).records;
}

Task<int> list(Session& /*session*/, Globals globals, GroupArguments /*arguments*/, Admin& admin) {
  auto groups = co_await admin.list_groups();
  if (!groups) co_return report(globals, "list groups", groups.error());
  diagnosis::Facts facts;
  if (!groups->empty()) facts = co_await survey::survey_groups(admin.cluster());
  warn_of_unknown_figures(facts.unavailable);
  Table table({"GROUP", "STATE", "TYPE", "PROTOCOL", ">COORDINATOR", ">MEMBERS", ">LAG"});
  Json json;
  json.begin_array();
  for (const auto& group : *groups) {
    const diagnosis::GroupFacts* const known = facts.group(group.id);
    std::optional<std::int64_t> members, lag;
    if (known != nullptr) members = std::ssize(known->description.members);
    if (known != nullptr) lag = total_lag(facts, *known);
    table.add({printable(group.id), group.state, group.type, printable(group.protocol_type),
               fmt::to_string(group.coordinator.value()), number_or_dash(members),
               number_or_dash(lag)});
    json.begin_object().field("group", group.id).field("state", group.state);
    json.field("type", group.type).field("protocol_type", group.protocol_type);
    json.field("coordinator", group.coordinator.value());
    write_number_or_null(json, "members", members);
    write_number_or_null(json, "lag", lag);
    json.end_object();
  }
  json.end_array();
  Printer out;
  out.buffer() = globals.json ? json.text() + '\n' : table.text();
  co_return 0;
}

Task<Result<Rows>> read_rows(Admin& admin, const client::GroupDescription& group) {
  CO_TRY(const auto committed, co_await admin.group_offsets(group.id));
  Rows rows;
  std::map<TopicPartition, std::int64_t> starts_wanted, ends_wanted;
  constexpr std::int64_t earliest = -2, latest = -1;
  for (const auto& [partition, offset] : committed) rows[partition].committed = offset.offset;
  for (const auto& member : group.members) {
    for (const auto& partition : member.partitions) rows[partition].member = &member;
  }
  for (const auto& [partition, row] : rows) {
    starts_wanted[partition] = earliest;
    ends_wanted[partition] = latest;
  }
  if (rows.empty()) co_return rows;
  CO_TRY(const auto ends, co_await admin.list_offsets(std::move(ends_wanted)));
  for (const auto& [partition, end] : ends) {
    if (end) {
      rows[partition].end = end->offset;
    } else {
      starts_wanted.erase(partition);  // a second request would wait for the same leader
    }
  }
  if (starts_wanted.empty()) co_return rows;
  CO_TRY(const auto starts, co_await admin.list_offsets(std::move(starts_wanted)));
  for (const auto& [partition, start] : starts) {
    if (start) rows[partition].start = start->offset;
  }
  co_return rows;
}

std::string text_of(const std::optional<Offset>& offset) {
  return offset ? fmt::to_string(offset->value()) : "-";
}

std::string describe_as_text(const client::GroupDescription& group, const Rows& rows) {
  std::int64_t total = 0;
  Table table({"TOPIC", ">PARTITION", ">COMMITTED", ">END", ">LAG", "MEMBER", "HOST"});
  for (const auto& [partition, row] : rows) {
    total += row.lag().value_or(0);
    table.add({partition.topic, fmt::to_string(partition.partition.value()), text_of(row.committed),
               text_of(row.end), row.lag() ? fmt::to_string(*row.lag()) : "-",
               row.member ? row.member->instance_id.value_or(row.member->member_id) : "-",
               row.member ? row.member->host : "-"});
  }
  std::string out = summary_as_text(group, total);
  if (!table.empty()) out += table.text();
  if (group.epoch && !group.members.empty()) return out + members_as_text(group);
  for (const auto& member : group.members) {
    if (member.partitions.empty()) {
      out += fmt::format("idle member {}  host {}\n", member.member_id, member.host);
    }
  }
  return out;
}

void describe_as_json(Json& json, const client::GroupDescription& group, const Rows& rows) {
  const auto number = [&](const char* name, const std::optional<std::int64_t>& value) {
    json.key(name);
    value ? json.value(*value) : json.null();
  };
  const auto offset = [](const std::optional<Offset>& value) {
    return value ? std::optional(value->value()) : std::nullopt;
  };
  begin_group(json, group);
  json.key("partitions").begin_array();
  for (const auto& [partition, row] : rows) {
    json.begin_object().field("topic", partition.topic);
    json.field("partition", partition.partition.value());
    number("committed", offset(row.committed));
    number("end", offset(row.end));
    number("lag", row.lag());
    json.key("member");
    row.member ? json.value(row.member->member_id) : json.null();
    json.end_object();
  }
  json.end_array().end_object();
}

/// Adds the group to `json` and to `text`.
Task<Result<>> describe_one(Admin& admin, client::ShareAdmin& shares,
                            const client::GroupDescription& group, Json& json, std::string& text) {
  if (is_share_group(group)) {
    CO_TRY(const auto offsets, co_await shares.offsets(group.id));
    add_share_group(json, group, offsets);
    text += share_group_as_text(group, offsets);
  } else {
    CO_TRY(const auto rows, co_await read_rows(admin, group));
    const auto unknown = std::ranges::count_if(
        rows, [](const auto& row) { return row.second.committed && !row.second.end; });
    if (unknown > 0) {
      fmt::print(stderr, "cairn: warning: the lag of group {} omits {} whose end is not known\n",
                 printable(group.id), counted(unknown, "partition"));
    }
    describe_as_json(json, group, rows);
    text += describe_as_text(group, rows);
  }
  co_return Result<>{};
}

Task<int> describe(Session& /*session*/, Globals globals, GroupArguments arguments, Admin& admin,
                   client::ShareAdmin& shares) {
  int code = 0;
  Printer out;
  Json json;
  json.begin_array();
  auto groups = co_await admin.describe_groups(arguments.groups);
  if (!groups) code = report(globals, "describe groups", groups.error());
  for (std::size_t i = 0; groups && i < groups->size(); i++) {
    const auto& group = (*groups)[i];
    if (group.error != ErrorCode::none) {
      const auto hint = co_await hint_at_missing_group(admin.cluster(), group.id);
      code = report("describe group " + group.id, group.error, group.message + hint.value_or(""));
      continue;
    }
    const auto described = co_await describe_one(admin, shares, group, json, out.buffer());
    if (!described)
      code = report(globals, "read the offsets of group " + group.id, described.error());
  }
  json.end_array();
  if (globals.json) out.buffer() = json.text() + '\n';
  co_return code;
}

Task<Result<std::size_t>> remove_offsets(Admin& admin, std::string group,
                                         std::vector<std::string> topics) {
  CO_TRY(auto partitions, co_await partitions_named(admin, std::move(topics)));
  CO_TRY(const auto errors,
         co_await admin.delete_group_offsets(std::move(group), std::move(partitions)));
  for (const auto& [partition, error] : errors) {
    if (error == ErrorCode::group_subscribed_to_topic)
      co_return fail(error, "a member of the group subscribes to the topic: stop it first");
    if (error != ErrorCode::none)
      co_return fail(error, "", fmt::format("the coordinator rejected {}", partition));
  }
  co_return errors.size();
}

Task<int> remove_offsets_of_all(Globals globals, GroupArguments arguments, Admin& admin) {
  int code = 0;
  for (const std::string& group : arguments.groups) {
    const auto removed = co_await remove_offsets(admin, group, arguments.topics);
    if (!removed) {
      code = report(globals, "delete offsets of group " + group, removed.error());
      continue;
    }
    say("deleted the offsets of group {} on {}\n", printable(group),
        counted(static_cast<std::int64_t>(*removed), "partition"));
  }
  co_return code;
}

Task<int> remove(Session& /*session*/, Globals globals, GroupArguments arguments, Admin& admin) {
  if (!arguments.topics.empty())
    co_return co_await remove_offsets_of_all(globals, arguments, admin);
  auto answers = co_await admin.delete_groups(arguments.groups);
  if (!answers) co_return report(globals, "delete groups", answers.error());
  int code = 0;
  for (const auto& answer : *answers) {
    if (answer.error == ErrorCode::none) {
      say("deleted group {}\n", answer.name);
    } else {
      code = report("delete group " + answer.name, answer.error, answer.message);
    }
  }
  co_return code;
}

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
    table.add({partition.topic, fmt::to_string(partition.partition.value()), text_of(from),
               fmt::to_string(target.offset.value())});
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
                                                               const GroupArguments& arguments) {
  CO_TRY(const auto committed, co_await admin.group_offsets(arguments.to_group));
  CO_TRY(const auto named, co_await partitions_named(admin, arguments.topics));
  const std::set<TopicPartition> wanted(named.begin(), named.end());
  std::map<TopicPartition, Offset> offsets;
  for (const auto& [partition, one] : committed) {
    if (one.offset != no_offset && (wanted.empty() || wanted.contains(partition)))
      offsets[partition] = one.offset;
  }
  if (!offsets.empty()) co_return offsets;
  co_return fail(ErrorCode::resource_not_found, "it has no committed offsets to copy");
}

/// An offset outside the log becomes its start or end, as in Kafka's tool.
Result<> check_clamped(const ResetGoal& goal, const client::CommittedOffsets& targets) {
  if (goal.to.kind != StartPoint::Kind::offset) return {};
  const auto clamped = std::ranges::find_if(
      targets, [&goal](const auto& one) { return one.second.offset != Offset(goal.to.number); });
  if (clamped == targets.end()) return {};
  const auto& [partition, target] = *clamped;
  const bool is_beyond = target.offset < Offset(goal.to.number);
  constexpr std::int64_t ms_in_2001 = 1'000'000'000'000, ms_in_2286 = 10 * ms_in_2001;
  if (is_beyond && goal.to.number >= ms_in_2001 && goal.to.number < ms_in_2286) {
    return fail(ErrorCode::offset_out_of_range, "the offset lies beyond the end",
                fmt::format("{} ends at offset {}; a time needs an @: --to @{}", partition,
                            target.offset, goal.to.number));
  }
  fmt::print(stderr, "cairn: warning: {} has no offset {}, so its {} is used: {}\n", partition,
             goal.to.number, is_beyond ? "end" : "start", target.offset);
  return {};
}

Task<Result<>> reset_one(Admin& admin, client::ShareAdmin& shares, Globals globals,
                         GroupArguments arguments, ResetGoal goal, std::string group) {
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
    CO_TRY(co_await survey::apply_reset(admin, group, after));
  }
  print_plan(globals, before, after);
  if (arguments.dry_run) fmt::print(stderr, "dry run: no offset was committed\n");
  if (hint) {
    fmt::print(stderr, "cairn: {} group {}, which did not exist{}\n",
               arguments.dry_run ? "would create" : "created", printable(group), *hint);
  }
  co_return Result<>{};
}

Task<int> reset(Session& session, Globals globals, GroupArguments arguments, Admin& admin,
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

void add_group_reset(CLI::App& group, Program& program) {
  auto arguments = std::make_shared<GroupArguments>();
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
  choose(*command, program, arguments, reset, [](const GroupArguments& given) {
    if (given.to.empty() && !given.by && given.to_group.empty())
      throw CLI::RequiredError("--to, --by or --to-group");
  });
}

}  // namespace

void add_group(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<GroupArguments>();
  auto* group = add_command(app, "group",
                            "List, describe, reset and delete consumer, share and streams groups",
                            "cairn group list");
  group->require_subcommand(1);
  const auto names = [&](CLI::App* command) {
    command->add_option("GROUP", arguments->groups, "Group IDs")->required();
  };

  auto* command = add_command(*group, "list", "List groups with their state, members and lag",
                              "cairn group list");
  add_json(*command, program);
  choose(*command, program, arguments, list);

  command = add_command(*group, "describe", "Show the members, offsets and lag of groups",
                        "cairn group describe billing");
  names(command);
  add_json(*command, program);
  choose(*command, program, arguments, describe);

  add_group_reset(*group, program);

  command =
      add_command(*group, "delete",
                  "Delete groups that have no active members, or their offsets on some topics",
                  "cairn group delete billing");
  names(command);
  command->add_option("--topic", arguments->topics,
                      "Delete only the offsets on this topic, which no member may subscribe to, as "
                      "TOPIC or TOPIC:PARTITION[,PARTITION...]; repeatable");
  choose(*command, program, arguments, remove);
}

}  // namespace cairn::cli
