// SPDX-License-Identifier: Apache-2.0
// The right to change a log: one holder at a time, first come, first served. Appends share a turn,
// behind other changes: the append that gets it writes for all that wait. Owner: the log.
#pragma once

#include <cstddef>
#include <cstdint>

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

  /// Whether a small append lets other tasks run before it writes, so that theirs go down in the
  /// same write. Yes while they do; else now and then, to find out.
  bool gathers() {
    if (until_gathering_ == 0) return true;
    --until_gathering_;
    return false;
  }
  void note_gathered(std::size_t appends) { until_gathering_ = appends > 1 ? 0 : try_again_after; }

 private:
  friend Held;
  using Waiters = runtime::List<runtime::Waiter, runtime::Hook<runtime::InEvent>>;

  static constexpr std::uint8_t try_again_after = 31;  // appends

  void hand_on();

  bool taken_ = false;
  std::uint8_t until_gathering_ = try_again_after;
  Waiters changes_, appends_;
};

}  // namespace cairn::storage
