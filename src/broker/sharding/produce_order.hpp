// SPDX-License-Identifier: Apache-2.0
// The order of one connection's produces where they go to several data shards. A produce lets the
// next request start as soon as its parts are sent, so that the produces of one read cross
// together. Invariants: on each shard the parts append in the order of their requests
// (KeptOnShard::produce_turn); any other request starts only when all produces before it have
// appended. Owner: the session. Used on the shard of the connection.
#pragma once

#include <cstddef>

#include <cairn/runtime/event.hpp>

namespace cairn::broker {

class ProduceOrder {
 public:
  /// Whether one of the last produces went to another shard: only then is a task for each worth it.
  bool crossed_lately() const { return stays_in_a_row_ < lately; }
  void note_crossing() { stays_in_a_row_ = 0; }
  void note_stay() { stays_in_a_row_ += crossed_lately() ? 1 : 0; }

  /// `parts_here`: those of the produce that stay on the shard of the connection.
  void note_sent(std::ptrdiff_t parts_here) {
    ++not_appended_;
    not_appended_here_ += parts_here;
  }
  void note_appended(std::ptrdiff_t parts_here) {
    not_appended_here_ -= parts_here;
    if (--not_appended_ == 0) all_appended_.set();
  }
  /// Then a produce for this shard alone needs no turn, whatever other shards still have to do.
  bool have_all_appended_here() const { return not_appended_here_ == 0; }
  bool are_all_appended() const { return not_appended_ == 0; }
  /// False: the task was cancelled.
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
