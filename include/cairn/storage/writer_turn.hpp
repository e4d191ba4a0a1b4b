// SPDX-License-Identifier: Apache-2.0
// A FIFO lock for changes to a log. Appends wait behind other changes and share a turn: the append
// that acquires it writes for all waiting appends. Owner: the log.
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
  /// For an append while the turn is taken. Returns when another append has written its batch and
  /// woken `waiter`, or when the caller can take the turn.
  runtime::Task<> wait_as_append(runtime::Waiter& waiter);
  /// REQUIRES: it is not taken, or wait_as_append() has returned with it.
  Held take() {
    taken_ = true;
    return Held(*this);
  }

  /// Whether a small append should yield first, so that other appends can join its write. True
  /// while that succeeds; otherwise only occasionally, to test it again.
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
