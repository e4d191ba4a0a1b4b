// SPDX-License-Identifier: Apache-2.0
// Reads the next stretch of a topic's records for the console, with an optional filter. Invariants:
// one call is bounded in time, fetched bytes and decompressed bytes; and the position that it
// returns skips no record that matched. The server keeps nothing between calls. Owner: the request.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <cairn/schema/record_filter.hpp>

#include "shown_record.hpp"

namespace cairn::console {

/// The offset of the next record in each partition; no_offset until its leader has responded.
/// Backwards, the next record is the one before that offset.
using Cursor = std::map<PartitionIndex, Offset>;
std::string cursor_text(const Cursor& cursor);
Result<Cursor> parse_cursor(std::string_view text);

struct BrowsedRecord {
  PartitionIndex partition;
  Offset offset;
  std::int64_t timestamp;
  std::string json;  // the Record object of the API
};

struct Browsing {
  client::TopicMetadata topic;
  Cursor cursor;
  schema::RecordFilter filter;
  std::size_t limit = 50;
  bool waits = false;
  bool is_backward = false;
  registry::Registry* registry = nullptr;  // null if the node has none
  Cursor starts = {};                      // of the logs; where a backward read ends

  // The results.
  std::vector<BrowsedRecord> records = {};
  std::map<PartitionIndex, Offset> ends = {};  // of the partitions that could be read
  std::int64_t scanned = 0;
  std::set<std::string> problems = {};

  std::int64_t remaining() const;
};

/// Advances the cursor. Fails if the user may not read the topic.
runtime::Task<Result<>> browse(client::Cluster& cluster, Browsing& browsing);

}  // namespace cairn::console
