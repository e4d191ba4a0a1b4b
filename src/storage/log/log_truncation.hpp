// SPDX-License-Identifier: Apache-2.0
// One truncation of a log: releases the journal, lowers the checkpoints, removes the batches, and
// rebuilds what was derived from them, in an order that survives a crash. Owner: the task that
// holds the writer's turn, in its frame.
#pragma once

#include <cairn/storage/log_tiers.hpp>

namespace cairn::storage {

class PartitionLog::Truncation {
 public:
  /// `earlier` is for a restart.
  explicit Truncation(PartitionLog& log, EarlierRecords earlier = {})
      : log_(log), earlier_(std::move(earlier)) {
    log_.damage().pause();
  }
  Truncation(const Truncation&) = delete;
  Truncation& operator=(const Truncation&) = delete;
  ~Truncation() {
    log_.damage().resume();
    ++log_.environment_.high_watermark_moves;  // a checkpoint meanwhile has a lower one
  }

  /// See truncate_to() and truncate_fully_and_start_at().
  runtime::Task<Result<>> to(Offset offset);
  runtime::Task<Result<>> fully(Offset offset);
  /// The last step of fully(). It suffices for a log that is not in use yet.
  runtime::Task<Result<>> restart_at(Offset offset);

 private:
  runtime::Task<Result<>> lower_recovery_point(Offset cut, RecoveryPoint::Cut& while_cut);
  runtime::Task<Result<>> reset_checkpoints(RecoveryPoint::Cut& while_cut);
  runtime::Task<Result<>> save_lowered(Offset start, std::optional<Offset> clean_point);
  runtime::Task<Result<>> truncate_segments(Offset offset);
  runtime::Task<Result<>> replace_files(LogFiles::Segments gone);
  runtime::Task<Result<>> make_cut_durable();

  PartitionLog& log_;
  const EarlierRecords earlier_;
};

}  // namespace cairn::storage
