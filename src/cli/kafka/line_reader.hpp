// SPDX-License-Identifier: Apache-2.0
// Converts a line into a record for kafka-console-producer, according to the reader properties:
// parse.key, parse.headers, their separators, null.marker and ignore.error. Pure. Owner: the tool.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/client/producer.hpp>

#include "clients.hpp"

namespace cairn::cli::kafka {

class LineReader {
 public:
  /// Fails if a separator is empty or properties conflict.
  static Result<LineReader> make(const Properties& properties);

  /// Sets the key, value and headers as views into `line`. Fails if a separator is missing.
  /// `number` is the 1-based line number, for the error message.
  Result<> read(std::string_view line, std::uint64_t number, client::ProducerRecord& record,
                std::vector<record::Header>& headers) const;

 private:
  Result<> read_headers(std::string_view text, std::uint64_t number,
                        std::vector<record::Header>& headers) const;
  bool is_null(std::string_view text) const { return null_marker_ && text == *null_marker_; }
  record::OptionalBytes bytes_of(std::string_view text) const;

  bool keys_ = false;
  bool headers_ = false;
  bool ignores_errors_ = false;
  std::string key_separator_ = "\t";
  std::string headers_delimiter_ = "\t";
  std::string headers_separator_ = ",";
  std::string headers_key_separator_ = ":";
  std::optional<std::string> null_marker_;
};

}  // namespace cairn::cli::kafka
