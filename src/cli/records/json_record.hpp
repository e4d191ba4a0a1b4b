// SPDX-License-Identifier: Apache-2.0
// Reads a record from the JSON object that `cairn consume --json` prints. Invariant: a line that is
// not such an object is rejected, so no field is lost silently. Pure. A value.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::cli {

struct JsonRecord {
  using Content = std::optional<std::string>;  // bytes; nothing for null
  struct Header {
    std::string key;
    Content value;
  };

  /// A key or value that is not a string or null becomes its JSON text, unchanged.
  static Result<JsonRecord> parse(std::string_view line);

  Content key, value;
  std::vector<Header> headers;
  std::optional<std::int64_t> timestamp;
  std::optional<PartitionIndex> partition;
};

}  // namespace cairn::cli
