// SPDX-License-Identifier: Apache-2.0
// What keeps a broker that stood still (stopped, or its whole machine) from taking records for
// partitions that others lead by now: it first learns what was decided meanwhile. Records that a
// client sent before it noticed wait in the sockets, and with acks=1 they would be acknowledged and
// then cut off. Kafka's brokers do that. Where no controller answers the broker leads on, as it
// does when it cannot be told. Owner: Broker, on its shard.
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

  /// Shows at each turn that time goes on here. Runs until it is cancelled.
  runtime::Task<> keep_awake();
  /// Before records are taken: false if this broker has just woken up. Then wait for it.
  bool is_over();
  runtime::Task<> wait();

 private:
  void look();

  runtime::Shard& shard_;
  runtime::Shard& controller_shard_;
  controller::Controller& controller_;
  std::optional<Instant> seen_;  // the last turn; none before keep_awake()
  bool learning_ = false;
  runtime::Event begins_, ended_;
};

}  // namespace cairn::broker
