// SPDX-License-Identifier: Apache-2.0
// Parses the records of a compressed batch while it is decompressed, in a buffer of a fixed size.
// Keys, values and headers are skipped, so a record can be larger than the buffer.
//
//   record -> value -> header_count -> (header_key -> header_value)* -> record
//
// Owner: the validation of one batch.
#pragma once

#include "codecs.hpp"
#include "cursor.hpp"

namespace cairn::record {

class RecordStream {
 public:
  explicit RecordStream(std::unique_ptr<Decompressor> source);

  /// Decompresses the next piece. REQUIRES: next() has returned false.
  Result<> fill();
  /// Parses up to the end of the next record. False: that needs fill(), or has_ended(). The
  /// record's key, value and headers are not set. invalid_record.
  Result<bool> next(RawRecord& record);
  bool has_ended() const { return has_ended_; }
  std::size_t decompressed() const { return decompressed_; }

 private:
  enum class Field : std::uint8_t { record, value, header_count, header_key, header_value, end };

  /// Parses the lengths of the current field. A literal that says what is wrong, or null.
  const char* read_field(Cursor& cursor);
  const char* read_front(Cursor& cursor);

  std::unique_ptr<Decompressor> source_;
  std::unique_ptr<std::byte[]> buffer_;
  BytesView unread_;
  std::size_t decompressed_ = 0;
  bool has_ended_ = false;
  // Of a record that spans several pieces.
  RawRecord partial_;
  Field field_ = Field::record;
  std::int64_t record_left_ = 0;  // bytes behind those that are parsed or to be skipped
  std::int32_t skip_ = 0;         // bytes before the next field
  std::int32_t headers_left_ = 0;
};

}  // namespace cairn::record
