// SPDX-License-Identifier: Apache-2.0
// The share of a log directory's device that background writes of all shards may use. A write that
// a client waits for queues behind whatever the device has accepted, so background work proceeds in
// small steps, one at a time. While clients write, each step is followed by a pause.
// Invariant: steps run in the order of their arrival, so none starves. Owner: the Journal.
#pragma once

#include <functional>

#include <cairn/runtime/shard.hpp>

namespace cairn::storage {

class DeviceBudget {
 public:
  /// It must not wait for another step.
  using Step = std::function<runtime::Task<>()>;

  explicit DeviceBudget(runtime::Shard& home) : home_(home) {}

  /// Called on `from`, where the step runs too.
  runtime::Task<> spend(runtime::Shard& from, Step step);
  /// Called on the budget's own shard, at least once per log::JournalMeter::interval of writes.
  void note_client_writes();

 private:
  runtime::Task<> spend_here(runtime::Shard& from, const Step& step);

  runtime::Shard& home_;
  runtime::Turn turn_;
  Instant clients_write_until_{}, next_step_{};
};

}  // namespace cairn::storage
