// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/record/validation.hpp>

#include "cursor.hpp"

namespace cairn::record {
namespace {

constexpr std::int16_t first_version_with_zstd = 7;
constexpr std::size_t most_record_errors = 1000;  // a response names no more than these

/// What the walk over the records found.
struct Walked {
  std::int64_t max_timestamp = no_timestamp;
  bool bad_timestamp = false;
  std::size_t refused = 0;
};

/// Bytes of the batch at the front; nothing if it is not there whole. As Kafka's reader of produced
/// records sees it, which tells what can be no batch from what is cut.
Result<std::optional<std::size_t>> whole_batch(BytesView bytes) {
  constexpr std::int32_t least_length = 14;  // of format 0
  if (bytes.size() < log_overhead) return std::nullopt;
  const auto length = load_big_endian<std::int32_t>(bytes.data() + layout::length);
  if (length < least_length) {
    return fail(ErrorCode::corrupt_message, to_string(BatchFault::bad_length));
  }
  if (bytes.size() < batch_front_size) return std::nullopt;
  const auto magic = std::to_integer<int>(bytes[layout::magic]);
  if (magic > magic_v2) return fail(ErrorCode::corrupt_message, to_string(BatchFault::bad_magic));
  const std::size_t size = log_overhead + static_cast<std::size_t>(length);
  if (size > bytes.size()) return std::nullopt;
  return size;
}

/// The one batch, if there is exactly one (KIP-98: from version 3 on).
Result<BatchView> only_batch(BytesView records) {
  TRY(const auto size, whole_batch(records));
  if (!size) return fail(ErrorCode::invalid_record, "there must be one record batch per partition");
  if (std::to_integer<int>(records[layout::magic]) != magic_v2) {
    return fail(ErrorCode::invalid_record, "record batches must have magic 2");
  }
  TRY(const auto another, whole_batch(records.subspan(*size)));
  if (another) {
    return fail(ErrorCode::invalid_record, "there must be exactly one record batch per partition");
  }
  return BatchView::parse(records.first(*size));
}

Result<> check_codec(const BatchView& batch, const ProduceRules& rules) {
  const auto codec = batch.codec();
  if (!codec) return fail(ErrorCode::unsupported_compression_type, "unknown compression codec");
  if (*codec == Codec::zstd && rules.produce_version < first_version_with_zstd) {
    return fail(ErrorCode::unsupported_compression_type, "zstd needs Produce version 7 or later");
  }
  return {};
}

Result<> check_header(const BatchView& batch, const ProduceRules& rules) {
  const std::int64_t offsets = std::int64_t{batch.last_offset_delta()} + 1;
  if (offsets <= 0) return fail(ErrorCode::invalid_record, "the batch spans no offsets");
  if (offsets != batch.record_count()) {
    return fail(ErrorCode::invalid_record, "record count and last offset delta do not agree");
  }
  if (rules.origin != Origin::client) return {};
  if (batch.base_offset() != Offset(0)) {
    return fail(ErrorCode::invalid_record, "the base offset of a produced batch must be 0");
  }
  if (batch.is_control()) {
    return fail(ErrorCode::invalid_record, "clients may not write control records");
  }
  if (batch.has_producer() && (batch.base_sequence() < 0 || batch.producer_epoch().value() < 0)) {
    return fail(ErrorCode::invalid_record, "a producer id needs a sequence number and an epoch");
  }
  if (batch.is_transactional() && !batch.has_producer()) {
    return fail(ErrorCode::invalid_record, "a transactional batch needs a producer id");
  }
  return {};
}

/// The timestamps that a topic takes.
class TimestampRange {
 public:
  explicit TimestampRange(const ProduceRules& rules) {
    if (rules.timestamp_type == TimestampType::log_append_time) return;
    earliest_ = nearest(__int128{rules.now_ms} - rules.timestamp_before_max_ms);
    latest_ = nearest(__int128{rules.now_ms} + rules.timestamp_after_max_ms);
  }

  bool holds(std::int64_t timestamp) const {
    return (earliest_ <= timestamp && timestamp <= latest_) || timestamp == no_timestamp;
  }

 private:
  using Limits = std::numeric_limits<std::int64_t>;
  static std::int64_t nearest(__int128 timestamp) {
    return static_cast<std::int64_t>(std::clamp<__int128>(timestamp, Limits::min(), Limits::max()));
  }

  std::int64_t earliest_ = Limits::min();
  std::int64_t latest_ = Limits::max();
};

/// Checks each record of a block that is not compressed (any more).
class Walk {
 public:
  Walk(const BatchView& batch, const ProduceRules& rules, std::vector<RecordError>* errors)
      : compacted_(rules.compacted),
        largest_(batch.is_compressed() ? rules.max_decompressed_record : unlimited_record),
        allowed_(rules),
        errors_(errors),
        base_timestamp_(batch.base_timestamp()),
        count_(batch.record_count()),
        // A client may set the bit; then each record's timestamp is the batch's maximum.
        fixed_(batch.timestamp_type() == TimestampType::log_append_time),
        fixed_timestamp_(batch.max_timestamp()) {}

