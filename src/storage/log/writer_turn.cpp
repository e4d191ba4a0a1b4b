// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/mutant.hpp>
#include <cairn/storage/writer_turn.hpp>

namespace cairn::storage {

runtime::Task<WriterTurn::Held> WriterTurn::begin() {
  if (taken_ && !MUTANT("L32")) {
    runtime::Waiter waiter;
    changes_.push_back(waiter);
    co_await waiter.suspend(runtime::Cancellation::ignored);
  }
  co_return take();
}

runtime::Task<> WriterTurn::wait_as_append(runtime::Waiter& waiter) {
  appends_.push_back(waiter);
  co_await waiter.suspend(runtime::Cancellation::ignored);
}

/// The turn stays taken, and passes to the waiter that is woken.
void WriterTurn::hand_on() {
  Waiters& next = changes_.empty() ? appends_ : changes_;
  if (next.empty()) {
    taken_ = false;
  } else {
    next.front().wake(runtime::Wake::woken);
  }
}

}  // namespace cairn::storage
