// SPDX-License-Identifier: Apache-2.0
// Text in and out of `cairn consume` and its kin: how a record becomes a line (kcat's format
// strings, or JSON). Pure; what was parsed does not fail
// later. Owner: the command.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/json.hpp>
#include <cairn/client/consumer.hpp>

namespace cairn::cli {

/// A format string, parsed once: %t topic, %p partition, %o offset, %k key, %s value, %T timestamp
/// in ms, %D as a date, %h headers, %K %S their lengths (-1 for null), %R value length as 4
/// big-endian bytes, %% a percent sign; \n \t \r \\ \0 and \xHH.
class RecordFormat {
 public:
  /// invalid_config names nothing more than that a piece is unknown; `why` gets the words.
  static Result<RecordFormat> parse(std::string_view text, std::string& why);

  void append(std::string& to, const TopicPartition& partition,
              const record::RecordView& record) const;
  bool has_field(char letter) const;

 private:
  struct Piece {
    char what = 0;  // 0: the literal
    std::string literal;
  };
  std::vector<Piece> pieces_;
};

/// The escapes of a separator given on a command line.
Result<std::string> unescape(std::string_view text);

/// One object on a line: topic, partition, offset, timestamp, headers, key, value; what is not
/// UTF-8 as key_base64 and value_base64.
void append_json(std::string& to, const TopicPartition& partition,
                 const record::RecordView& record);

/// The same object, still open, and without the key and the value.
Json begin_json(const TopicPartition& partition, const record::RecordView& record);

}  // namespace cairn::cli