  Result<Walked> over(BytesView records) {
    Cursor cursor(records);
    RawRecord record;
    for (std::int32_t index = 0; index < count_; ++index) {
      if (cursor.left() == 0) return fail(ErrorCode::invalid_record, "records are missing");
      if (const char* why = read_record(cursor, record)) {
        return fail(ErrorCode::invalid_record, why);
      }
      if (record.size > largest_) {
        return fail(ErrorCode::invalid_record,
                    "a record is larger than max.decompressed.message.bytes");
      }
      if (record.offset_delta != index) {
        return fail(ErrorCode::invalid_record, "offset deltas must count up from 0");
      }
      check(record, index);
    }
    if (cursor.left() != 0) {
      return fail(ErrorCode::invalid_record, "bytes follow the last record");
    }
    return walked_;
  }

 private:
  void check(const RawRecord& record, std::int32_t index) {
    const std::int64_t timestamp =
        fixed_ ? fixed_timestamp_ : add_wrapping(base_timestamp_, record.timestamp_delta);
    if (timestamp > walked_.max_timestamp) walked_.max_timestamp = timestamp;
    if (compacted_ && record.key_size < 0) {
      refuse(index, "a compacted topic requires every record to have a key");
    } else if (!allowed_.holds(timestamp)) {
      walked_.bad_timestamp = true;
      refuse(index, "the timestamp is out of the range that the topic allows");
    }
  }
  void refuse(std::int32_t index, const char* why) {
    ++walked_.refused;
    if (errors_ != nullptr && errors_->size() < most_record_errors) {
      errors_->push_back({index, why});
    }
  }

  bool compacted_;
  std::int32_t largest_;
  TimestampRange allowed_;
  std::vector<RecordError>* errors_;
  std::int64_t base_timestamp_;
  std::int32_t count_;
  bool fixed_;
  std::int64_t fixed_timestamp_;
  Walked walked_;
};

bool must_open(const BatchView& batch, const ProduceRules& rules) {
  if (!batch.is_compressed()) return true;
  // The maximum is what lookups by time and retention go by; Sarama before 1.45.1 sent -1.
  const bool needs_timestamps =
      rules.timestamp_type == TimestampType::create_time &&
      (rules.timestamp_before_max_ms != std::numeric_limits<std::int64_t>::max() ||
       batch.max_timestamp() < batch.base_timestamp());
  return rules.compacted || needs_timestamps || rules.max_decompressed_record != unlimited_record ||
         (rules.stored_codec && rules.stored_codec != batch.codec());
}

Result<Walked> walk(const BatchView& batch, const ProduceRules& rules,
                    std::vector<RecordError>* errors) {
  Walk steps(batch, rules, errors);
  if (!batch.is_compressed()) return steps.over(batch.payload());
  const auto limit = DecompressionLimit::for_topic(rules.max_message_bytes);
  TRY(Bytes records, decompress(*batch.codec(), batch.payload(), limit));
  return steps.over(records);
}

Result<Walked> check_records(const BatchView& batch, const ProduceRules& rules,
                             std::vector<RecordError>* errors) {
  Walked walked{.max_timestamp = batch.max_timestamp()};
  if (must_open(batch, rules)) {
    TRY(walked, walk(batch, rules, errors));
  } else if (!TimestampRange(rules).holds(batch.max_timestamp())) {
    walked.bad_timestamp = true;
    walked.refused = 1;
  }
  if (walked.bad_timestamp) {
    return fail(ErrorCode::invalid_timestamp,
                "One or more records have been rejected due to invalid timestamp");
  }
  if (walked.refused != 0) {
    return fail(ErrorCode::invalid_record, "One or more records have been rejected");
  }
  return walked;
}

}  // namespace

Result<> check_size(std::size_t batch_size, const ProduceRules& rules) {
  if (batch_size > rules.max_message_bytes) {
    return fail(ErrorCode::message_too_large, "the batch is larger than max.message.bytes");
  }
  if (batch_size > rules.segment_bytes) {
    return fail(ErrorCode::record_list_too_large, "the batch is larger than segment.bytes");
  }
  return {};
}

Result<Produced> validate_produced(BytesView records, const ProduceRules& rules,
                                   std::vector<RecordError>* errors) {
  TRY(const BatchView batch, only_batch(records));
  TRY(check_codec(batch, rules));
  TRY(check_size(batch.size(), rules));
  if (!batch.crc_matches()) {
    return fail(ErrorCode::corrupt_message, "the record batch does not match its CRC");
  }
  TRY(check_header(batch, rules));
  TRY(const Walked walked, check_records(batch, rules, errors));

  Produced produced{.batch = batch, .record_count = batch.record_count()};
  produced.max_timestamp =
      rules.timestamp_type == TimestampType::log_append_time ? rules.now_ms : walked.max_timestamp;
  produced.restamp = batch.timestamp_type() != rules.timestamp_type ||
                     batch.max_timestamp() != produced.max_timestamp;
  produced.recompress = rules.stored_codec && rules.stored_codec != batch.codec();
  return produced;
}

}  // namespace cairn::record
