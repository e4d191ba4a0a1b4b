// SPDX-License-Identifier: Apache-2.0
// The records of `__consumer_offsets` as Kafka writes them: the key is an int16 type and a key
// message, the value an int16 version and a value message; no value is a tombstone.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <variant>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/group/consumer/group.hpp>
#include <cairn/group/share/group.hpp>
#include <cairn/group/streams/group.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/protocol/records/group/group_metadata_value.hpp>

namespace cairn::group {

using machine::Record;

/// An offset that a group has committed for a partition.
struct CommittedOffset {
  Offset offset{};
  Epoch leader_epoch = no_epoch;
  std::string metadata{};
  std::int64_t commit_timestamp = no_timestamp;
  std::int64_t expire_timestamp = no_timestamp;  // only from requests older than OffsetCommit 5
  TopicId topic_id{};
  Offset logged_at = no_offset;  // where its record stands; not part of the record
  /// The commit_timestamp of the first commit of this offset. It is not part of the record, and is
  /// later after the replay of a compacted log, so comparisons ignore it.
  std::int64_t changed_timestamp = no_timestamp;

  bool operator==(const CommittedOffset& other) const {
    const auto compared = [](const CommittedOffset& of) {
      return std::tie(of.offset, of.leader_epoch, of.metadata, of.commit_timestamp,
                      of.expire_timestamp, of.topic_id, of.logged_at);
    };
    return compared(*this) == compared(other);
  }
};

struct OffsetCommitted {
  std::string group;
  TopicPartition partition;
  std::optional<CommittedOffset> offset;  // nothing: the tombstone
};

struct GroupStored {
  std::string group;
  std::optional<protocol::GroupMetadataValue> value;  // nothing: the tombstone
};

/// Its key names nothing that we know: there is no group whose state it could change.
struct UnknownRecord {
  static constexpr std::int16_t no_type = -1;  // a key too short for one

  std::int16_t type;
};

using ParsedRecord = std::variant<OffsetCommitted, GroupStored, RecordOf<ConsumerGroup>,
                                  RecordOf<ShareGroup>, RecordOf<StreamsGroup>, UnknownRecord>;

/// CORRUPT_MESSAGE if the value of a known key is malformed or newer than we are: the load must
/// stop there, for what it says of the group is not to be forgotten.
Result<ParsedRecord> parse_record(BytesView key, std::optional<BytesView> value);

/// Value version 4, or 1 if there is a legacy expiry time.
Record offset_commit_record(std::string_view group, const TopicPartition& partition,
                            const CommittedOffset& offset);
Record offset_commit_tombstone(std::string_view group, const TopicPartition& partition);
/// Value version 3.
Record group_metadata_record(std::string_view group, const protocol::GroupMetadataValue& value);
Record group_metadata_tombstone(std::string_view group);

}  // namespace cairn::group
