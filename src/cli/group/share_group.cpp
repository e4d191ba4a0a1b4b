// SPDX-License-Identifier: Apache-2.0
#include "share_group.hpp"

#include <fmt/format.h>

#include <cairn/base/required.hpp>

#include "consumer_group.hpp"

namespace cairn::cli {
namespace {

using Sharers = std::map<TopicPartition, std::vector<std::string_view>>;

Sharers sharers_of(const client::GroupDescription& group, const ShareOffsets& offsets) {
  Sharers sharers;
  for (const auto& [partition, offset] : offsets) sharers[partition];
  for (const auto& member : group.members) {
    for (const auto& partition : member.partitions) sharers[partition].push_back(member.member_id);
  }
  return sharers;
}

client::ShareOffset share_offset_of(const ShareOffsets& offsets, const TopicPartition& partition) {
  const auto found = offsets.find(partition);
  return found != offsets.end() ? found->second : client::ShareOffset();
}

}  // namespace

std::string share_group_as_text(const client::GroupDescription& group,
                                const ShareOffsets& offsets) {
  std::int64_t total = 0;
  Table partitions({"TOPIC", ">PARTITION", ">START", ">LAG", ">MEMBERS"});
  const Sharers sharers = sharers_of(group, offsets);
  for (const auto& [partition, members] : sharers) {
    const auto [start, lag] = share_offset_of(offsets, partition);
    total += lag.value_or(0);
    partitions.add({partition.topic, fmt::to_string(partition.partition.value()),
                    start ? fmt::to_string(start->value()) : "-", lag ? fmt::to_string(*lag) : "-",
                    fmt::to_string(members.size())});
  }
  Table members({"MEMBER", ">EPOCH", ">ASSIGNED", "CLIENT", "HOST"});
  for (const auto& member : group.members) {
    members.add({member.member_id, fmt::to_string(required(member.epoch)),
                 fmt::to_string(member.partitions.size()), member.client_id, member.host});
  }
  return summary_as_text(group, total) + (partitions.empty() ? "" : partitions.text()) +
         (members.empty() ? "" : members.text());
}

void add_share_group(Json& json, const client::GroupDescription& group,
                     const ShareOffsets& offsets) {
  begin_group(json, group);
  json.key("partitions").begin_array();
  const Sharers sharers = sharers_of(group, offsets);
  for (const auto& [partition, members] : sharers) {
    const auto [start, lag] = share_offset_of(offsets, partition);
    json.begin_object().field("topic", partition.topic);
    json.field("partition", partition.partition.value()).key("start");
    start ? json.value(start->value()) : json.null();
    json.key("lag");
    lag ? json.value(*lag) : json.null();
    json.key("members").begin_array();
    for (const std::string_view member : members) json.value(member);
    json.end_array().end_object();
  }
  json.end_array().end_object();
}

runtime::Task<Result<client::CommittedOffsets>> start_offsets(client::ShareAdmin& admin,
                                                              std::string group) {
  CO_TRY(const auto offsets, co_await admin.offsets(std::move(group)));
  client::CommittedOffsets starts;
  for (const auto& [partition, offset] : offsets) {
    starts[partition].offset = offset.start.value_or(no_offset);
  }
  co_return starts;
}

}  // namespace cairn::cli
