// SPDX-License-Identifier: Apache-2.0
// The options of `cairn produce`, and what they come to. Every mistake in them is found here,
// before a broker is asked. Owner: the command.
#pragma once

#include <expected>

#include "line_format.hpp"
#include "producer_arguments.hpp"
#include "with_schemas.hpp"

namespace cairn::cli {

struct ProducePlan {
  std::string delimiter;  // empty: the whole input is one record
  LineFormat line;
  client::ProducerOptions options;
  std::optional<RecordEncoding> encoding = {};
  std::optional<std::int64_t> timestamp = {};  // of every record
};

struct ProduceArguments {
  std::string topic;
  std::string file;
  std::string header_separator;
  std::string key_separator;
  std::optional<std::string> key;
  std::string delimiter = "\\n";
  std::vector<std::string> headers;
  std::optional<std::int32_t> partition;
  bool empty_is_null = false;
  bool raw = false;
  bool json = false;
  bool keeps_partitions = false;
  bool whole = false;
  bool skips_blank = false;
  double rate = 0;
  bool report = false;
  std::optional<std::string> timestamp;
  ProducerArguments producer;
  EncodingArguments schemas;

  void declare(CLI::App& command);
  /// The error says why the options make no sense.
  std::expected<ProducePlan, std::string> plan(WallTime now = {}) const;

  bool from_standard_input() const { return file.empty() || file == "-"; }
  std::string separators() const {
    const bool both = !header_separator.empty() && !key_separator.empty();
    return "'" + header_separator + (both ? "' or '" : "") + key_separator + "'";
  }
  std::string source() const { return from_standard_input() ? "standard input" : file; }
};

}  // namespace cairn::cli
