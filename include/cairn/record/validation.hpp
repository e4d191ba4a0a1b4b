// SPDX-License-Identifier: Apache-2.0
// What a broker checks of a batch that a client produced, before it stamps offset and epoch and
// appends: framing, CRC, sizes, flags, counts, offsets, sequences, timestamps, keys. Every record
// is parsed, so that no consumer is left with a batch that it cannot read.
#pragma once

#include <memory>
#include <string>

#include <cairn/record/record.hpp>

namespace cairn::record {

/// Who appends; only clients are distrusted about offsets and control batches.
enum class Origin : std::uint8_t { client, coordinator };

/// Kafka's default of max.decompressed.message.bytes, which no batch that we open can reach.
inline constexpr std::int32_t unlimited_record = 2147483639;

struct ProduceRules {
  std::int16_t produce_version = 9;  // zstd from 7 on
  Origin origin = Origin::client;
  std::size_t max_message_bytes = 1048588;           // max.message.bytes of the topic
  std::size_t segment_bytes = std::size_t{1} << 30;  // a batch must fit one segment
  /// max.decompressed.message.bytes: of a record in a compressed batch, without its length.
  std::int32_t max_decompressed_record = unlimited_record;
  bool compacted = false;  // cleanup.policy has "compact": keys required
  TimestampType timestamp_type = TimestampType::create_time;
  std::int64_t timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t timestamp_after_max_ms = 3600000;
  std::optional<Codec> stored_codec = {};  // compression.type; nothing for "producer"
  std::int64_t now_ms = 0;                 // wall time of the append
};

/// A record a rule refused: goes into ProduceResponse.record_errors.
struct RecordError {
  std::int32_t batch_index = 0;  // of the record in its batch
  const char* why = "";
};

struct Produced {
  BatchView batch;
  std::int32_t record_count = 0;
  /// The largest timestamp the log shall show: the append time under LogAppendTime, else what the
  /// records say.
  std::int64_t max_timestamp = no_timestamp;
  /// Type or maximum in the header differ from what they must be: stamp_max_timestamp() is due.
  bool restamp = false;
  /// compression.type asks for another codec: recompress() is due.
  bool recompress = false;
  /// The offset deltas of a compressed batch do not count up from 0: renumber() is due instead.
  bool renumber = false;
};

/// message_too_large, record_list_too_large. Due again for what recompress() made.
Result<> check_size(std::size_t batch_size, const ProduceRules& rules);

/// Checks the records of one partition of a produce request. Bytes behind the batch that are not
/// another one are passed over: only Produced::batch is to be stored. Errors as Kafka's:
/// invalid_record (no batch, more than one, old magic, control batch, bad counts, offsets or
/// sequence, null key in a compacted topic), corrupt_message (length, magic, CRC),
/// message_too_large, record_list_too_large, invalid_timestamp, unsupported_compression_type.
/// `errors`, if given, gets the refused records.
Result<Produced> validate_produced(BytesView records, const ProduceRules& rules,
                                   std::vector<RecordError>* errors = nullptr);

/// The two steps of validate_produced(): all that the header tells, and then the records.
Result<BatchView> validate_header(BytesView records, const ProduceRules& rules);
Result<Produced> validate_records(const BatchView& batch, const ProduceRules& rules,
                                  std::vector<RecordError>* errors);

/// validate_records() for a compressed batch, in steps between which the caller can yield. Its
/// memory does not depend on the decompressed size, apart from the codec's window.
class CompressedValidation {
 public:
  /// It refers to all three. `errors` may be null.
  CompressedValidation(const BatchView& batch, const ProduceRules& rules,
                       std::vector<RecordError>* errors);
  ~CompressedValidation();
  CompressedValidation(const CompressedValidation&) = delete;
  CompressedValidation& operator=(const CompressedValidation&) = delete;

  /// Decompresses and checks about `bytes` more. Returns nothing while records are left.
  Result<std::optional<Produced>> advance(std::size_t bytes);
  std::size_t decompressed() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace cairn::record
