// SPDX-License-Identifier: Apache-2.0
// The records of a consumer group (KIP-848) in `__consumer_offsets`, as typed values. They are
// encoded as in Kafka 4.4.0. An entry without a value is a tombstone.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/group/config.hpp>
#include <cairn/group/consumer/partition_set.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/protocol/messages/join_group.hpp>

namespace cairn::group {

inline constexpr std::int32_t first_group_epoch = 1;
/// Values of MemberEpoch in a heartbeat. The last one is also stored.
inline constexpr std::int32_t joining_epoch = 0, leaving_epoch = -1, static_leaving_epoch = -2;

struct GroupEpoch {
  std::int32_t epoch = first_group_epoch;
  std::int64_t metadata_hash = 0;  // of the subscribed topics

  bool operator==(const GroupEpoch&) const = default;
};

struct TargetEpoch {
  std::int32_t epoch = first_group_epoch;  // the group epoch for which the targets were computed
  std::int64_t timestamp = 0;              // of that computation; 0 allows the next one at once

  bool operator==(const TargetEpoch&) const = default;
};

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
  Milliseconds rebalance_timeout{-1};
  std::optional<std::string> assignor;
  std::optional<ClassicMembership> classic;

  bool operator==(const MemberProfile&) const = default;
};

/// Transitions are described in reconcile.hpp. A newer Kafka may store other values.
enum class MemberState : std::int8_t { stable = 0, unrevoked = 1, unreleased = 2 };

/// Each partition with the member epoch at which the member received it (KIP-1251).
using HeldPartitions = std::map<PartitionId, std::int32_t>;

struct MemberAssignment {
  std::int32_t epoch = joining_epoch;
  std::int32_t previous_epoch = joining_epoch;
  MemberState state = MemberState::stable;
  HeldPartitions assigned;
  HeldPartitions revoking;  // disjoint from `assigned`; the member has not released them yet

  bool operator==(const MemberAssignment&) const = default;
};

struct ResolvedRegex {
  std::vector<std::string> topics;  // sorted
  std::int64_t metadata_offset = 0;
  std::int64_t timestamp = 0;

  bool operator==(const ResolvedRegex&) const = default;
};

/// The topic metadata that Kafka stored before 4.1. It is never read, only deleted.
struct LegacyTopics {};

template <std::int16_t record_type, class Value>
struct Entry {
  static constexpr std::int16_t type = record_type;

  std::string key;  // a member ID or a regular expression; empty for an entry of the whole group
  std::optional<Value> value;
};

using GroupEpochEntry = Entry<3, GroupEpoch>;
using LegacyTopicsEntry = Entry<4, LegacyTopics>;
using ProfileEntry = Entry<5, MemberProfile>;
using TargetEpochEntry = Entry<6, TargetEpoch>;
using TargetEntry = Entry<7, PartitionSet>;
using AssignmentEntry = Entry<8, MemberAssignment>;
using RegexEntry = Entry<16, ResolvedRegex>;
using ConsumerEntry = std::variant<GroupEpochEntry, LegacyTopicsEntry, ProfileEntry,
                                   TargetEpochEntry, TargetEntry, AssignmentEntry, RegexEntry>;

inline bool is_tombstone(const ConsumerEntry& entry) {
  return std::visit([](const auto& one) { return !one.value; }, entry);
}

struct ConsumerRecord {
  std::string group;
  ConsumerEntry entry;
};

/// `key` is what follows the type. Returns nothing if the type is not one of a consumer group or
/// the key is malformed, and CORRUPT_MESSAGE if the value is.
Result<std::optional<ConsumerRecord>> parse_consumer_record(std::int16_t type, BytesView key,
                                                            std::optional<BytesView> value);
machine::Record consumer_record(std::string_view group, const ConsumerEntry& entry);

}  // namespace cairn::group
