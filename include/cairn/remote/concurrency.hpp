// SPDX-License-Identifier: Apache-2.0
// Two tools for transfers that run side by side: a budget of bytes or connections, and a wait for
// several tasks that a cancellation ends. Owner: an actor that uses a store.
#pragma once

#include <algorithm>
#include <vector>

#include <cairn/runtime/event.hpp>
#include <cairn/runtime/task_group.hpp>

namespace cairn::remote {

/// Grants in the order of the requests.
class Budget {
 public:
  explicit Budget(std::size_t limit) : limit_(limit) {}

  /// An amount above the limit is granted once nothing else is taken. False: cancelled.
  runtime::Task<bool> take(std::size_t amount) {
    const auto turn = co_await turn_.begin();
    while (taken_ > 0 && taken_ + amount > limit_) {
      if (!co_await returned_.wait()) co_return false;
    }
    taken_ += amount;
    co_return true;
  }
  void give_back(std::size_t amount) {
    taken_ -= amount;
    returned_.set();
  }

 private:
  std::size_t limit_, taken_ = 0;
  runtime::Turn turn_;
  runtime::Event returned_;
};

/// As runtime::do_all, but cancelling the caller cancels the tasks.
runtime::Task<> run_together(runtime::Context& context, std::vector<runtime::Task<>> tasks);

}  // namespace cairn::remote
