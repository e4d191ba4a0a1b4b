// SPDX-License-Identifier: Apache-2.0
// Flushes the segments of one journal checkpoint. A journal write waits for whatever the device has
// accepted before it, so the segments are written one small piece at a time, with pauses.
// Invariant: after a successful run(), every log is flushed up to its end at construction. Owner:
// the checkpoint.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include <cairn/storage/journal_options.hpp>
#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

class CheckpointFlush {
 public:
  enum class Urgency : std::uint8_t {
    none,
    behind,   // the journal is filling faster than the checkpoint proceeds
    awaited,  // a truncation, a deletion or the shutdown waits for the checkpoint
  };
  /// Flushes the directory's file system. False: that is not possible here.
  using SyncAll = std::function<runtime::Task<Result<bool>>()>;

  struct Owner {
    Environment& environment;
    runtime::Context& context;
    const JournalOptions& options;
    const SyncAll& sync_all;
    /// Called before each step, with the fraction of the work that is done.
    std::function<Urgency(double)> urgency;
  };

  CheckpointFlush(Owner owner, std::span<const std::shared_ptr<PartitionLog>> logs);

  runtime::Task<Result<>> run();

 private:
  struct Entry {
    PartitionLog* log;
    FlushMark mark;
    std::uint64_t work;  // what is left of it, in bytes

    bool is_flushed() const { return log->flushed() >= mark.end.offset; }
  };

  Urgency urgency() const;
  std::span<Entry> take(std::size_t count);
  std::size_t group_size() const;
  runtime::Task<> flush_group(std::span<Entry> group);
  runtime::Task<> write_back_pieces(Entry& entry);
  runtime::Task<> flush_in_parallel(std::span<Entry> entries, int width);
  runtime::Task<> flush_at_once(std::span<Entry> entries);
  runtime::Task<> flush(Entry& entry);
  runtime::Task<> pause(Instant step_began);
  void count(Entry& entry, std::uint64_t work);

  Owner owner_;
  std::vector<Entry> entries_;
  std::size_t next_ = 0;
  std::uint64_t total_ = 0, done_ = 0;
  Result<> result_;
};

}  // namespace cairn::storage
