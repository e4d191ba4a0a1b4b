// SPDX-License-Identifier: Apache-2.0
// How far a log is flushed, and the recovery point that may be checkpointed. Recovery verifies
// nothing below that point. A crash may keep any part of a truncation in progress, so meanwhile the
// checkpoint stays at or below the truncation offset. Owner: the log.
#pragma once

#include <algorithm>
#include <cstdint>

#include <cairn/base/ids.hpp>

namespace cairn::storage {

class RecoveryPoint {
 public:
  /// `checkpointed` is the checkpoint's value when the log was opened.
  explicit RecoveryPoint(Offset checkpointed) : checkpointed_(checkpointed) {}

  Offset flushed() const { return flushed_; }
  void set_flushed(Offset end) { flushed_ = end; }
  /// The log was truncated to `end`.
  void cut_to(Offset end) { flushed_ = std::min(flushed_, end); }
  /// The value that may be checkpointed.
  Offset value() const { return std::min(flushed_, limit_); }
  /// Call before a checkpoint with this value is written.
  void note_checkpointed(Offset point) { checkpointed_ = std::max(checkpointed_, point); }
  /// The highest value that the checkpoint may contain after a crash.
  Offset checkpointed() const { return checkpointed_; }

  /// Caps value() at `floor` for the duration of a truncation.
  class Cut {
   public:
    Cut(RecoveryPoint& of, Offset floor) : of_(of) { of_.limit_ = floor; }
    Cut(const Cut&) = delete;
    Cut& operator=(const Cut&) = delete;
    ~Cut() { of_.limit_ = no_limit; }

    /// A checkpoint was written meanwhile.
    void note_checkpointed() { of_.checkpointed_ = of_.limit_; }

   private:
    RecoveryPoint& of_;
  };

 private:
  static constexpr Offset no_limit{INT64_MAX};

  Offset flushed_{0};
  Offset limit_ = no_limit;
  Offset checkpointed_;
};

}  // namespace cairn::storage
