// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/fetch_wait.hpp>

namespace cairn::partition {

FetchWait::FetchWait(replication::FetchSession& session) : session_(session) {
  session_.set_listener(this);
}

/// A later request of the session may listen by now.
FetchWait::~FetchWait() {
  if (session_.listener() == this) session_.set_listener(nullptr);
}

runtime::Task<bool> FetchWait::wait_until(runtime::Clock& clock, Instant deadline) {
  const bool moved = session_.any_moved() || co_await moved_.wait_until(clock, deadline);
  co_return moved && !prompted_;
}

void FetchWait::on_prompt() {
  prompted_ = true;
  moved_.set();
}

}  // namespace cairn::partition
