// SPDX-License-Identifier: Apache-2.0
#include <cairn/runtime/event.hpp>

namespace cairn::runtime {

void Event::set() {
  while (!waiters_.empty()) waiters_.front().wake(Wake::woken);
}

void Event::set_one() {
  if (!waiters_.empty()) waiters_.front().wake(Wake::woken);
}

Task<bool> Event::wait() {
  Waiter waiter;
  waiters_.push_back(waiter);
  co_await waiter.suspend();
  co_return waiter.why() == Wake::woken;
}

Task<bool> Event::wait_until(Clock& clock, Instant deadline) {
  Waiter waiter;
  waiters_.push_back(waiter);
  const Timer timer(clock, waiter, deadline);
  co_await waiter.suspend();
  co_return waiter.why() == Wake::woken;
}

Task<bool> Latch::wait() {
  if (is_set_) co_return true;
  co_return co_await event_.wait();
}

Task<bool> Latch::wait_until(Clock& clock, Instant deadline) {
  if (is_set_) co_return true;
  co_return co_await event_.wait_until(clock, deadline);
}

Task<Turn::Held> Turn::begin() {
  if (std::exchange(taken_, true)) {
    Waiter waiter;
    waiters_.push_back(waiter);
    co_await waiter.suspend(Cancellation::ignored);
  }
  co_return Held(*this);
}

/// It stays taken for the one that is woken.
void Turn::hand_on() {
  taken_ = !waiters_.empty();
  if (taken_) waiters_.front().wake(Wake::woken);
}

}  // namespace cairn::runtime
