// SPDX-License-Identifier: Apache-2.0
#include <cairn/group/records.hpp>
#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/group/group_metadata_key.hpp>
#include <cairn/protocol/records/group/offset_commit_key.hpp>
#include <cairn/protocol/records/group/offset_commit_value.hpp>

namespace cairn::group {
namespace {

using machine::prefixed, machine::take_prefix, machine::decode_value;
using protocol::GroupMetadataKey;
using protocol::GroupMetadataValue;
using protocol::OffsetCommitKey;
using protocol::OffsetCommitValue;

constexpr std::int16_t legacy_offset_commit_type = 0;
constexpr std::int16_t group_metadata_value_version = 3;
constexpr std::int16_t offset_commit_value_version = 4;
constexpr std::int16_t offset_commit_value_version_with_expiry = 1;

Result<ParsedRecord> parse_offset_commit(OffsetCommitKey id, std::optional<BytesView> value) {
  OffsetCommitted parsed{
      std::move(id.group), {std::move(id.topic), PartitionIndex(id.partition)}, {}};
  if (value) {
    TRY(auto stored, decode_value<OffsetCommitValue>(*value));
    parsed.offset = CommittedOffset{.offset = Offset(stored.offset),
                                    .leader_epoch = Epoch(stored.leader_epoch),
                                    .metadata = std::move(stored.metadata),
                                    .commit_timestamp = stored.commit_timestamp,
                                    .expire_timestamp = stored.expire_timestamp,
                                    .topic_id = stored.topic_id};
  }
  return parsed;
}

Result<ParsedRecord> parse_group_metadata(GroupMetadataKey id, std::optional<BytesView> value) {
  GroupStored parsed{std::move(id.group), {}};
  if (value) {
    TRY(auto stored, decode_value<GroupMetadataValue>(*value));
    parsed.value = std::move(stored);
  }
  return parsed;
}

}  // namespace

Result<ParsedRecord> parse_record(BytesView key, std::optional<BytesView> value) {
  const auto prefix = take_prefix(key);
  const std::int16_t type = prefix.value_or(UnknownRecord::no_type);
  if (type == legacy_offset_commit_type || type == OffsetCommitKey::type) {
    auto id = protocol::decode<OffsetCommitKey>(key, 0);
    if (id) return parse_offset_commit(*std::move(id), value);
  } else if (type == GroupMetadataKey::type) {
    auto id = protocol::decode<GroupMetadataKey>(key, 0);
    if (id) return parse_group_metadata(*std::move(id), value);
  } else if (ConsumerGroup::has_type(type)) {
    TRY(auto record, ConsumerGroup::parse<ConsumerGroup>(type, key, value));
    if (record) return *std::move(record);
  } else if (ShareGroup::has_type(type)) {
    TRY(auto record, ShareGroup::parse<ShareGroup>(type, key, value));
    if (record) return *std::move(record);
  } else if (StreamsGroup::has_type(type)) {
    TRY(auto record, StreamsGroup::parse<StreamsGroup>(type, key, value));
    if (record) return *std::move(record);
  }
  return UnknownRecord{type};
}

namespace {

Bytes offset_commit_key(std::string_view group, const TopicPartition& partition) {
  OffsetCommitKey key;
  key.group = group;
  key.topic = partition.topic;
  key.partition = partition.partition.value();
  return prefixed(OffsetCommitKey::type, key, 0);
}

Bytes group_metadata_key(std::string_view group) {
  GroupMetadataKey key;
  key.group = group;
  return prefixed(GroupMetadataKey::type, key, 0);
}

}  // namespace

Record offset_commit_record(std::string_view group, const TopicPartition& partition,
                            const CommittedOffset& offset) {
  OffsetCommitValue value;
  value.offset = offset.offset.value();
  value.leader_epoch = offset.leader_epoch.value();
  value.metadata = offset.metadata;
  value.commit_timestamp = offset.commit_timestamp;
  value.expire_timestamp = offset.expire_timestamp;
  value.topic_id = offset.topic_id;
  const bool expires = offset.expire_timestamp != no_timestamp;
  const auto version =
      expires ? offset_commit_value_version_with_expiry : offset_commit_value_version;
  return {offset_commit_key(group, partition), prefixed(version, value, version)};
}

Record offset_commit_tombstone(std::string_view group, const TopicPartition& partition) {
  return {offset_commit_key(group, partition), std::nullopt};
}

Record group_metadata_record(std::string_view group, const GroupMetadataValue& value) {
  return {group_metadata_key(group),
          prefixed(group_metadata_value_version, value, group_metadata_value_version)};
}

Record group_metadata_tombstone(std::string_view group) {
  return {group_metadata_key(group), std::nullopt};
}

}  // namespace cairn::group
