// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-groups --describe
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "clients.hpp"
#include "columns.hpp"
#include "consumer_groups.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using client::GroupDescription;
using client::GroupMember;
using runtime::Task;

namespace {

constexpr const char* unknown = "-";

template <class Number>
std::string or_dash(const std::optional<Number>& number) {
  return number ? fmt::to_string(*number) : unknown;
}

/// Prints a notice unless the group is stable. Returns false if the group does not exist.
bool print_state_notice(const GroupDescription& group) {
  if (group.state == "Dead") {
    print_group_error(fmt::format("Consumer group '{}' does not exist.", group.id));
  } else if (group.state == "Empty") {
    complain(fmt::format("\nConsumer group '{}' has no active members.", group.id));
  } else if (group.state != "Stable") {
    complain(fmt::format("\nWarning: Consumer group '{}' is rebalancing.", group.id));
  }
  return group.state != "Dead";
}

/// Assigned partitions, starting with the member that has the most, then unassigned partitions with
/// committed offsets.
std::vector<std::pair<TopicPartition, const GroupMember*>> rows_of(
    const GroupDescription& group, const client::CommittedOffsets& committed) {
  std::vector<const GroupMember*> members;
  for (const auto& member : group.members) members.push_back(&member);
  std::ranges::sort(members, [](const GroupMember* a, const GroupMember* b) {
    const auto count = a->partitions.size();
    return count == b->partitions.size() ? a->member_id < b->member_id
                                         : count > b->partitions.size();
  });
  std::vector<std::pair<TopicPartition, const GroupMember*>> rows;
  client::Partitions assigned;
  for (const GroupMember* member : members) {
    client::Partitions partitions = member->partitions;
    std::ranges::sort(partitions);
    for (const auto& partition : partitions) rows.emplace_back(partition, member);
    assigned.insert(assigned.end(), partitions.begin(), partitions.end());
  }
  std::ranges::sort(assigned);
  for (const auto& [partition, offset] : committed) {
    if (!std::ranges::binary_search(assigned, partition)) rows.emplace_back(partition, nullptr);
  }
  return rows;
}

Task<Result<>> print_offsets(Admin& admin, const GroupDescription& group, bool verbose) {
  const auto committed = co_await admin.group_offsets(group.id);
  if (!committed) co_return invalid(exception_text(committed.error().code));
  const auto rows = rows_of(group, *committed);
  if (!print_state_notice(group) || rows.empty()) co_return Result<>{};
  std::map<TopicPartition, std::int64_t> wanted;
  constexpr std::int64_t latest = -1;
  for (const auto& [partition, member] : rows) wanted[partition] = latest;
  const auto ends = co_await admin.list_offsets(std::move(wanted));
  if (!ends) co_return invalid(exception_text(ends.error().code));
  std::vector<Column> columns = {
      {"GROUP", 15, true}, {"TOPIC", 15, true}, {"PARTITION", 10}, {"LEADER-EPOCH", 15}};
  if (!verbose) columns.pop_back();
  columns.insert(columns.end(), {{"CURRENT-OFFSET", 15},
                                 {"LOG-END-OFFSET", 15},
                                 {"LAG", 15},
                                 {"CONSUMER-ID", 15, true},
                                 {"HOST", 15, true},
                                 {"CLIENT-ID"}});
  Columns table(std::move(columns));
  for (const auto& [partition, member] : rows) {
    const auto found = committed->find(partition);
    std::optional<std::int64_t> offset;
    std::optional<std::int32_t> epoch;
    if (found != committed->end()) {
      offset = found->second.offset.value();
      if (found->second.leader_epoch != no_epoch) epoch = found->second.leader_epoch.value();
    }
    std::optional<std::int64_t> end;
    const auto place = ends->find(partition);
    if (place != ends->end() && place->second) end = place->second->offset.value();
    std::vector<std::string> row = {group.id, partition.topic,
                                    fmt::to_string(partition.partition.value())};
    if (verbose) row.push_back(or_dash(epoch));
    const auto lag = offset && end ? std::optional(*end - *offset) : std::nullopt;
    for (const auto& number : {offset, end, lag}) row.push_back(or_dash(number));
    for (const auto& text : {member ? member->member_id : unknown, member ? member->host : unknown,
                             member ? member->client_id : unknown}) {
      row.push_back(text);
    }
    table.add(std::move(row));
  }
  say("\n{}", table.text());
  co_return Result<>{};
}

/// "orders:0,1;payments:2"
std::string assignment_text(client::Partitions partitions) {
  std::ranges::sort(partitions);
  std::string out;
  const std::string* topic = nullptr;
  for (const auto& partition : partitions) {
    const bool goes_on = topic && *topic == partition.topic;
    if (!goes_on) out += (topic ? ";" : "") + partition.topic + ":";
    out += fmt::format("{}{}", goes_on ? "," : "", partition.partition);
    topic = &partition.topic;
  }
  return out.empty() ? unknown : out;
}

void print_members(const GroupDescription& group, bool verbose) {
  if (!print_state_notice(group)) return;
  const bool has_instances = std::ranges::any_of(
      group.members, [](const GroupMember& member) { return member.instance_id.has_value(); });
  std::vector<Column> columns = {{"GROUP", 15, true}, {"CONSUMER-ID", 15, true}};
  if (has_instances) columns.push_back({"GROUP-INSTANCE-ID", 17, true});
  columns.insert(columns.end(), {{"HOST", 15, true}, {"CLIENT-ID", 15, true}, {"#PARTITIONS", 15}});
  if (verbose) {
    columns.insert(columns.end(), {{"CURRENT-EPOCH", 15},
                                   {"CURRENT-ASSIGNMENT", 20, true},
                                   {"TARGET-EPOCH", 15},
                                   {"TARGET-ASSIGNMENT", 20, true}});
  }
  columns.push_back({""});  // each line ends in a blank
  Columns table(std::move(columns));
  for (const GroupMember& member : group.members) {
    std::vector<std::string> row = {group.id, member.member_id};
    if (has_instances) row.push_back(member.instance_id.value_or(""));
    row.insert(row.end(),
               {member.host, member.client_id, fmt::to_string(member.partitions.size())});
    if (verbose) {
      const bool has_target = member.epoch.has_value();
      row.insert(row.end(), {or_dash(member.epoch), assignment_text(member.partitions),
                             or_dash(has_target ? group.assignment_epoch : std::nullopt),
                             assignment_text(member.target)});
    }
    row.emplace_back();
    table.add(std::move(row));
  }
  say("\n{}", table.text());
}

void print_state(Admin& admin, const GroupDescription& group, bool verbose) {
  if (!print_state_notice(group)) return;
  const auto* node = admin.cluster().metadata().broker(group.coordinator);
  const std::string coordinator =
      fmt::format("{}  ({})", node ? to_string(node->endpoint) : unknown, group.coordinator);
  std::vector<Column> columns = {{"GROUP", 15, true},
                                 {"COORDINATOR (ID)", 25, true},
                                 {"ASSIGNMENT-STRATEGY", 20},
                                 {"STATE", 20}};
  std::vector<std::string> row = {group.id, coordinator,
                                  group.assignor.empty() ? unknown : group.assignor, group.state};
  if (verbose) {
    columns.insert(columns.end(), {{"GROUP-EPOCH", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25}});
    row.insert(row.end(), {or_dash(group.epoch), or_dash(group.assignment_epoch)});
  }
  columns.push_back({"#MEMBERS"});
  row.push_back(fmt::to_string(group.members.size()));
  Columns table(std::move(columns));
  table.add(std::move(row));
  say("\n{}", table.text());
}

}  // namespace

Task<Result<>> describe_groups(Admin& admin, Given given, std::vector<std::string> groups) {
  std::ranges::sort(groups);
  const auto described = co_await admin.describe_groups(groups);
  if (!described) co_return invalid(exception_text(described.error().code));
  for (const auto& group : *described) {
    if (group.epoch && group.protocol_type != "consumer") {
      co_return invalid(exception_text(ErrorCode::group_id_not_found,
                                       fmt::format("Group {} is not a consumer group.", group.id)));
    }
    if (group.error == ErrorCode::none) continue;
    const bool is_absent = group.error == ErrorCode::group_id_not_found;
    co_return invalid(exception_text(
        group.error, is_absent ? fmt::format("Group {} not found.", group.id) : group.message));
  }
  const bool verbose = given.has("verbose");
  for (const auto& group : *described) {
    if (given.has("members")) {
      print_members(group, verbose);
    } else if (given.has("state")) {
      print_state(admin, group, verbose);
    } else if (auto printed = co_await print_offsets(admin, group, verbose); !printed) {
      co_return printed;
    }
  }
  co_return Result<>{};
}

}  // namespace cairn::cli::kafka
