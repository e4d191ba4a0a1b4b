// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/produce_gate.hpp>

namespace cairn::partition {

runtime::Task<> ProduceGate::wait_open() {
  while (closed_) {
    if (!co_await opened_.wait()) break;
  }
}

runtime::Task<> ProduceGate::close(runtime::Clock& clock, Instant deadline) {
  closed_ = true;
  while (inside_ > 0 && closed_) {
    if (!co_await emptied_.wait_until(clock, deadline)) break;
  }
}

void ProduceGate::open() {
  if (!std::exchange(closed_, false)) return;
  opened_.set();
  emptied_.set();
}

}  // namespace cairn::partition
