// SPDX-License-Identifier: Apache-2.0
// The records of a consumer group (KIP-848) in `__consumer_offsets`, as typed values. They are
// encoded as in Kafka 4.4.0.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cairn/group/config.hpp>
#include <cairn/group/consumer/partition_set.hpp>
#include <cairn/group/recorded_group.hpp>
#include <cairn/protocol/messages/join_group.hpp>
#include <cairn/protocol/records/group/consumer_group_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_partition_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_target_assignment_metadata_value.hpp>

namespace cairn::group {

/// What a member that uses the classic protocol sent in its JoinGroup request.
struct ClassicMembership {
  Milliseconds session_timeout{};
  std::vector<protocol::JoinGroupRequest::JoinGroupRequestProtocol> protocols;

  bool operator==(const ClassicMembership&) const = default;
};

struct MemberProfile {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;          // "/127.0.0.1", as Kafka shows it
  std::vector<std::string> topics;  // sorted
  std::string regex;                // empty: none
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<ClassicMembership> classic;

  bool operator==(const MemberProfile&) const = default;
};

struct ResolvedRegex {
  std::vector<std::string> topics;  // sorted
  std::int64_t metadata_offset = 0;
  std::int64_t timestamp = 0;

  bool operator==(const ResolvedRegex&) const = default;
};

struct ConsumerRecords {
  using Unit = PartitionId;
  using Metadata = protocol::ConsumerGroupMetadataValue;
  using TargetEpoch = protocol::ConsumerGroupTargetAssignmentMetadataValue;
  /// The topic metadata that Kafka stored before 4.1. It is never read, only deleted.
  using Details = protocol::ConsumerGroupPartitionMetadataValue;
  using Profile = MemberProfile;
  using Target = PartitionSet;
  using Assignment = MemberAssignment<PartitionId>;
};

template <>
struct RecordCodec<MemberProfile> : ConvertingCodec<5, MemberProfile> {};
template <>
struct RecordCodec<PartitionSet> : ConvertingCodec<7, PartitionSet> {};
template <>
struct RecordCodec<ConsumerRecords::Assignment> : ConvertingCodec<8, ConsumerRecords::Assignment> {
};
template <>
struct RecordCodec<ResolvedRegex> : ConvertingCodec<16, ResolvedRegex> {};

inline Holdings<PartitionId> as_holdings(const PartitionSet& partitions) {
  Holdings<PartitionId> holdings;
  for (const PartitionId& one : partitions) holdings.emplace_hint(holdings.end(), one, Holding{});
  return holdings;
}

}  // namespace cairn::group
