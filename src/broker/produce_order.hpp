// SPDX-License-Identifier: Apache-2.0
// The order of one connection's produces where they go to several data shards. A produce lets the
// next request start as soon as its parts are sent, so that the produces of one read cross together
// and their answers leave in one write. Invariants: on each shard the parts append in the order of
// their requests; any other request starts only when all produces before it have appended. Owner:
// the session, by shared_ptr, and the parts that are under way.
#pragma once

#include <vector>

#include <cairn/runtime/event.hpp>

namespace cairn::broker {

class ProduceOrder {
 public:
  explicit ProduceOrder(std::size_t shards) : turns_(shards) {}

  /// Used on that shard alone; all the rest on the connection's.
  runtime::Turn& turn_on(int shard) { return turns_[static_cast<std::size_t>(shard)]; }

  /// Whether one of the last produces went to another shard: only then is a task for each worth it.
  bool crossed_lately() const { return stays_in_a_row_ < lately; }
  void note_crossing() { stays_in_a_row_ = 0; }
  void note_stay() { stays_in_a_row_ += crossed_lately() ? 1 : 0; }

  void note_sent() { ++not_appended_; }
  void note_appended() {
    if (--not_appended_ == 0) all_appended_.set();
  }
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

  std::vector<runtime::Turn> turns_;
  int stays_in_a_row_ = 0;
  int not_appended_ = 0;
  runtime::Event all_appended_;
};

}  // namespace cairn::broker
