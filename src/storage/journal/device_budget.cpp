// SPDX-License-Identifier: Apache-2.0
#include "device_budget.hpp"

#include <cairn/log/journal_policy.hpp>

namespace cairn::storage {

runtime::Task<> DeviceBudget::spend(runtime::Shard& from, Step step) {
  auto take_turn = [this, &from, &step] { return spend_here(from, step); };
  co_await runtime::call_on(from, home_, take_turn);
}

void DeviceBudget::note_client_writes() {
  clients_write_until_ = home_.clock().now() + 3 * log::JournalMeter::interval;
}

runtime::Task<> DeviceBudget::spend_here(runtime::Shard& from, const Step& step) {
  const auto turn = co_await turn_.begin();
  runtime::Clock& clock = home_.clock();
  if (clock.now() < next_step_) co_await clock.sleep_for(next_step_ - clock.now());
  const Instant began = clock.now();
  auto run = [&step] { return step(); };
  co_await runtime::call_on(home_, from, run);
  const Instant ended = clock.now();
  if (ended < clients_write_until_) next_step_ = ended + log::pause_after(ended - began);
}

}  // namespace cairn::storage
