// SPDX-License-Identifier: Apache-2.0
#include "leader_offsets.hpp"

#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/offset_for_leader_epoch.hpp>

namespace cairn::partition {
namespace {

template <class Topics>
auto only_partition(const Topics& topics)
    -> Result<std::ranges::range_value_t<decltype(topics[0].partitions)>> {
  if (topics.size() != 1 || topics[0].partitions.size() != 1) {
    return fail(ErrorCode::unknown_server_error,
                "the response does not match the requested partition");
  }
  const auto& partition = topics[0].partitions[0];
  if (partition.error_code != ErrorCode::none) return fail(partition.error_code, "refused");
  return partition;
}

}  // namespace

LeaderOffsets::LeaderOffsets(transport::Peer& peer, BrokerId self, TopicPartition partition,
                             Epoch leader_epoch, std::int16_t list_offsets_version)
    : peer_(peer),
      self_(self),
      partition_(std::move(partition)),
      leader_epoch_(leader_epoch),
      version_(list_offsets_version) {}

bool LeaderOffsets::knows(Mark mark) const {
  constexpr std::int16_t first_with_uploaded_end = 11;
  return mark != Mark::uploaded_end || version_ >= first_with_uploaded_end;
}

runtime::Task<Result<log::EpochEntry>> LeaderOffsets::offset_of(Mark mark) {
  protocol::ListOffsetsRequest request;
  request.replica_id = self_.value();
  request.isolation_level = 1;
  auto& topic = request.topics.emplace_back();
  topic.name = partition_.topic;
  topic.partitions.push_back({.partition_index = partition_.partition.value(),
                              .current_leader_epoch = leader_epoch_.value(),
                              .timestamp = static_cast<std::int64_t>(mark)});
  CO_TRY(const auto response, co_await peer_.call(std::move(request), version_));
  CO_TRY(const auto found, only_partition(response.topics));
  co_return log::EpochEntry{Epoch(found.leader_epoch), Offset(found.offset)};
}

runtime::Task<Result<log::EpochEnd>> LeaderOffsets::end_of(Epoch epoch) {
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = self_.value();
  auto& topic = request.topics.emplace_back();
  topic.topic = partition_.topic;
  topic.partitions.push_back({.partition = partition_.partition.value(),
                              .current_leader_epoch = leader_epoch_.value(),
                              .leader_epoch = epoch.value()});
  CO_TRY(const auto response, co_await peer_.call(std::move(request)));
  CO_TRY(const auto found, only_partition(response.topics));
  co_return log::EpochEnd{Epoch(found.leader_epoch), Offset(found.end_offset)};
}

}  // namespace cairn::partition
