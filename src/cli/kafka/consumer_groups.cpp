// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups. Like Kafka's tool, it exits with 0 even if the operation fails, and with 1
// for an invalid command line.
#include "consumer_groups.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "clients.hpp"
#include "columns.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option consumer_groups_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"list", Takes::nothing, "List groups"},
    {"describe", Takes::nothing, "Show the offsets, members or state of groups"},
    {"delete", Takes::nothing, "Delete groups that have no members"},
    {"reset-offsets", Takes::nothing, "Reset the offsets of groups that have no members"},
    {"delete-offsets", Takes::nothing, "Delete a group's committed offsets for topics"},
    {"group", Takes::texts, "Consumer group; repeatable"},
    {"all-groups", Takes::nothing, "Select all consumer groups"},
    {"topic", Takes::texts, "Topic, as topic or topic:0,1,2; repeatable"},
    {"all-topics", Takes::nothing, "Reset: all topics with committed offsets"},
    {"state", Takes::maybe, "List: show states, or filter by these; describe: show the state"},
    {"type", Takes::maybe, "List: show group types, or filter by these"},
    {"members", Takes::nothing, "Describe: show the members"},
    {"offsets", Takes::nothing, "Describe: show the offsets (default)"},
    {"verbose", Takes::nothing, "Describe: show additional columns"},
    {"timeout", Takes::number, "Timeout in milliseconds"},
    {"dry-run", Takes::nothing, "Reset: show the new offsets without committing them"},
    {"execute", Takes::nothing, "Reset: commit the new offsets"},
    {"export", Takes::nothing, "Reset: print the new offsets as CSV"},
    {"to-earliest", Takes::nothing, "Reset: to the earliest offset"},
    {"to-latest", Takes::nothing, "Reset: to the latest offset"},
    {"to-current", Takes::nothing, "Reset: to the current offset"},
    {"to-offset", Takes::number, "Reset: to an offset"},
    {"shift-by", Takes::number,
     "Reset: shift the current offset by this number, which may be negative"},
    {"to-datetime", Takes::text, "Reset: to a time, 2026-01-31T12:00:00.000"},
    {"by-duration", Takes::text, "Reset: to this duration before now, such as P1DT2H30M"},
    {"from-file", Takes::text, "Reset: to the offsets in a CSV file"},
    {"validate-regex", Takes::text, "Not supported: Cairn uses RE2 patterns"},
};

constexpr std::string_view scenarios[] = {"to-datetime", "by-duration", "to-latest", "to-current",
                                          "to-earliest", "to-offset",   "shift-by",  "from-file"};

