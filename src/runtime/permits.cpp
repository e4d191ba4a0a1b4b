// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/runtime/permits.hpp>

namespace cairn::runtime {

Task<bool> Permits::take(Shard& from) {
  return call_on(from, home_, [this] { return wait(); });
}

Task<> Permits::give_back(Shard& from) {
  return call_on(from, home_, [this] {
    --taken_;
    grant();
  });
}

void Permits::set_limit(int limit) {
  limit_ = std::max(limit, 1);
  grant();
}

Task<bool> Permits::wait() {
  if (taken_ >= limit_) co_return co_await granted_.wait();
  ++taken_;
  co_return true;
}

/// The permit is counted before its waiter runs, so that no later request can take it.
void Permits::grant() {
  for (; taken_ < limit_ && granted_.has_waiters(); ++taken_) granted_.set_one();
}

}  // namespace cairn::runtime
