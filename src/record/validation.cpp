// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/record/validation.hpp>

#include "record_stream.hpp"

namespace cairn::record {
namespace {

constexpr std::int16_t first_version_with_zstd = 7;
constexpr std::size_t most_record_errors = 1000;  // a response names no more than these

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
    return static_cast<std::int64_t>(
        clamp_value<__int128>(timestamp, Limits::min(), Limits::max()));
  }

  std::int64_t earliest_ = Limits::min();
  std::int64_t latest_ = Limits::max();
};

/// Checks the records of a batch, one by one.
class Walk {
 public:
  Walk(const BatchView& batch, const ProduceRules& rules, std::vector<RecordError>* errors)
      : batch_(batch),
        rules_(rules),
        compacted_(rules.compacted),
        largest_(batch.is_compressed() ? rules.max_decompressed_record : unlimited_record),
        allowed_(rules),
        errors_(errors),
        base_timestamp_(batch.base_timestamp()),
        count_(batch.record_count()),
        // A client may set the bit; then each record's timestamp is the batch's maximum.
        fixed_(batch.timestamp_type() == TimestampType::log_append_time),
        fixed_timestamp_(batch.max_timestamp()) {}

  /// Takes the next record. A literal that says why the whole batch is invalid, or null.
  [[gnu::always_inline]] const char* take(const RawRecord& record) {
    if (index_ == count_) return "bytes follow the last record";
    if (record.size > largest_) return "a record is larger than max.decompressed.message.bytes";
    misnumbered_ |= record.offset_delta != index_;
    const std::int64_t timestamp =
        fixed_ ? fixed_timestamp_ : add_wrapping(base_timestamp_, record.timestamp_delta);
    if (timestamp > max_timestamp_) max_timestamp_ = timestamp;
    if (compacted_ && record.key_size < 0) {
      refuse("a compacted topic requires every record to have a key");
    } else if (!allowed_.holds(timestamp)) {
      bad_timestamp_ = true;
      refuse("the timestamp is out of the range that the topic allows");
    }
    ++index_;
    return nullptr;
  }

  Result<Produced> finish() const {
    if (index_ < count_) return fail(ErrorCode::invalid_record, "records are missing");
    // Kafka stores such an uncompressed batch as it is, and consumers then skip records.
    if (misnumbered_ && !batch_.is_compressed()) {
      return fail(ErrorCode::invalid_record, "offset deltas must count up from 0");
    }
    if (bad_timestamp_) {
      return fail(ErrorCode::invalid_timestamp,
                  "One or more records have been rejected due to invalid timestamp");
    }
    if (refused_) return fail(ErrorCode::invalid_record, "One or more records have been rejected");
    const bool is_append_time = rules_.timestamp_type == TimestampType::log_append_time;
    const std::int64_t max_timestamp = is_append_time ? rules_.now_ms : max_timestamp_;
    return Produced{.batch = batch_,
                    .record_count = count_,
                    .max_timestamp = max_timestamp,
                    .restamp = batch_.timestamp_type() != rules_.timestamp_type ||
                               batch_.max_timestamp() != max_timestamp,
                    .recompress = rules_.stored_codec && rules_.stored_codec != batch_.codec(),
                    .renumber = misnumbered_};
  }

 private:
  void refuse(const char* why) {
    refused_ = true;
    if (errors_ != nullptr && errors_->size() < most_record_errors) {
      errors_->push_back({index_, why});
    }
  }

  BatchView batch_;
  const ProduceRules& rules_;
  bool compacted_;
  std::int32_t largest_;
  TimestampRange allowed_;
  std::vector<RecordError>* errors_;
  std::int64_t base_timestamp_;
  std::int32_t count_;
  bool fixed_;
  std::int64_t fixed_timestamp_;
  std::int32_t index_ = 0;
  std::int64_t max_timestamp_ = no_timestamp;
  bool misnumbered_ = false, bad_timestamp_ = false, refused_ = false;
};

/// The cleaner and a recompression hold all records of a batch in memory.
std::size_t largest_content(const BatchView& batch, const ProduceRules& rules) {
  const bool is_opened =
      rules.compacted || (rules.stored_codec && rules.stored_codec != batch.codec());
  return is_opened ? DecompressionLimit::for_topic(rules.max_message_bytes).max_output
                   : static_cast<std::size_t>(unlimited_record);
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
  TRY(const BatchView batch, validate_header(records, rules));
  return validate_records(batch, rules, errors);
}

Result<BatchView> validate_header(BytesView records, const ProduceRules& rules) {
  TRY(const BatchView batch, only_batch(records));
  TRY(check_codec(batch, rules));
  TRY(check_size(batch.size(), rules));
  if (!batch.crc_matches()) {
    return fail(ErrorCode::corrupt_message, "the record batch does not match its CRC");
  }
  TRY(check_header(batch, rules));
  if (batch.codec() == Codec::lz4 && has_dependent_lz4_blocks(batch.payload())) {
    return fail(ErrorCode::invalid_record, "the blocks of an lz4 frame must be independent");
  }
  return batch;
}

Result<Produced> validate_records(const BatchView& batch, const ProduceRules& rules,
                                  std::vector<RecordError>* errors) {
  if (batch.is_compressed()) {
    CompressedValidation validation(batch, rules, errors);
    TRY(const std::optional<Produced> produced, validation.advance(SIZE_MAX));
    return *produced;
  }
  Walk walk(batch, rules, errors);
  Cursor cursor(batch.payload());
  for (RawRecord record; cursor.left() > 0;) {
    const char* why = read_record(cursor, record);
    if (why == nullptr) why = walk.take(record);
    if (why != nullptr) return fail(ErrorCode::invalid_record, why);
  }
  return walk.finish();
}

struct CompressedValidation::State {
  Walk walk;
  RecordStream records;
  std::size_t largest_content;
};

CompressedValidation::CompressedValidation(const BatchView& batch, const ProduceRules& rules,
                                           std::vector<RecordError>* errors)
    : state_(std::make_unique<State>(
          Walk(batch, rules, errors),
          RecordStream(open_decompressor(batch.codec().value_or(Codec::none), batch.payload(),
                                         DecompressionLimit::for_topic(rules.max_message_bytes))),
          largest_content(batch, rules))) {}

CompressedValidation::~CompressedValidation() = default;

std::size_t CompressedValidation::decompressed() const { return state_->records.decompressed(); }

Result<std::optional<Produced>> CompressedValidation::advance(std::size_t bytes) {
  RecordStream& records = state_->records;
  const std::size_t begin = records.decompressed();
  RawRecord record;
  while (!records.has_ended()) {
    if (records.decompressed() - begin >= bytes) return std::nullopt;
    if (const Result<> filled = records.fill(); !filled) {
      // The CRC matches, so a retry, which CORRUPT_MESSAGE asks for, would send the same bytes.
      if (filled.error().code != ErrorCode::corrupt_message) return std::unexpected(filled.error());
      return fail(ErrorCode::invalid_record, filled.error());
    }
    if (records.decompressed() > state_->largest_content) return grew_too_large();
    for (;;) {
      TRY(const bool has_record, records.next(record));
      if (!has_record) break;
      if (const char* why = state_->walk.take(record)) return fail(ErrorCode::invalid_record, why);
    }
  }
  return state_->walk.finish();
}

}  // namespace cairn::record
