// SPDX-License-Identifier: Apache-2.0
// The right to change a log: one holder at a time, first come, first served. Appends share a turn,
// behind other changes: the append that gets it writes for all that wait. Owner: the log.
#pragma once

#include <cairn/runtime/event.hpp>

namespace cairn::storage {

class WriterTurn {
 public:
  using Held = runtime::HeldTurn<WriterTurn>;

  bool is_taken() const { return taken_; }
  /// Returns when it is the caller's turn, also in a task that was cancelled.
  runtime::Task<Held> begin();
  /// Of an append, while the turn is taken. Returns when another append has written it and woken
  /// `waiter`, or when the turn is there to be taken.
  runtime::Task<> wait_as_append(runtime::Waiter& waiter);
  /// REQUIRES: it is not taken, or wait_as_append() has returned with it.
  Held take() {
    taken_ = true;
    return Held(*this);
  }

 private:
  friend Held;
  using Waiters = runtime::List<runtime::Waiter, runtime::Hook<runtime::InEvent>>;

  void hand_on();

  bool taken_ = false;
  Waiters changes_, appends_;
};

}  // namespace cairn::storage
