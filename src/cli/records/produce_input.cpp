// SPDX-License-Identifier: Apache-2.0
#include "produce_input.hpp"

#include <fmt/format.h>

#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>

namespace cairn::cli {
namespace {

record::OptionalBytes view_of_content(const JsonRecord::Content& content) {
  return content ? record::OptionalBytes(as_bytes(*content)) : std::nullopt;
}

}  // namespace

ProduceInput::ProduceInput(const ProduceArguments& arguments, ProducePlan plan)
    : arguments_(arguments), plan_(std::move(plan)) {
  for (const std::string& text : arguments_.headers) headers_.push_back(read_header(text));
}

std::size_t ProduceInput::longest_line(const ProduceArguments& arguments,
                                       std::size_t largest_record) {
  constexpr std::size_t longest_escape = 6, other_fields = 4096;
  return arguments.json ? largest_record * longest_escape + other_fields : largest_record;
}

client::ProducerRecord ProduceInput::begin_record() {
  ++lines_;
  headers_.resize(arguments_.headers.size());
  client::ProducerRecord record;
  record.topic = arguments_.topic;
  if (arguments_.partition) record.partition = PartitionIndex(*arguments_.partition);
  record.timestamp = plan_.timestamp.value_or(no_timestamp);
  if (arguments_.key) record.key = as_bytes(*arguments_.key);
  return record;
}

client::ProducerRecord ProduceInput::read_too_long(std::string_view start) {
  client::ProducerRecord record = begin_record();
  record.value = as_bytes(start);
  return record;
}

Result<std::optional<client::ProducerRecord>> ProduceInput::read(std::string_view line) {
  client::ProducerRecord record = begin_record();
  if (arguments_.json ? text::trim(line).empty() : arguments_.skips_blank && line.empty())
    return std::nullopt;
  const Result<> read = arguments_.json ? read_json(line, record) : read_text(line, record);
  if (!read) {
    return fail(ErrorCode::invalid_record, "a line cannot be made a record",
                fmt::format("line {} of {}: {}", lines_, arguments_.source(),
                            printable(read.error().message())));
  }
  constexpr std::int64_t seconds_in_2001 = 1'000'000'000, seconds_in_2286 = 10 * seconds_in_2001;
  if (record.timestamp >= seconds_in_2001 && record.timestamp < seconds_in_2286)
    in_seconds_ = record.timestamp;
  record.headers = headers_;
  return record;
}

Result<> ProduceInput::read_json(std::string_view line, client::ProducerRecord& record) {
  TRY(json_, JsonRecord::parse(line));
  record.key = view_of_content(json_.key);
  record.value = view_of_content(json_.value);
  // The added headers come last, because clients read the last one of a name.
  std::vector<record::Header> own;
  own.reserve(json_.headers.size());
  for (const JsonRecord::Header& one : json_.headers)
    own.push_back({one.key, view_of_content(one.value)});
  for (const std::string& text : arguments_.headers) own.push_back(read_header(text));
  headers_ = std::move(own);
  if (!plan_.timestamp) record.timestamp = json_.timestamp.value_or(no_timestamp);
  if (!arguments_.keeps_partitions) return {};
  if (!json_.partition) return invalid("it names no partition, which --keep-partitions needs");
  record.partition = json_.partition;
  return {};
}

Result<> ProduceInput::read_text(std::string_view line, client::ProducerRecord& record) {
  if (lines_ == 1) begins_like_document_ = line == "{" || line == "[";
  if (line.empty() && !arguments_.empty_is_null && !arguments_.whole) ++blank_;
  if (!plan_.line.read(line, record, headers_)) ++without_separator_;
  return plan_.encoding ? plan_.encoding->encode(record) : Result<>();
}

void ProduceInput::print_warnings() const {
  if (lines_ == 0 && arguments_.key && arguments_.empty_is_null) {
    fmt::print(stderr,
               "cairn: the input was empty, so nothing was sent; a tombstone is an empty "
               "line, as `echo` prints it\n");
  }
  if (in_seconds_) {
    fmt::print(stderr, "cairn: warning: timestamps are in ms, so {} dates a record {}\n",
               *in_seconds_, utc_text(*in_seconds_));
  }
  if (without_separator_ > 0) {
    fmt::print(stderr,
               "cairn: {} of {} lines had no separator {} and were sent without that key or those "
               "headers\n",
               without_separator_, lines_, arguments_.separators());
  }
  if (blank_ > 0) {
    fmt::print(stderr,
               "cairn: {} of {} lines were blank and were sent as empty records; --skip-blank "
               "omits them\n",
               blank_, lines_);
  }
  if (begins_like_document_ && lines_ > 1) {
    fmt::print(stderr,
               "cairn: the input looks like indented JSON, and each of its {} lines was sent as a "
               "record; --whole sends it as one\n",
               lines_);
  }
}

}  // namespace cairn::cli