std::string check_reset(const Given& given) {
  Rules rules(given);
  rules.demand(!given.has("dry-run") || !given.has("execute"),
               "Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  const auto chosen = std::ranges::count_if(scenarios, [&](auto name) { return given.has(name); });
  rules.demand(chosen > 0,
               fmt::format("Option '[reset-offsets]' requires one of the following scenarios: {}",
                           fmt::join(scenarios, ", ")));
  rules.demand(chosen < 2, "Only one of the scenarios of [reset-offsets] can be used.");
  rules.demand(given.has("topic") || given.has("all-topics") || given.has("from-file"),
               "One of the reset scopes should be defined: --all-topics, --topic.");
  return rules.complaint();
}

/// Whether a list such as "Stable,Empty" contains the word, ignoring case. An empty list matches
/// all.
bool is_among(const std::string& word, const std::string& list) {
  const auto alike = [](const std::string& a, const std::string& b) {
    return std::ranges::equal(a, b, [](char x, char y) { return (x | 32) == (y | 32); });
  };
  const auto words = split(list, ',');
  return words.empty() ||
         std::ranges::any_of(words, [&](const std::string& one) { return alike(one, word); });
}

std::string check_names(const std::string& list, std::initializer_list<const char*> names,
                        const char* what) {
  for (const auto& word : split(list, ',')) {
    const bool known =
        std::ranges::any_of(names, [&](const char* name) { return is_among(name, word); });
    if (!known) {
      return fmt::format("Invalid {} list '{}'. Valid {}s are: {}", what, list, what,
                         fmt::join(names, ", "));
    }
  }
  return "";
}

std::string check_filters(const Given& given) {
  const std::string complaint = check_names(given.text("state"),
                                            {"PreparingRebalance", "CompletingRebalance", "Stable",
                                             "Dead", "Empty", "Assigning", "Reconciling"},
                                            "state");
  return complaint.empty() ? check_names(given.text("type"), {"Classic", "Consumer"}, "type")
                           : complaint;
}

std::string check_consumer_groups(const Given& given) {
  const auto actions = {"list", "describe", "delete", "reset-offsets", "delete-offsets"};
  Rules rules(given);
  rules.needs("bootstrap-server");
  rules.demand(
      std::ranges::count_if(actions, [&](const char* action) { return given.has(action); }) == 1,
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, "
      "--delete-offsets");
  for (const char* action : {"describe", "delete", "reset-offsets"}) {
    rules.demand(
        !given.has(action) || given.has("group") || given.has("all-groups"),
        fmt::format("Option [{}] takes one of these options: [group], [all-groups]", action));
  }
  rules.demand(
      !given.has("describe") ||
          given.has("members") + given.has("offsets") + given.has("state") < 2,
      "Option [describe] takes at most one of these options: [members], [offsets], [state]");
  rules.demand(!given.has("describe") || given.text("state").empty(),
               "Option [describe] does not take a value for [state]");
  rules.demand(!given.has("delete-offsets") || (given.has("group") && given.has("topic")),
               "Option [delete-offsets] takes the following options: [group], [topic]");
  rules.excludes("group", {"all-groups", "list"}).excludes("topic", {"list", "describe", "delete"});
  if (given.has("reset-offsets") || given.has("list")) {
    const std::string complaint = given.has("list") ? check_filters(given) : check_reset(given);
    rules.demand(complaint.empty(), complaint);
  }
  return rules.complaint();
}

/// True for consumer groups; false for other groups, such as those of Connect workers.
bool is_of_consumers(const client::GroupListing& group) {
  const bool has_type = group.type.empty() || group.type == "classic" || group.type == "consumer";
  return has_type && (group.protocol_type.empty() || group.protocol_type == "consumer");
}

std::string capitalised(std::string word) {
  if (!word.empty() && word.front() >= 'a') word.front() = static_cast<char>(word.front() - 32);
  return word.empty() ? "Unknown" : word;
}

Task<Result<>> list_groups(Admin& admin, Given given) {
  const std::string states = given.text("state");
  const std::string types = given.text("type");
  const auto groups = co_await admin.list_groups();
  if (!groups) co_return invalid(exception_text(groups.error().code));
  std::vector<Column> columns = {{"GROUP", 25, false}};
  if (given.has("type")) columns.push_back({"TYPE", 20});
  if (given.has("state")) columns.push_back({"STATE", 20});
  std::vector<std::vector<std::string>> rows;
  for (const auto& group : *groups) {
    const std::string type = capitalised(group.type);
    if (!is_of_consumers(group) || !is_among(group.state, states) || !is_among(type, types)) {
      continue;
    }
    constexpr std::size_t room = 10;  // padding after the longest group ID
    columns.front().width = std::max(columns.front().width, group.id.size() + room);
    auto& row = rows.emplace_back();
    row.push_back(group.id);
    if (given.has("type")) row.push_back(type);
    if (given.has("state")) row.push_back(group.state);
  }
  Printer out;
  if (columns.size() == 1) {
    for (const auto& row : rows) out.line(row.front());
    co_return Result<>{};
  }
  Columns table(std::move(columns));
  for (auto& row : rows) table.add(std::move(row));
  out.buffer() = table.text();
  co_return Result<>{};
}

Task<Result<>> delete_groups(Admin& admin, std::vector<std::string> groups) {
  const auto results = co_await admin.delete_groups(groups);
  if (!results) co_return invalid(exception_text(results.error().code));
  std::vector<std::string> deleted;
  std::string failures;
  for (const auto& result : *results) {
    if (result.error == ErrorCode::none) {
      deleted.push_back(fmt::format("'{}'", result.name));
      continue;
    }
    failures += fmt::format("* Group '{}' could not be deleted due to: {}\n", result.name,
                            exception_text(result.error));
  }
  if (failures.empty()) {
    say("Deletion of requested consumer groups ({}) was successful.\n", fmt::join(deleted, ", "));
    co_return Result<>{};
  }
  print_group_error("Deletion of some consumer groups failed:");
  say("{}", failures);
  if (!deleted.empty()) {
    say("\nThese consumer groups were deleted successfully: {}\n", fmt::join(deleted, ", "));
  }
  co_return Result<>{};
}

std::string offset_deletion_error(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case invalid_group_id:
    case group_id_not_found:
    case group_authorization_failed:
    case non_empty_group:
      return message_of(code);
    case group_subscribed_to_topic:
    case topic_authorization_failed:
    case unknown_topic_or_partition:
      return "Encountered some partition-level error, see the follow-up details.";
    default:
      return fmt::format("Encountered some unknown error: {}", to_string(code));
  }
}

