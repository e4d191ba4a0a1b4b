// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <cairn/base/murmur2.hpp>
#include <cairn/base/varint.hpp>
#include <cairn/protocol/records/storage/remote_log_segment_metadata_record.hpp>
#include <cairn/protocol/records/storage/remote_log_segment_metadata_update_record.hpp>
#include <cairn/tiering/segment.hpp>

namespace cairn::tiering {
namespace {

using SegmentRecord = protocol::RemoteLogSegmentMetadataRecord;
using UpdateRecord = protocol::RemoteLogSegmentMetadataUpdateRecord;

constexpr std::uint32_t frame_version = 1;

template <class Record>
Record record_of(const SegmentEvent& event) {
  Record record;
  record.remote_log_segment_id.id = event.segment.id;
  auto& partition = record.remote_log_segment_id.topic_id_partition;
  partition.name = event.topic;
  partition.id = event.partition.topic;
  partition.partition = event.partition.partition.value();
  record.broker_id = event.broker.value();
  record.event_timestamp_ms = event.timestamp;
  record.custom_metadata = event.segment.custom_metadata();
  record.remote_log_segment_state = static_cast<std::int8_t>(event.segment.state);
  return record;
}

template <class Record>
Bytes framed(const Record& record) {
  Bytes value;
  append_unsigned_varint(value, frame_version);
  append_unsigned_varint(value, static_cast<std::uint64_t>(Record::type));
  append_unsigned_varint(value, 0);
  append(value, protocol::encode(record, 0));
  return value;
}

template <class Record>
Result<SegmentEvent> event_of(const Record& record) {
  const std::int8_t state = record.remote_log_segment_state;
  if (state < 0 || state > static_cast<std::int8_t>(SegmentState::delete_finished))
    return fail(ErrorCode::corrupt_message, "the state of the remote segment is unknown");
  const auto& partition = record.remote_log_segment_id.topic_id_partition;
  SegmentEvent event{
      .partition = {partition.id, PartitionIndex(partition.partition)},
      .topic = partition.name,
      .segment = {.id = record.remote_log_segment_id.id, .state = static_cast<SegmentState>(state)},
      .broker = BrokerId(record.broker_id),
      .timestamp = record.event_timestamp_ms,
      .is_update = std::is_same_v<Record, UpdateRecord>};
  event.segment.set_custom_metadata(record.custom_metadata);
  return event;
}

Result<SegmentEvent> decode_segment(BytesView body) {
  TRY(SegmentRecord record, protocol::decode<SegmentRecord>(body, 0));
  const bool is_valid = record.start_offset >= 0 && record.end_offset >= record.start_offset &&
                        record.end_offset < INT64_MAX && record.segment_size_in_bytes >= 0 &&
                        !record.segment_leader_epochs.empty();
  if (!is_valid) return fail(ErrorCode::corrupt_message, "the remote segment's range is invalid");
  TRY(SegmentEvent event, event_of(record));
  RemoteSegment& segment = event.segment;
  segment.start = Offset(record.start_offset);
  segment.next = Offset(record.end_offset + 1);
  segment.max_timestamp = record.max_timestamp_ms;
  segment.size = record.segment_size_in_bytes;
  segment.may_have_aborts = !record.txn_index_empty;
  std::vector<log::EpochEntry> epochs;
  for (const auto& entry : record.segment_leader_epochs)
    epochs.push_back({Epoch(entry.leader_epoch), Offset(entry.offset)});
  std::ranges::sort(epochs);
  segment.set_epochs(log::EpochCache(epochs));
  return event;
}

}  // namespace

std::vector<log::EpochEntry> RemoteSegment::epochs() const {
  std::vector<log::EpochEntry> all{{first_epoch, start}};
  if (details) all.insert(all.end(), details->later_epochs.begin(), details->later_epochs.end());
  return all;
}

Epoch RemoteSegment::epoch_at(Offset offset) const {
  if (!details) return first_epoch;
  const auto& later = details->later_epochs;
  const auto above = std::ranges::upper_bound(later, offset, {}, &log::EpochEntry::start_offset);
  return above == later.begin() ? first_epoch : std::prev(above)->epoch;
}

std::optional<Bytes> RemoteSegment::custom_metadata() const {
  return details ? details->custom_metadata : std::nullopt;
}

void RemoteSegment::set_epochs(const log::EpochCache& history) {
  log::EpochCache own = history;
  own.truncate_from_end(next);
  own.truncate_from_start(start);
  const auto entries = own.entries();
  first_epoch = entries.empty() ? Epoch(0) : entries.front().epoch;  // records of before KIP-101
  if (entries.size() < 2) return;
  details = std::make_shared<const Details>(
      Details{{entries.begin() + 1, entries.end()}, custom_metadata()});
}

void RemoteSegment::set_custom_metadata(std::optional<Bytes> metadata) {
  if (!metadata) return;
  Details changed = details ? *details : Details();
  changed.custom_metadata = std::move(metadata);
  details = std::make_shared<const Details>(std::move(changed));
}

Bytes encode_event(const SegmentEvent& event) {
  if (event.is_update) return framed(record_of<UpdateRecord>(event));
  const RemoteSegment& segment = event.segment;
  auto record = record_of<SegmentRecord>(event);
  record.start_offset = segment.start.value();
  record.end_offset = segment.next.value() - 1;
  record.max_timestamp_ms = segment.max_timestamp;
  record.segment_size_in_bytes = segment.size;
  record.txn_index_empty = !segment.may_have_aborts;
  for (const auto& [epoch, start] : segment.epochs())
    record.segment_leader_epochs.push_back(
        {.leader_epoch = epoch.value(), .offset = start.value()});
  return framed(record);
}

Result<std::optional<SegmentEvent>> decode_event(BytesView value) {
  const auto frame = read_unsigned_varint32(value);
  const auto type = read_unsigned_varint32(value);
  const auto version = read_unsigned_varint32(value);
  if (frame != frame_version || !type || version != 0U)
    return fail(ErrorCode::corrupt_message, "the record's version is unknown");
  if (std::cmp_equal(*type, SegmentRecord::type)) return decode_segment(value);
  if (std::cmp_not_equal(*type, UpdateRecord::type)) return std::nullopt;
  TRY(const UpdateRecord update, protocol::decode<UpdateRecord>(value, 0));
  return event_of(update);
}

PartitionIndex metadata_partition(const PartitionKey& key, std::int32_t count) {
  std::uint32_t hash = 1;  // Java's Objects.hash of two longs and an int
  for (const std::uint64_t half : {key.topic.low, key.topic.high})
    hash = 31 * hash + static_cast<std::uint32_t>(half ^ (half >> 32));
  hash = 31 * hash + static_cast<std::uint32_t>(key.partition.value());
  std::array<std::byte, sizeof hash> bytes{};
  store_big_endian(bytes.data(), hash);
  return PartitionIndex((murmur2(bytes) & INT32_MAX) % count);
}

}  // namespace cairn::tiering
