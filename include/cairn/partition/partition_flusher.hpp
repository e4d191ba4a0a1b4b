// SPDX-License-Identifier: Apache-2.0
// Flushes one partition's log as flush.messages and flush.ms require, and tells the partition, or
// its leader, how far the log is durable. Invariant: at most one flush task and one timer run, and
// none while the log is durable. Owner: the Partition.
#pragma once

#include <cairn/runtime/task_group.hpp>
#include <cairn/storage/log_operations.hpp>

namespace cairn::partition {

class Partition;

class PartitionFlusher {
 public:
  PartitionFlusher(Partition& partition, runtime::Context& context)
      : partition_(partition), tasks_(context) {}

  /// Starts what is due. A rolled segment is always flushed, so that recovery has little to scan.
  /// With flush.messages=1, a follower's fetcher decides when the rest is flushed.
  void schedule();
  /// For an early fetch: flushes until the log is durable, also what is fetched meanwhile, and
  /// tells the fetchers of each step.
  void flush_while_fetching();
  /// No further flush begins.
  void cancel() { tasks_.cancel(); }
  runtime::Task<> join() { return tasks_.join(); }
  bool is_idle() const { return tasks_.size() == 0; }

 private:
  bool is_awaited() const;
  void start(storage::FlushExtent extent);
  runtime::Task<> flush_after(Duration delay);
  runtime::Task<> flush_until_done(storage::FlushExtent extent);
  runtime::Task<Result<>> flush_once(storage::FlushExtent extent);

  Partition& partition_;
  bool is_running_ = false, has_timer_ = false;
  bool reports_to_leader_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
