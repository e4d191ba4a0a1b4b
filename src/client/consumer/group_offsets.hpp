// SPDX-License-Identifier: Apache-2.0
// A group's committed offsets: written and read through its coordinator, tried again while the
// failure is one that passes. Owner: none; free functions over a CoordinatorLink, which outlives
// the call.
#pragma once

#include <cairn/client/consumer.hpp>

#include "coordinator_link.hpp"

namespace cairn::client {

/// What OffsetCommit and TxnOffsetCommit say alike.
template <class Request>
Request offsets_request(const GroupMetadata& group, const CommittedOffsets& offsets) {
  Request request;
  request.group_id = group.group_id;
  request.generation_id_or_member_epoch = group.generation;
  request.member_id = group.member_id;
  request.group_instance_id = group.group_instance_id;
  for (const auto& [partition, committed] : offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.topic) {
      request.topics.emplace_back().name = partition.topic;
    }
    auto& out = request.topics.back().partitions.emplace_back();
    out.partition_index = partition.partition.value();
    out.committed_offset = committed.offset.value();
    out.committed_leader_epoch = committed.leader_epoch.value();
    out.committed_metadata = committed.metadata;
  }
  return request;
}

/// The outcome for each partition. Fails as a whole only when no coordinator answered.
runtime::Task<Result<std::map<TopicPartition, ErrorCode>>> commit_offsets(CoordinatorLink& link,
                                                                          GroupMetadata group,
                                                                          CommittedOffsets offsets,
                                                                          Instant deadline);

/// Those of the partitions that have one, once no transaction may change them; of all partitions as
/// they are, if none are given.
runtime::Task<Result<CommittedOffsets>> fetch_offsets(CoordinatorLink& link,
                                                      std::optional<Partitions> partitions,
                                                      Instant deadline);

}  // namespace cairn::client
