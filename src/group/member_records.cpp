// SPDX-License-Identifier: Apache-2.0
// Converts the records of consumer and streams groups from and to Kafka's schemas.
#include <ranges>

#include <cairn/base/required.hpp>
#include <cairn/group/consumer/records.hpp>
#include <cairn/group/streams/group.hpp>
#include <cairn/protocol/records/group/consumer_group_current_member_assignment_value.hpp>
#include <cairn/protocol/records/group/consumer_group_member_metadata_value.hpp>
#include <cairn/protocol/records/group/consumer_group_regular_expression_value.hpp>
#include <cairn/protocol/records/group/consumer_group_target_assignment_member_value.hpp>
#include <cairn/protocol/records/group/streams_group_current_member_assignment_value.hpp>
#include <cairn/protocol/records/group/streams_group_target_assignment_member_value.hpp>

namespace cairn::group {
namespace {

using HeldPartitions = Holdings<PartitionId>;
using StoredProfile = protocol::ConsumerGroupMemberMetadataValue;
using StoredTarget = protocol::ConsumerGroupTargetAssignmentMemberValue;
using StoredAssignment = protocol::ConsumerGroupCurrentMemberAssignmentValue;
using StoredTasks = protocol::StreamsGroupTargetAssignmentMemberValue;
using StoredTaskAssignment = protocol::StreamsGroupCurrentMemberAssignmentValue;

// ---- consumer groups ----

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
  StoredProfile stored{.instance_id = value.instance_id,
                       .rack_id = value.rack_id,
                       .client_id = value.client_id,
                       .client_host = value.client_host,
                       .subscribed_topic_names = value.topics,
                       .subscribed_topic_regex = value.regex,
                       .rebalance_timeout_ms = value.rebalance_timeout_ms,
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
                      .rebalance_timeout_ms = stored.rebalance_timeout_ms,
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
    while (required(row.assignment_epochs).size() < row.partitions.size()) {
      required(row.assignment_epochs).push_back((next++)->second.since);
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
      held[{row.topic_id, row.partitions[i]}].since = has_epochs ? required(epochs)[i] : otherwise;
    }
  }
  return held;
}

StoredAssignment to_stored(const ConsumerRecords::Assignment& value) {
  return {.member_epoch = value.epoch,
          .previous_member_epoch = value.previous_epoch,
          .state = std::to_underlying(value.state),
          .assigned_partitions = held_to_rows(value.assigned),
          .partitions_pending_revocation = held_to_rows(value.revoking)};
}
ConsumerRecords::Assignment from_stored(const StoredAssignment& stored) {
  const std::int32_t since = std::max(stored.member_epoch, 0);
  return {.epoch = stored.member_epoch,
          .previous_epoch = stored.previous_member_epoch,
          .state = MemberState(stored.state),
          .assigned = held_from_rows(stored.assigned_partitions, since),
          .revoking = held_from_rows(stored.partitions_pending_revocation, since)};
}

// ---- streams groups ----

StoredTasks to_stored(const Tasks& value) {
  StoredTasks stored;
  set_tasks<StoredTasks::TaskIds>(stored, value);
  return stored;
}
Tasks from_stored(const StoredTasks& stored) { return tasks_in(stored); }

/// The codes of the member states are one higher than in a consumer group.
StoredTaskAssignment to_stored(const StreamsRecords::Assignment& value) {
  using Row = StoredTaskAssignment::TaskIds;
  StoredTaskAssignment stored{
      .member_epoch = value.epoch,
      .previous_member_epoch = value.previous_epoch,
      .state = static_cast<std::int8_t>(std::to_underlying(value.state) + 1),
      .active_tasks_pending_revocation = to_task_rows<Row>(value.revoking, Role::active),
      .standby_tasks_pending_revocation = to_task_rows<Row>(value.revoking, Role::standby),
      .warmup_tasks_pending_revocation = to_task_rows<Row>(value.revoking, Role::warmup)};
  set_tasks<Row>(stored, value.assigned);
  return stored;
}
StreamsRecords::Assignment from_stored(const StoredTaskAssignment& stored) {
  const std::int32_t since = std::max(stored.member_epoch, 0);
  StreamsRecords::Assignment value{.epoch = stored.member_epoch,
                                   .previous_epoch = stored.previous_member_epoch,
                                   .state = MemberState(static_cast<std::int8_t>(stored.state - 1)),
                                   .assigned = tasks_in(stored, since)};
  add_task_rows(value.revoking, stored.active_tasks_pending_revocation, Role::active, since);
  add_task_rows(value.revoking, stored.standby_tasks_pending_revocation, Role::standby);
  add_task_rows(value.revoking, stored.warmup_tasks_pending_revocation, Role::warmup);
  return value;
}

}  // namespace

template <std::int16_t record_type, class Value>
Result<Value> ConvertingCodec<record_type, Value>::decode(BytesView bytes) {
  using Schema = decltype(to_stored(std::declval<Value>()));
  static_assert(Schema::type == record_type);
  TRY(Schema stored, machine::decode_value<Schema>(bytes));
  return from_stored(std::move(stored));
}

template <std::int16_t record_type, class Value>
Bytes ConvertingCodec<record_type, Value>::encode(const Value& value) {
  return machine::prefixed(0, to_stored(value), 0);
}

template struct ConvertingCodec<StoredProfile::type, MemberProfile>;
template struct ConvertingCodec<StoredTarget::type, PartitionSet>;
template struct ConvertingCodec<StoredAssignment::type, ConsumerRecords::Assignment>;
template struct ConvertingCodec<protocol::ConsumerGroupRegularExpressionValue::type, ResolvedRegex>;
template struct ConvertingCodec<StoredTasks::type, Tasks>;
template struct ConvertingCodec<StoredTaskAssignment::type, StreamsRecords::Assignment>;

}  // namespace cairn::group
