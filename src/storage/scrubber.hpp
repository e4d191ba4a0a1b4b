// SPDX-License-Identifier: Apache-2.0
// The scrub of one shard's logs in one log directory: it verifies their batches in the background,
// so that corruption is found and repaired before a reader meets it. The first shard schedules the
// passes of all shards, which share one rate. Invariant: between two passes, one timer per
// directory is all that it holds. Owner: LogDirectory.
#pragma once

#include <functional>
#include <memory>

#include <cairn/storage/cleaner.hpp>

#include "scrub_plan.hpp"

namespace cairn::storage {

class Scrubber {
 public:
  Scrubber(Environment& environment, const DirectoryHealth& health, Metrics& metrics);

  /// Uses the rate of the first shard's scrubber. Before either runs.
  void share_with(const Scrubber& first) { throttle_.share_with(first.throttle_); }
  void configure(const ScrubOptions& options);
  /// An unhealthy disk gets no further load: a pass waits until resume().
  void pause() { is_paused_ = true; }
  void resume();
  /// Ends the current pass, including its wait for the rate.
  void stop();

  /// Calls `pass` whenever one is due, until the task is cancelled or the directory is offline.
  runtime::Task<> schedule(std::function<runtime::Task<>()> pass);
  /// Verifies those of `logs` that are in this directory.
  runtime::Task<> scrub(LogRow logs);

 private:
  runtime::Task<bool> scrub_range(std::weak_ptr<PartitionLog> log, Offset from, Offset end);
  runtime::Task<bool> may_continue();

  Environment& environment_;
  const DirectoryHealth& health_;
  ScrubOptions options_;
  IoThrottle throttle_;
  Counter& bytes_;
  Counter& passes_;
  bool is_paused_ = false;
  runtime::Event changed_;
};

}  // namespace cairn::storage
