// SPDX-License-Identifier: Apache-2.0
// cairn group list|describe|delete; reset has a file of its own.
#include <fmt/format.h>

#include <cairn/base/internal_topics.hpp>
#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/lag.hpp>
#include <cairn/survey/listings.hpp>

#include "consumer_group.hpp"
#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "core/shared_logic.hpp"
#include "group_reset.hpp"
#include "share_group.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

struct GroupArguments {
  std::vector<std::string> groups;
  std::vector<std::string> topics;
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

/// No broker lists the groups of an offline partition. Without Describe on its topic, that is not
/// visible.
Task<Result<>> check_coordinators(Admin& admin) {
  const std::vector<std::string> names = {std::string(internal_topics::offsets_topic)};
  CO_TRY(const auto topics, co_await admin.describe_topics(names));
  const auto offline =
      std::ranges::count(topics.front().partitions, no_broker, &client::PartitionMetadata::leader);
  if (offline == 0) co_return Result<>();
  co_return fail(
      ErrorCode::leader_not_available, "some groups have no coordinator",
      fmt::format("the groups in {} of __consumer_offsets have no coordinator; run `cairn doctor`",
                  counted(offline, "offline partition")));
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
  Printer out(globals.json ? json.text() + '\n' : table.text());
  out.flush();
  const Result<> whole = co_await check_coordinators(admin);
  co_return whole ? 0 : report(globals, "list all groups", whole.error());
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
               text_of(row.end), number_or_dash(row.lag()),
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
