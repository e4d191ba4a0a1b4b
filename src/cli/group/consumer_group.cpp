// SPDX-License-Identifier: Apache-2.0
#include "consumer_group.hpp"

#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>

namespace cairn::cli {
namespace {

client::Partitions partitions_missing_in(const client::Partitions& these,
                                         const client::Partitions& others) {
  const std::set<TopicPartition> known(others.begin(), others.end());
  client::Partitions missing = these;
  std::erase_if(missing, [&](const TopicPartition& one) { return known.contains(one); });
  std::ranges::sort(missing);
  return missing;
}

std::string partitions_as_text(const client::Partitions& partitions) {
  constexpr std::size_t few = 5;
  if (partitions.empty()) return "-";
  const auto shown = std::span(partitions).first(std::min(few, partitions.size()));
  const std::string text = fmt::format("{}", fmt::join(shown, ","));
  return partitions.size() > few ? fmt::format("{} and {} more", text, partitions.size() - few)
                                 : text;
}

void add_partition_list(Json& json, const char* name, const client::Partitions& partitions) {
  json.key(name).begin_array();
  for (const auto& [topic, index] : partitions) {
    json.begin_object().field("topic", topic).field("partition", index.value()).end_object();
  }
  json.end_array();
}

}  // namespace

std::string summary_as_text(const client::GroupDescription& group, std::int64_t lag) {
  std::string text =
      fmt::format("group {}  state {}  members {}  lag {}  coordinator {}{}{}\n", group.id,
                  group.state, group.members.size(), lag, group.coordinator,
                  group.assignor.empty() ? "" : "  assignor ", group.assignor);
  if (!group.epoch) return text;
  return text + fmt::format("type {}  group epoch {}  assignment epoch {}\n", group.protocol_type,
                            *group.epoch, required(group.assignment_epoch));
}

std::string members_as_text(const client::GroupDescription& group) {
  Table table({"MEMBER", ">EPOCH", ">ASSIGNED", ">TARGET", "TO-RELEASE", "TO-RECEIVE"});
  for (const auto& member : group.members) {
    const auto excess = partitions_missing_in(member.partitions, member.target);
    const auto awaited = partitions_missing_in(member.target, member.partitions);
    table.add({member.instance_id.value_or(member.member_id),
               fmt::to_string(required(member.epoch)), fmt::to_string(member.partitions.size()),
               fmt::to_string(member.target.size()), partitions_as_text(excess),
               partitions_as_text(awaited)});
  }
  return table.text();
}

void begin_group(Json& json, const client::GroupDescription& group) {
  json.begin_object().field("group", group.id).field("state", group.state);
  json.field("protocol_type", group.protocol_type).field("assignor", group.assignor);
  json.field("type", group.epoch ? group.protocol_type : std::string("classic"));
  if (group.epoch)
    json.field("epoch", *group.epoch).field("assignment_epoch", required(group.assignment_epoch));
  json.field("coordinator", group.coordinator.value()).key("members").begin_array();
  for (const auto& member : group.members) {
    json.begin_object().field("member_id", member.member_id).key("instance_id");
    member.instance_id ? json.value(*member.instance_id) : json.null();
    json.field("client_id", member.client_id).field("host", member.host);
    if (group.epoch) {
      json.field("epoch", required(member.epoch));
      add_partition_list(json, "to_release",
                         partitions_missing_in(member.partitions, member.target));
      add_partition_list(json, "to_receive",
                         partitions_missing_in(member.target, member.partitions));
    }
    json.end_object();
  }
  json.end_array();
}

}  // namespace cairn::cli
