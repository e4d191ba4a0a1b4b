// SPDX-License-Identifier: Apache-2.0
// The records of a compacted log that arrived in bulk: from a restore, or as the first copy of a
// replica. They can include overwritten records that their origin has removed, so their size and
// age would make retention delete live keys. Invariant: a closed backlog does not grow. A value.
//
//   none   -> open    an import or a first copy begins, or the log has the marker file
//   open   -> closed  the first append that is not part of an import
//   closed -> none    all of it is compacted or deleted
#pragma once

#include <cstdint>
#include <string_view>

#include <cairn/base/ids.hpp>

namespace cairn::log {

/// An empty file in the directory of a log that has a backlog.
inline constexpr std::string_view backlog_marker = "cairn-backlog";

class Backlog {
 public:
  bool exists() const { return end_ != no_offset; }
  /// Above all offsets while it is open; no_offset if there is none.
  Offset end() const { return end_; }

  void open() { end_ = unknown_end; }
  /// Does nothing unless it is open.
  void close(Offset end) {
    if (end_ == unknown_end) end_ = end;
  }

  bool is_saved = false;      // the marker file exists
  bool is_announced = false;  // the broker has logged that retention waits

 private:
  static constexpr Offset unknown_end{INT64_MAX};
  Offset end_ = no_offset;
};

}  // namespace cairn::log
