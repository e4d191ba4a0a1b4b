// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/partition.hpp>
#include <cairn/partition/partition_flusher.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::partition {

using storage::FlushExtent;

void PartitionFlusher::schedule() {
  const storage::PartitionLog& log = partition_.log();
  if (tasks_.stopping() || log.durable() >= log.log_end()) return;
  const log::FlushLimits& limits = log.options().flush;
  const bool fetcher_flushes = !partition_.leads() && partition_.flush_counts();
  if (!fetcher_flushes && log::should_flush(limits, log.log_end(), log.durable(), 0)) {
    return start(FlushExtent::all);
  }
  if (log.flush_of_old_segments_due()) start(FlushExtent::rolled);
  constexpr std::int64_t longest = std::chrono::milliseconds(std::chrono::years(1)).count();
  if (limits.flush_ms < longest && !std::exchange(has_timer_, true)) {
    tasks_.spawn(flush_after(std::chrono::milliseconds(limits.flush_ms)));
  }
}

void PartitionFlusher::flush_while_fetching() {
  if (tasks_.stopping()) return;
  reports_to_leader_ = true;
  start(FlushExtent::all);
}

/// Whether acknowledgements wait for this replica's flushes.
bool PartitionFlusher::is_awaited() const {
  return (partition_.leads() || reports_to_leader_) && partition_.flush_counts();
}

void PartitionFlusher::start(FlushExtent extent) {
  if (!std::exchange(is_running_, true)) tasks_.spawn(flush_until_done(extent));
}

runtime::Task<> PartitionFlusher::flush_after(Duration delay) {
  const auto kept = partition_.shared_from_this();
  const bool is_due = co_await partition_.shard_.clock().sleep_for(delay);
  has_timer_ = false;
  if (is_due && partition_.log().durable() < partition_.log().log_end()) start(FlushExtent::all);
}

/// One task flushes for all that was appended meanwhile, and ends when nothing is left to flush.
runtime::Task<> PartitionFlusher::flush_until_done(FlushExtent extent) {
  constexpr Duration pause_of_full_disk = std::chrono::milliseconds(500);
  const auto kept = partition_.shared_from_this();
  const storage::PartitionLog& log = partition_.log();
  do {
    while (!co_await flush_once(extent)) {
      // On a full disk, the files that go with the batches have no space, and nothing else retries.
      if (log.healthy() && co_await partition_.shard_.clock().sleep_for(pause_of_full_disk))
        continue;
      is_running_ = reports_to_leader_ = false;
      partition_.fail_waiters();  // they find the log broken
      co_return;
    }
    partition_.advance_high_watermark();
    if (reports_to_leader_) partition_.replication_->fetchers().note_durable(partition_.key());
    if (!is_awaited()) break;
  } while (log.durable() < log.log_end());
  is_running_ = reports_to_leader_ = false;
  schedule();  // what was due meanwhile found a flush running
}

runtime::Task<Result<>> PartitionFlusher::flush_once(FlushExtent extent) {
  storage::PartitionLog& log = partition_.log();
  if (is_awaited()) return log.journal().commit_next();
  return extent == FlushExtent::all ? log.commit() : log.flush(extent);
}

}  // namespace cairn::partition
