// SPDX-License-Identifier: Apache-2.0
#include <ranges>

#include <cairn/base/assert.hpp>
#include <cairn/group/consumer/records.hpp>
#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/group/consumer_group_current_member_assignment_value.hpp>
#include <cairn/protocol/records/group/consumer_group_member_metadata_key.hpp>
#include <cairn/protocol/records/group/consumer_group_member_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_metadata_key.hpp>
#include <cairn/protocol/records/group/consumer_group_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_partition_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_regular_expression_value.hpp>
#include <cairn/protocol/records/group/consumer_group_target_assignment_member_value.hpp>
#include <cairn/protocol/records/group/consumer_group_target_assignment_metadata_value.hpp>

namespace cairn::group {
namespace {

// Every key has one of two layouts: the group ID alone, or followed by one more string.
using GroupKey = protocol::ConsumerGroupMetadataKey;
using MemberKey = protocol::ConsumerGroupMemberMetadataKey;
template <class E>
constexpr bool is_of_whole_group =
    std::same_as<E, GroupEpochEntry> || std::same_as<E, LegacyTopicsEntry> ||
    std::same_as<E, TargetEpochEntry>;

using StoredProfile = protocol::ConsumerGroupMemberMetadataValue;
using StoredTarget = protocol::ConsumerGroupTargetAssignmentMemberValue;
using StoredAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;

protocol::ConsumerGroupMetadataValue to_stored(const GroupEpoch& value) {
  return {.epoch = value.epoch, .metadata_hash = value.metadata_hash};
}
GroupEpoch from_stored(const protocol::ConsumerGroupMetadataValue& stored) {
  return {stored.epoch, stored.metadata_hash};
}

protocol::ConsumerGroupPartitionMetadataValue to_stored(const LegacyTopics&) { return {}; }
LegacyTopics from_stored(const protocol::ConsumerGroupPartitionMetadataValue&) { return {}; }

protocol::ConsumerGroupTargetAssignmentMetadataValue to_stored(const TargetEpoch& value) {
  return {.assignment_epoch = value.epoch, .assignment_timestamp = value.timestamp};
}
TargetEpoch from_stored(const protocol::ConsumerGroupTargetAssignmentMetadataValue& stored) {
  return {stored.assignment_epoch, stored.assignment_timestamp};
}

StoredTarget to_stored(const PartitionSet& value) {
  return {.topic_partitions = to_rows<StoredTarget::TopicPartition>(value)};
}
PartitionSet from_stored(const StoredTarget& stored) { return from_rows(stored.topic_partitions); }

protocol::ConsumerGroupRegularExpressionValue to_stored(const ResolvedRegex& value) {
  return {.topics = value.topics, .version = value.metadata_offset, .timestamp = value.timestamp};
}
ResolvedRegex from_stored(protocol::ConsumerGroupRegularExpressionValue stored) {
  sort_unique(stored.topics);
  return {std::move(stored.topics), stored.version, stored.timestamp};
}

StoredProfile to_stored(const MemberProfile& value) {
  StoredProfile stored{
      .instance_id = value.instance_id,
      .rack_id = value.rack_id,
      .client_id = value.client_id,
      .client_host = value.client_host,
      .subscribed_topic_names = value.topics,
      .subscribed_topic_regex = value.regex,
      .rebalance_timeout_ms = static_cast<std::int32_t>(value.rebalance_timeout.count()),
      .server_assignor = value.assignor,
      .classic_member_metadata = std::nullopt};
  if (!value.classic) return stored;
  StoredProfile::ClassicMemberMetadata classic;
  classic.session_timeout_ms = static_cast<std::int32_t>(value.classic->session_timeout.count());
  for (const auto& supported : value.classic->protocols) {
    classic.supported_protocols.push_back({.name = supported.name, .metadata = supported.metadata});
  }
  stored.classic_member_metadata = std::move(classic);
  return stored;
}

MemberProfile from_stored(StoredProfile stored) {
  sort_unique(stored.subscribed_topic_names);
  MemberProfile value{.instance_id = std::move(stored.instance_id),
                      .rack_id = std::move(stored.rack_id),
                      .client_id = std::move(stored.client_id),
                      .client_host = std::move(stored.client_host),
                      .topics = std::move(stored.subscribed_topic_names),
                      .regex = stored.subscribed_topic_regex.value_or(""),
                      .rebalance_timeout = Milliseconds(stored.rebalance_timeout_ms),
                      .assignor = std::move(stored.server_assignor),
                      .classic = std::nullopt};
  // An absent tag is read as a structure without protocols.
  auto& classic = stored.classic_member_metadata;
  if (!classic || classic->supported_protocols.empty()) return value;
  value.classic = ClassicMembership{Milliseconds(classic->session_timeout_ms), {}};
  for (auto& supported : classic->supported_protocols) {
    value.classic->protocols.push_back(
        {.name = std::move(supported.name), .metadata = std::move(supported.metadata)});
  }
  return value;
}

std::vector<StoredAssignment::TopicPartitions> held_to_rows(const HeldPartitions& held) {
  auto rows = to_rows<StoredAssignment::TopicPartitions>(std::views::keys(held));
  auto next = held.begin();
  for (auto& row : rows) {
    while (row.assignment_epochs->size() < row.partitions.size()) {
      row.assignment_epochs->push_back((next++)->second);
    }
  }
  return rows;
}

/// Records from before Kafka 4.3 have no epoch per partition; `otherwise` stands in for it.
HeldPartitions held_from_rows(const std::vector<StoredAssignment::TopicPartitions>& rows,
                              std::int32_t otherwise) {
  HeldPartitions held;
  for (const auto& row : rows) {
    const auto& epochs = row.assignment_epochs;
    const bool has_epochs = epochs && epochs->size() == row.partitions.size();
    for (std::size_t i = 0; i < row.partitions.size(); ++i) {
      held[{row.topic_id, row.partitions[i]}] = has_epochs ? (*epochs)[i] : otherwise;
    }
  }
  return held;
}

StoredAssignment to_stored(const MemberAssignment& value) {
  return {.member_epoch = value.epoch,
          .previous_member_epoch = value.previous_epoch,
          .state = std::to_underlying(value.state),
          .assigned_partitions = held_to_rows(value.assigned),
          .partitions_pending_revocation = held_to_rows(value.revoking)};
}
MemberAssignment from_stored(const StoredAssignment& stored) {
  const std::int32_t since = std::max(stored.member_epoch, 0);
  return {.epoch = stored.member_epoch,
          .previous_epoch = stored.previous_member_epoch,
          .state = MemberState(stored.state),
          .assigned = held_from_rows(stored.assigned_partitions, since),
          .revoking = held_from_rows(stored.partitions_pending_revocation, since)};
}

template <class E>
Result<std::optional<ConsumerRecord>> parse_entry(BytesView key, std::optional<BytesView> value) {
  auto id = protocol::decode<std::conditional_t<is_of_whole_group<E>, GroupKey, MemberKey>>(key, 0);
  if (!id) return std::nullopt;
  E entry;
  if constexpr (!is_of_whole_group<E>) entry.key = std::move(id->member_id);
  if (value) {
    TRY(auto stored, machine::decode_value<decltype(to_stored(*entry.value))>(*value));
    entry.value = from_stored(std::move(stored));
  }
  return ConsumerRecord{std::move(id->group_id), std::move(entry)};
}

template <class E>
machine::Record encode_entry(std::string_view group, const E& entry) {
  machine::Record record;
  if constexpr (is_of_whole_group<E>) {
    record.key = machine::prefixed(E::type, GroupKey{.group_id = std::string(group)}, 0);
  } else {
    record.key = machine::prefixed(
        E::type, MemberKey{.group_id = std::string(group), .member_id = entry.key}, 0);
  }
  if (entry.value) record.value = machine::prefixed(0, to_stored(*entry.value), 0);
  return record;
}

}  // namespace

Result<std::optional<ConsumerRecord>> parse_consumer_record(std::int16_t type, BytesView key,
                                                            std::optional<BytesView> value) {
  switch (type) {
    case GroupEpochEntry::type:
      return parse_entry<GroupEpochEntry>(key, value);
    case LegacyTopicsEntry::type:
      return parse_entry<LegacyTopicsEntry>(key, value);
    case ProfileEntry::type:
      return parse_entry<ProfileEntry>(key, value);
    case TargetEpochEntry::type:
      return parse_entry<TargetEpochEntry>(key, value);
    case TargetEntry::type:
      return parse_entry<TargetEntry>(key, value);
    case AssignmentEntry::type:
      return parse_entry<AssignmentEntry>(key, value);
    case RegexEntry::type:
      return parse_entry<RegexEntry>(key, value);
    default:
      return std::nullopt;
  }
}

machine::Record consumer_record(std::string_view group, const ConsumerEntry& entry) {
  return std::visit([group](const auto& one) { return encode_entry(group, one); }, entry);
}

}  // namespace cairn::group
