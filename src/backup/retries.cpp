// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include <cairn/backup/retries.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {

Duration Retries::Damping::note(Instant now) {
  constexpr Duration shortest = std::chrono::seconds(10), longest = std::chrono::hours(1);
  if (last && now - *last >= std::chrono::days(1)) next = {};
  last = now;
  return std::exchange(next, clamp_value(6 * next, shortest, longest));
}

Duration Retries::note_loss(Instant now) {
  // A session that fails during the repair finds the same loss again.
  if (std::exchange(is_repairing_, true) || runs_once_ || MUTANT("CLM1")) return {};
  repair_at_ = now + losses_.note(now);
  return repair_at_ - now;
}

Duration Retries::begin_session(Instant now) {
  ASSERT(rounds_ == 0, "the previous session has ended");
  if (is_suspicious_ && !is_repairing_ && !runs_once_) {
    check_packs_at_ = now + false_alarms_.note(now);
    is_suspicious_ = false;
  }
  return repair_at_ > now ? repair_at_ - now : Duration();
}

void Retries::note_round() {
  ++rounds_;
  has_started_ = true;
  is_suspicious_ = is_repairing_ = false;
}

Retries::Action Retries::after(Ending ending) {
  // Events that are further apart are not related, as conflicts with occasional single runs.
  constexpr std::uint64_t rounds_between_events = 3;
  const bool is_isolated = std::exchange(rounds_, 0) > rounds_between_events;
  if (ending != Ending::conflict || is_isolated) conflicts_ = 0;
  if (ending != Ending::damage || is_isolated) damages_ = 0;
  if (ending == Ending::conflict) {
    has_started_ = true;
    if (++conflicts_ <= (runs_once_ ? 3 : 1)) return Action::restart;
    return runs_once_ ? Action::give_up : Action::stand_by;
  }
  if (ending == Ending::damage) {
    is_suspicious_ = true;
    if (++damages_ == 1) return Action::restart;
  }
  return runs_once_ || !has_started_ ? Action::give_up : Action::pause;
}

}  // namespace cairn::backup
