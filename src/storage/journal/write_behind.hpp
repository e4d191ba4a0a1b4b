// SPDX-License-Identifier: Apache-2.0
// Writes one shard's journaled appends to their segments soon after they arrive. Otherwise they
// would gather in the page cache, and the kernel's periodic write-back, or another program's sync,
// would send them to the device all at once, ahead of the journal's next write.
// Invariant: it makes nothing durable, so it may skip any append. Owner: ShardJournal.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include <cairn/runtime/event.hpp>
#include <cairn/storage/journal_options.hpp>
#include <cairn/storage/partition_log.hpp>

#include "device_budget.hpp"

namespace cairn::storage {

class WriteBehind {
 public:
  explicit WriteBehind(const JournalOptions& options) : options_(options) {}

  /// `shards` divide the bytes that may stay unwritten, and the rate of writes.
  void share_among(std::size_t shards) { shards_ = shards; }
  /// Returns true if run() must be started.
  bool note(PartitionLog& log, const log::JournalEntry& entry);
  /// Writes until few enough bytes are left.
  runtime::Task<> run(runtime::Shard& shard, DeviceBudget& budget);
  /// The journal has responded to a submission. A write that is due begins now.
  void note_commit() { committed_.set(); }
  void clear();

 private:
  /// The appends to a log that end at `end`.
  struct Unwritten {
    std::weak_ptr<PartitionLog> log;
    std::uint32_t releases = 0;
    Offset segment;
    std::uint64_t end = 0;
    std::uint64_t bytes = 0;
    Instant due;
  };

  std::uint64_t allowance() const;
  bool is_due(Instant now) const {
    return queued_bytes_ > allowance() && queue_.front().due <= now;
  }
  Unwritten take_oldest();
  runtime::Task<> wait_for_commit(runtime::Clock& clock, Instant earliest);
  /// Writes at most one piece, and counts the writes for that.
  runtime::Task<> write_piece(Instant now, int& writes);

  const JournalOptions& options_;
  std::size_t shards_ = 1;
  std::deque<Unwritten> queue_;  // the oldest first
  std::uint64_t queued_bytes_ = 0;
  bool is_running_ = false;
  runtime::Event committed_;
};

}  // namespace cairn::storage
