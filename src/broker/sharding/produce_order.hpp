// SPDX-License-Identifier: Apache-2.0
// Orders one connection's Produce requests across data shards. A produce lets the next request
// start as soon as its parts are sent, so that the produces of one socket read are sent as a batch.
// Invariants: on each shard the parts append in request order (KeptOnShard::produce_turn); any
// other request starts only after all earlier produces have appended. Owner: the session. Used on
// the connection's shard.
#pragma once

#include <cstddef>

#include <cairn/runtime/event.hpp>

namespace cairn::broker {

class ProduceOrder {
 public:
  /// Whether a recent produce went to another shard. Only then is a task per produce worth its
  /// cost.
  bool crossed_lately() const { return stays_in_a_row_ < lately; }
  void note_crossing() { stays_in_a_row_ = 0; }
  void note_stay() { stays_in_a_row_ += crossed_lately() ? 1 : 0; }

  /// `parts_here` is the number of the produce's parts that stay on the connection's shard.
  void note_sent(std::ptrdiff_t parts_here) {
    ++not_appended_;
    not_appended_here_ += parts_here;
  }
  void note_appended(std::ptrdiff_t parts_here) {
    not_appended_here_ -= parts_here;
    if (--not_appended_ == 0) all_appended_.set();
  }
  /// If true, a produce for this shard alone can append at once, without waiting for other shards.
  bool have_all_appended_here() const { return not_appended_here_ == 0; }
  bool are_all_appended() const { return not_appended_ == 0; }
  /// Returns false if the task was cancelled.
  runtime::Task<bool> wait_all_appended() {
    while (!are_all_appended()) {
      if (!co_await all_appended_.wait()) co_return false;
    }
    co_return true;
  }

 private:
  static constexpr int lately = 8;  // produces

  int stays_in_a_row_ = 0;
  int not_appended_ = 0;
  std::ptrdiff_t not_appended_here_ = 0;
  runtime::Event all_appended_;
};

}  // namespace cairn::broker
