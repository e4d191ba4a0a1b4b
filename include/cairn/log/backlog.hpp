// SPDX-License-Identifier: Apache-2.0
// The records of a compacted log that arrived in bulk: from a restore, or as the first copy of a
// replica. They can include overwritten records and tombstones that their origin has removed, so
// their size and age would make retention delete live keys. Invariant: a closed backlog does not
// grow. A value.
//
//   none   -> open    an import or a first copy begins
//   open   -> closed  the first append that is not part of an import
//   closed -> none    it is deleted, or compacted and without tombstones
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <cairn/base/ids.hpp>

namespace cairn::log {

/// The file in the directory of a log that has a backlog.
inline constexpr std::string_view backlog_marker = "cairn-backlog";

class Backlog {
 public:
  /// An invalid text gives an open backlog.
  static Backlog decode(std::string_view text);
  std::string encode() const;

  bool exists() const { return end_ != no_offset; }
  /// Above all offsets while it is open; no_offset if there is none.
  Offset end() const { return end_; }
  /// After the last cleaning. They do not count towards retention.bytes.
  std::int64_t tombstone_bytes() const { return tombstone_bytes_; }
  bool has_ended(Offset first_base, Offset clean_point) const {
    return first_base >= end_ || (clean_point >= end_ && tombstone_bytes_ == 0);
  }

  void open() { change(unknown_end, tombstone_bytes_); }
  /// Does nothing unless it is open.
  void close(Offset end) {
    if (end_ == unknown_end) change(end, tombstone_bytes_);
  }
  void set_tombstone_bytes(std::int64_t bytes) { change(end_, bytes); }

  bool is_saved = false;      // the marker file has the present values
  bool is_announced = false;  // the broker has logged that retention waits

 private:
  static constexpr Offset unknown_end{INT64_MAX};

  void change(Offset end, std::int64_t tombstone_bytes);

  Offset end_ = no_offset;
  std::int64_t tombstone_bytes_ = 0;
};

}  // namespace cairn::log
