// SPDX-License-Identifier: Apache-2.0
// The state of tiered storage on one broker: items of the status report. Times are ms since 1970,
// or no_timestamp. Values.
#pragma once

#include <string>

#include <cairn/base/ids.hpp>

namespace cairn::status {

/// The store of a broker with tiered storage. The sums are over the partitions that one of its
/// shards leads.
struct RemoteStore {
  std::string url = {};
  std::string error = {};  // the cause and the remedy; empty while the store works
  std::int64_t failing_since = no_timestamp;
  std::int64_t remote_bytes = 0, backlog_segments = 0, backlog_bytes = 0;
  /// The copy of the cluster that owns the store; empty if it is this one, or is not known yet.
  std::string other_owner = {};
  std::int64_t claim = -1;     // of the owner; -1 until the broker has read or written the mark
  bool has_lost_mark = false;  // the store fails until the mark is back, or until a claim
};

/// A tiered replica that leads or fails. Only a leader knows the remote sizes and the backlog,
/// which is its closed segments without a copy.
struct TieredPartition {
  TopicPartition partition = {};
  Offset log_start = no_offset, local_start = no_offset, uploaded_end = no_offset;
  std::int64_t local_bytes = 0, remote_segments = 0, remote_bytes = 0;
  std::int64_t backlog_segments = 0, backlog_bytes = 0;
  std::string error = {};  // of its uploads, deletions or reads, unless the whole store fails
  std::int64_t failing_since = no_timestamp;
  std::int64_t failing_ms = 0;  // from the first failure to the latest
  /// The first remote records that __remote_log_metadata does not list: [from, to).
  Offset unlisted_from = no_offset, unlisted_to = no_offset;
  /// The last order that the leader has attempted, with its result. -1: a release without rebuilds.
  std::string rebuild_order = {}, rebuild_error = {};
  std::int64_t restored_segments = -1;
  bool is_counted = true;  // false until the leader knows the remote sizes and the backlog
};

}  // namespace cairn::status
