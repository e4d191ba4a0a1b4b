// SPDX-License-Identifier: Apache-2.0
// A log's leader epochs, and whether their file is out of date. Invariant: an epoch that has a
// batch is in the file or due to be written. An epoch without a batch is not written, because every
// node start begins one in every partition. Owner: the log; its flush writes the file.
#pragma once

#include <utility>

#include <cairn/log/epoch_cache.hpp>

namespace cairn::storage {

class EpochCheckpoint {
 public:
  EpochCheckpoint() = default;
  /// `saved` is what the file holds.
  EpochCheckpoint(log::EpochCache epochs, const log::EpochCache& saved)
      : epochs_(std::move(epochs)), due_(epochs_ != saved) {}

  const log::EpochCache& epochs() const { return epochs_; }
  bool is_due() const { return due_; }

  /// Begins a leader's epoch at the log end.
  void begin(Epoch epoch, Offset log_end) { only_begun_ |= epochs_.assign(epoch, log_end); }
  void note_batch(Epoch epoch, Offset base) {
    if (epoch <= no_epoch) return;
    if (epochs_.assign(epoch, base) || only_begun_) due_ = true;
    only_begun_ = false;
  }
  /// Drops an epoch that began at the log end and has no batch. True if the file may contain it.
  bool drop_unused(Offset log_end) {
    if (!epochs_.truncate_from_end(log_end) || std::exchange(only_begun_, false)) return false;
    due_ = true;
    return true;
  }
  void cut_from(Offset end) { due_ |= epochs_.truncate_from_end(end); }
  void cut_below(Offset start) { due_ |= epochs_.truncate_from_start(start); }
  void replace(log::EpochCache epochs) {
    epochs_ = std::move(epochs);
    due_ = true;
  }

  /// Call before writing the file. An epoch that changes during the write makes it due again.
  void begin_save() { due_ = only_begun_ = false; }
  void save_failed() { due_ = true; }
  /// The file was brought up to date by something other than a flush of this log.
  void note_saved() { due_ = false; }

 private:
  log::EpochCache epochs_;
  bool due_ = false;
  bool only_begun_ = false;  // the last epoch has no batch and is not in the file
};

}  // namespace cairn::storage
