// SPDX-License-Identifier: Apache-2.0
// Turns the lines of `cairn produce` into records, and remembers what was suspicious in them. Pure,
// apart from its warnings. Owner: the command.
#pragma once

#include "json_record.hpp"
#include "produce_arguments.hpp"

namespace cairn::cli {

class ProduceInput {
 public:
  /// `arguments` outlive it.
  ProduceInput(const ProduceArguments& arguments, ProducePlan plan);

  /// The longest line that can be a record.
  static std::size_t longest_line(const ProduceArguments& arguments, std::size_t largest_record);

  /// Nothing for a line that is omitted. The record is valid until the next call, and while the
  /// line lives. The error names the line.
  Result<std::optional<client::ProducerRecord>> read(std::string_view line);
  /// For a line that was cut: a record that the producer rejects as too large.
  client::ProducerRecord read_too_long(std::string_view start);
  /// The number of the last line, from 1.
  std::uint64_t line_number() const { return lines_; }
  void print_warnings() const;

 private:
  client::ProducerRecord begin_record();
  Result<> read_json(std::string_view line, client::ProducerRecord& record);
  Result<> read_text(std::string_view line, client::ProducerRecord& record);

  const ProduceArguments& arguments_;
  ProducePlan plan_;
  std::vector<record::Header> headers_;  // those of every record, then the line's own
  JsonRecord json_;
  std::uint64_t lines_ = 0, blank_ = 0, without_separator_ = 0;
  std::optional<std::int64_t> in_seconds_;  // a timestamp that looks like seconds since 1970
  bool begins_like_document_ = false;
};

}  // namespace cairn::cli