Task<Result<>> delete_committed_offsets(Admin& admin, std::string group,
                                        std::vector<std::string> topics) {
  std::map<TopicPartition, std::string> outcomes;
  client::Partitions partitions;
  for (const auto& topic : topics) {
    const auto named = co_await partitions_named(admin, {topic});
    if (named) {
      partitions.insert(partitions.end(), named->begin(), named->end());
    } else {
      constexpr PartitionIndex none(-1);
      outcomes[{topic, none}] = fmt::format("Error: {}", exception_text(named.error().code));
    }
  }
  ErrorCode worst = ErrorCode::none;
  if (!partitions.empty()) {
    const auto results = co_await admin.delete_group_offsets(group, partitions);
    if (!results) worst = results.error().code;
    for (const auto& partition : partitions) {
      ErrorCode result = code_of(results);
      if (results && results->contains(partition)) result = results->at(partition);
      if (result != ErrorCode::none) worst = result;
      outcomes[partition] = result == ErrorCode::none
                                ? "Successful"
                                : fmt::format("Error: {}", exception_text(result));
    }
  }
  if (worst == ErrorCode::none) {
    say("Request succeeded for deleting offsets from group {}.\n", group);
  } else {
    print_group_error(offset_deletion_error(worst));
  }
  Columns table({{"TOPIC", 15, true}, {"PARTITION", 10}, {"STATUS", 15}});
  for (const auto& [partition, outcome] : outcomes) {
    const auto index = partition.partition.value();
    table.add({partition.topic, index < 0 ? "-" : fmt::to_string(index), outcome});
  }
  say("\n{}", table.text());
  co_return Result<>{};
}

Task<Result<std::vector<std::string>>> chosen_groups(Admin& admin, Given given) {
  if (!given.has("all-groups")) co_return given.texts("group");
  const auto groups = co_await admin.list_groups();
  if (!groups) co_return invalid(exception_text(groups.error().code));
  std::vector<std::string> names;
  for (const auto& group : *groups) {
    if (is_of_consumers(group)) names.push_back(group.id);
  }
  co_return names;
}

Task<int> run_consumer_groups_tool(Session& session, Admin& admin, Given given) {
  Result<> outcome;
  const auto groups = co_await chosen_groups(admin, given);
  if (!groups) {
    outcome = std::unexpected(groups.error());
  } else if (given.has("list")) {
    outcome = co_await list_groups(admin, given);
  } else if (given.has("describe")) {
    outcome = co_await describe_groups(admin, given, *groups);
  } else if (given.has("delete")) {
    outcome = co_await delete_groups(admin, *groups);
  } else if (given.has("delete-offsets")) {
    outcome = co_await delete_committed_offsets(admin, groups->front(), given.texts("topic"));
  } else {
    outcome = co_await reset_offsets(session, admin, given, *groups);
  }
  if (!outcome) {
    print_group_error(fmt::format("Executing consumer group command failed due to {}",
                                  outcome.error().message()));
  }
  co_return 0;
}

}  // namespace

void print_group_error(std::string_view why) { say("\nError: {}\n", why); }

const Tool consumer_groups_tool{.name = "kafka-consumer-groups",
                                .what = "lists, describes, resets and deletes consumer groups",
                                .instead = "cairn group",
                                .options = consumer_groups_options,
                                .main_class = "ConsumerGroupCommand",
                                .check = check_consumer_groups,
                                .run_with_admin = run_consumer_groups_tool};

}  // namespace cairn::cli::kafka
