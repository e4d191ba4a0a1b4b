// SPDX-License-Identifier: Apache-2.0
// What retention and compaction have done to one log, and the state from which they will continue:
// an item of the status report. Times are ms since 1970; no_timestamp means never since the broker
// started, or not read from the disk yet. Values.
#pragma once

#include <string>

#include <cairn/base/ids.hpp>

namespace cairn::status {

struct LastCleanups {
  std::int64_t deleted_at = no_timestamp, deleted_segments = 0, deleted_bytes = 0;
  std::string deleted_for = {};  // "time", "size" or "log start"
  std::int64_t compacted_at = no_timestamp, records_before = 0, records_after = 0;
};

struct Cleanup {
  TopicPartition partition = {};
  LastCleanups last = {};

  // The settings in force. With tiered storage, the retention limits are the local ones.
  bool deletes = false, compacts = false, is_tiered = false, has_cleaner = true;
  bool has_backlog = false;  // not compacted yet; see log::Backlog
  std::int64_t retention_ms = -1, retention_bytes = -1, check_interval_ms = 0;
  std::int64_t segment_ms = 0, segment_bytes = 0, min_compaction_lag_ms = 0;
  double min_dirty_ratio = 0;

  std::int64_t size = 0, segments = 0;
  std::int64_t oldest_size = 0;
  std::int64_t oldest_first_timestamp = no_timestamp, oldest_largest_timestamp = no_timestamp;
  std::int64_t active_size = 0, active_first_timestamp = no_timestamp;
  std::int64_t clean_bytes = 0, dirty_bytes = 0;        // of the closed segments
  std::int64_t oldest_remote_timestamp = no_timestamp;  // the largest of the oldest remote segment
};

/// A replica on this broker, leader or follower, that the log cleaner skips after a failure.
struct SkippedLog {
  TopicPartition partition = {};
  std::string directory = {}, error = {};
  std::string awaits = {};    // "space", "repair" or "restart"
  std::int64_t retry_ms = 0;  // until the next attempt, if it awaits space
};

}  // namespace cairn::status
