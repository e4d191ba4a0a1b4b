// SPDX-License-Identifier: Apache-2.0
#include <cairn/transport/request_memory.hpp>

namespace cairn::transport {

runtime::Task<bool> RequestMemory::wait_for_room(runtime::Clock& clock) {
  while (!has_room()) {
    if (watching_ || budget_.use_count() == 1) {
      co_await room_.wait();
    } else {
      co_await watch_budget(clock);
    }
    if (co_await runtime::cancelled()) co_return false;
  }
  co_return true;
}

/// Memory that another shard releases wakes no task here, so one waiter polls for all. That shard
/// could take it again first every time, so after a timeout the waiter reserves the next release.
runtime::Task<> RequestMemory::watch_budget(runtime::Clock& clock) {
  constexpr std::chrono::milliseconds interval(2), timeout(20);
  watching_ = true;
  const Instant deadline = clock.now() + timeout;
  while (!has_room()) {
    const RequestMemory* unreserved = nullptr;
    if (clock.now() >= deadline) budget_->reserved_for.compare_exchange_strong(unreserved, this);
    co_await room_.wait_until(clock, clock.now() + interval);
    if (co_await runtime::cancelled()) break;
  }
  const RequestMemory* self = this;
  budget_->reserved_for.compare_exchange_strong(self, nullptr);
  watching_ = false;
  room_.set();
}

void RequestMemory::give_back(std::size_t bytes) {
  budget_->left += static_cast<std::int64_t>(bytes);
  if (room_.has_waiters() && has_room()) room_.set();
}

}  // namespace cairn::transport
