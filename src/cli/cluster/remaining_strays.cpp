// SPDX-License-Identifier: Apache-2.0
#include "remaining_strays.hpp"

#include <cairn/diagnosis/drained_disks.hpp>

#include "core/output.hpp"

namespace cairn::cli {

runtime::Task<std::string> await_no_strays(Session& session, survey::Surveyor& surveyor,
                                           client::Admin& admin, balance::Drain drain) {
  using State = diagnosis::DrainedDisks::State;
  constexpr Duration pause = std::chrono::milliseconds(500);
  runtime::Clock& clock = session.shard.clock();
  const Instant deadline = admin.cluster().api_deadline();
  while (true) {
    const Result<diagnosis::Facts> facts = co_await surveyor.survey_balance();
    diagnosis::DrainedDisks disks;
    if (facts) {
      disks = diagnosis::check_drained_disks(*facts, drain.broker, drain.directory);
    } else {
      disks.why = fmt::format("its strays cannot be listed: {}", facts.error().message());
    }
    if (disks.state == State::unchecked)
      fmt::print(stderr, "cairn: warning: {}\n", printable(disks.why));
    if (disks.state != State::needed) co_return "";
    if (session.stop.is_set() || clock.now() >= deadline) co_return disks.why;
    co_await session.stop.wait_until(clock, clock.now() + pause);
  }
}

}  // namespace cairn::cli
