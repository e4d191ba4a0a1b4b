// SPDX-License-Identifier: Apache-2.0
// What a group machine reports about its groups: descriptions, listings and totals.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/group/group_machine.hpp>

namespace cairn::group {
namespace {

GroupMachine::ListedGroup listing_of(const std::string& id, const Group& group) {
  GroupMachine::ListedGroup listed{.group_id = id};
  if (const auto* classic = std::get_if<ClassicGroup>(&group)) {
    listed.protocol_type = classic->protocol_type().value_or("");
    listed.group_state = to_string(classic->state());
    listed.group_type = "classic";
  } else if (const auto* consumer = std::get_if<ConsumerGroup>(&group)) {
    listed.protocol_type = listed.group_type = "consumer";
    listed.group_state = to_string(consumer->state());
  } else if (const auto* share = std::get_if<ShareGroup>(&group)) {
    listed.protocol_type = listed.group_type = "share";
    listed.group_state = share->state();
  } else {
    listed.protocol_type = listed.group_type = "streams";
    listed.group_state = std::get<StreamsGroup>(group).state();
  }
  return listed;
}

bool passes(const std::vector<std::string>& filter, std::string_view name) {
  const auto same_letter = [](char a, char b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    return lower(a) == lower(b);
  };
  return filter.empty() || std::ranges::any_of(filter, [&](const std::string& wanted) {
           return std::ranges::equal(wanted, name, same_letter);
         });
}

GroupMachine::DescribedGroup describe_classic(const std::string& id, const Group* found,
                                              std::int16_t version) {
  constexpr std::int16_t first_with_not_found = 6;
  GroupMachine::DescribedGroup to;
  to.group_id = id;
  const ClassicGroup* group = std::get_if<ClassicGroup>(found);
  if (!group) {
    to.group_state = "Dead";
    if (version >= first_with_not_found) {
      to.error_code = ErrorCode::group_id_not_found;
      to.error_message = found ? fmt::format("Group {} is not a classic group.", id)
                               : fmt::format("Group {} not found.", id);
    }
    return to;
  }
  const bool stable = group->state() == GroupState::stable;
  to.group_state = to_string(group->state());
  to.protocol_type = group->protocol_type().value_or("");
  if (stable) to.protocol_data = group->protocol().value_or("");
  for (const auto& [member_id, member] : group->members()) {
    auto& described = to.members.emplace_back();
    described.member_id = member_id;
    described.group_instance_id = member.instance_id;
    described.client_id = member.client_id;
    described.client_host = member.client_host;
    const Bytes* metadata = stable ? member.metadata(to.protocol_data) : nullptr;
    if (metadata) described.member_metadata = *metadata;
    if (!group->assignment_logged_at) described.member_assignment = member.assignment;
  }
  return to;
}

void count_group(GroupMachine::Totals& totals, const Group& group) {
  if (const auto* classic = std::get_if<ClassicGroup>(&group)) {
    ++totals.groups;
    ++totals.by_state[classic->state()];
  } else if (const auto* consumer = std::get_if<ConsumerGroup>(&group)) {
    ++totals.consumer_groups[consumer->state()];
  } else if (const auto* share = std::get_if<ShareGroup>(&group)) {
    ++totals.share_groups[share->state()];
  } else {
    ++totals.streams_groups[std::get<StreamsGroup>(group).state()];
  }
}

}  // namespace

GroupMachine::DescribedGroup GroupMachine::describe(const std::string& id,
                                                    std::int16_t version) const {
  return describe_classic(id, find(id), version);
}

std::vector<GroupMachine::ListedGroup> GroupMachine::list(
    const std::vector<std::string>& states, const std::vector<std::string>& types) const {
  std::vector<ListedGroup> groups;
  for (const auto& [id, any] : groups_) {
    auto listed = listing_of(id, any);
    if (passes(types, listed.group_type) && passes(states, listed.group_state)) {
      groups.push_back(std::move(listed));
    }
  }
  return groups;
}

GroupMachine::Totals GroupMachine::totals() const {
  Totals totals;
  totals.offsets = offsets_.size();
  for (const auto& [id, group] : groups_) count_group(totals, group);
  totals.foreign_records = unknown_records_;
  return totals;
}

}  // namespace cairn::group
