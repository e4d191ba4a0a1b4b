// SPDX-License-Identifier: Apache-2.0
// How a line becomes a record: [headers SEPARATOR] [key SEPARATOR] value. A line without a
// separator lacks what would stand before it. Pure. Owner: `cairn produce`.
#pragma once

#include <string>
#include <vector>

#include <cairn/client/producer.hpp>

namespace cairn::cli {

struct LineFormat {
  std::string header_separator = {};  // empty: lines have no headers of their own
  std::string key_separator = {};     // empty: nor keys
  bool empty_is_null = false;         // an empty value is a tombstone

  /// Sets the record's key, if the line has one, and its value, and adds the line's headers. All of
  /// them are views into the line. False if the line lacks a separator.
  bool read(std::string_view line, client::ProducerRecord& record,
            std::vector<record::Header>& headers) const;
};

/// "name=value"; without '=' the value is null.
record::Header read_header(std::string_view text);

}  // namespace cairn::cli
