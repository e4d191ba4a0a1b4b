// SPDX-License-Identifier: Apache-2.0
// Keeps a broker that has stalled (its process or its machine was paused) from accepting records
// for partitions that have a new leader: it first catches up with the metadata. Otherwise records
// waiting in its sockets would be acknowledged with acks=1 and then truncated, as happens in Kafka.
// If no controller responds, the broker continues to lead, as during any controller outage. Owner:
// Broker, on its shard.
#pragma once

#include <optional>

#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::controller {
class Controller;
}

namespace cairn::broker {

class StallGuard {
 public:
  StallGuard(runtime::Shard& shard, runtime::Shard& controller_shard,
             controller::Controller& controller)
      : shard_(shard), controller_shard_(controller_shard), controller_(controller) {}

  /// Records the time periodically, so that a stall shows as a gap. Runs until it is cancelled.
  runtime::Task<> keep_awake();
  /// Call before appending. False if the broker has just resumed from a stall; then await wait().
  bool is_over();
  runtime::Task<> wait();

 private:
  void look();

  runtime::Shard& shard_;
  runtime::Shard& controller_shard_;
  controller::Controller& controller_;
  std::optional<Instant> seen_;  // the last tick; empty before keep_awake()
  bool learning_ = false;
  runtime::Event begins_, ended_;
};

}  // namespace cairn::broker
