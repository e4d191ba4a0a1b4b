// SPDX-License-Identifier: Apache-2.0
#include "record_stream.hpp"

#include <algorithm>
#include <cstring>

namespace cairn::record {
namespace {

/// Two of lz4's usual blocks, which it then decompresses without a copy.
constexpr std::size_t stream_buffer_size = std::size_t{128} << 10;
/// A record's length, attributes, timestamp delta, offset delta and key length.
constexpr std::size_t longest_field = 5 + 1 + 10 + 5 + 5;

}  // namespace

RecordStream::RecordStream(std::unique_ptr<Decompressor> source)
    : source_(std::move(source)),
      buffer_(std::make_unique_for_overwrite<std::byte[]>(stream_buffer_size)),
      unread_(buffer_.get(), std::size_t{0}) {}

Result<> RecordStream::fill() {
  const std::size_t kept = unread_.size();
  std::memmove(buffer_.get(), unread_.data(), kept);
  TRY(const std::size_t read, source_->read({buffer_.get() + kept, stream_buffer_size - kept}));
  unread_ = {buffer_.get(), kept + read};
  decompressed_ += read;
  has_ended_ = read == 0;
  return {};
}

Result<bool> RecordStream::next(RawRecord& record) {
  if (field_ == Field::record) {
    if (unread_.empty()) return false;
    Cursor whole(unread_);
    if (read_record(whole, record) == nullptr) [[likely]] {
      unread_ = whole.rest();
      return true;
    }
  }
  for (;;) {
    const std::size_t skipped = std::min(static_cast<std::size_t>(skip_), unread_.size());
    unread_ = unread_.subspan(skipped);
    skip_ -= static_cast<std::int32_t>(skipped);
    if (skip_ > 0 && has_ended_) {
      return fail(ErrorCode::invalid_record, "a record extends beyond its batch");
    }
    if (skip_ == 0 && field_ == Field::end) break;
    if (!has_ended_ && unread_.size() < longest_field) return false;
    Cursor cursor(unread_);
    if (const char* why = read_field(cursor)) return fail(ErrorCode::invalid_record, why);
    unread_ = cursor.rest();
  }
  if (record_left_ != 0) return fail(ErrorCode::invalid_record, "a record has trailing bytes");
  field_ = Field::record;
  record = partial_;
  return true;
}

const char* RecordStream::read_front(Cursor& cursor) {
  std::byte attributes{};
  const bool is_whole = cursor.byte(attributes) && cursor.varlong(partial_.timestamp_delta) &&
                        cursor.varint(partial_.offset_delta);
  return is_whole ? nullptr : "a record is truncated in its first fields";
}

const char* RecordStream::read_field(Cursor& cursor) {
  if (field_ == Field::record) {
    if (!cursor.varint(partial_.size)) return "a record's length field is truncated or too long";
    record_left_ = partial_.size;
  }
  const std::size_t before = cursor.left();
  if (field_ == Field::record) {
    if (const char* why = read_front(cursor)) return why;
  }
  const bool may_be_null = field_ != Field::header_count && field_ != Field::header_key;
  std::int32_t length = 0;
  if (!cursor.varint(length) || length < (may_be_null ? -1 : 0)) {
    return "a record has an invalid length or header count";
  }
  if (field_ == Field::record) partial_.key_size = length;
  if (field_ == Field::header_count) headers_left_ = length;
  skip_ = field_ == Field::header_count ? 0 : std::max(length, 0);
  record_left_ -= static_cast<std::int64_t>(before - cursor.left()) + skip_;
  if (record_left_ < 0) return "a field extends beyond its record";
  if (field_ == Field::header_count || field_ == Field::header_value) {
    field_ = headers_left_-- > 0 ? Field::header_key : Field::end;
  } else {
    field_ = static_cast<Field>(static_cast<int>(field_) + 1);
  }
  return nullptr;
}

}  // namespace cairn::record
