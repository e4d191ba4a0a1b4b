// SPDX-License-Identifier: Apache-2.0
// OffsetCommit (key 8), versions 2-10. 2-4: retention time; 6: leader epoch; 7: static members;
// 10: topics by id. Partitions that do not exist are refused here, the rest go to the coordinator.
#include <cairn/coordinator/group_coordinator.hpp>

#include "group.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {
namespace {

using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

constexpr std::int16_t first_with_topic_ids = 10;

struct Checked {
  OffsetCommitRequest valid;           // what exists, with names and ids
  std::vector<std::size_t> positions;  // of valid.topics in the reply
  OffsetCommitResponse reply;          // every topic asked for, with the refused partitions
};

Checked check(const metadata::Image& image, OffsetCommitRequest request, std::int16_t version) {
  Checked checked;
  auto topics = std::move(request.topics);
  request.topics.clear();
  checked.valid = std::move(request);
  for (auto& asked : topics) {
    const bool by_id = version >= first_with_topic_ids;
    const auto* topic = by_id ? image.topic(asked.topic_id) : image.topic(asked.name);
    auto& reply = checked.reply.topics.emplace_back();
    reply.name = asked.name;
    reply.topic_id = asked.topic_id;
    auto valid = asked;
    valid.partitions.clear();
    if (topic) {
      valid.name = topic->name;
      valid.topic_id = topic->id;
    }
    for (auto& partition : asked.partitions) {
      if (topic && topic->partition(PartitionIndex(partition.partition_index))) {
        valid.partitions.push_back(std::move(partition));
        continue;
      }
      auto& refused = reply.partitions.emplace_back();
      refused.partition_index = partition.partition_index;
      refused.error_code =
          !topic && by_id ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition;
    }
    if (valid.partitions.empty()) continue;
    checked.valid.topics.push_back(std::move(valid));
    checked.positions.push_back(checked.reply.topics.size() - 1);
  }
  return checked;
}

/// Describes the first offset that a commit from outside the group moves; without one, the detail
/// is empty. Consumers that assign partitions themselves commit in the same way, but their group
/// has never had members.
HistoryEvent describe_reset(const Broker& broker, const OffsetCommitRequest& request) {
  if (request.generation_id_or_member_epoch >= 0 || !request.member_id.empty()) return {};
  const group::GroupMachine* const machine = broker.groups.machine_of(request.group_id);
  const group::Group* const group = machine == nullptr ? nullptr : machine->find(request.group_id);
  const auto* classic = std::get_if<group::ClassicGroup>(group);
  if (group == nullptr || (classic != nullptr && classic->protocol_type().value_or("").empty()))
    return {};
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      const TopicPartition partition{topic.name, PartitionIndex(one.partition_index)};
      const auto* old = machine->offsets().find(request.group_id, partition);
      if (old == nullptr || old->offset == Offset(one.committed_offset)) continue;
      return {.kind = EventKind::group,
              .topic = topic.name,
              .partition = one.partition_index,
              .group = request.group_id,
              .detail = fmt::format("from {} to {}", old->offset, one.committed_offset)};
    }
  }
  return {};
}

}  // namespace

runtime::Task<OffsetCommitResponse> handle(Broker& broker, const RequestContext& context,
                                           OffsetCommitRequest request) {
  Checked checked = check(*broker.image(), std::move(request), context.version);
  if (checked.valid.topics.empty()) co_return std::move(checked.reply);
  HistoryEvent reset = describe_reset(broker, checked.valid);
  const Instant began = broker.now();
  auto committed = co_await broker.groups.commit_offsets(context.version, std::move(checked.valid));
  context.note_wait(broker.now() - began);
  if (!reset.detail.empty() &&
      committed.topics.front().partitions.front().error_code == ErrorCode::none) {
    reset.code = event_code::offsets_reset;
    record_for(context.caller, broker.shard, std::move(reset));
  }
  for (std::size_t i = 0; i < committed.topics.size(); ++i) {
    auto& to = checked.reply.topics[checked.positions[i]].partitions;
    for (auto& partition : committed.topics[i].partitions) to.push_back(std::move(partition));
  }
  co_return std::move(checked.reply);
}

}  // namespace cairn::broker
