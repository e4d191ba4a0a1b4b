// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/transaction/commit_hold.hpp>

namespace cairn::transaction {

void CommitHold::begin(Instant now) {
  constexpr Duration least_charge = std::chrono::milliseconds(5);  // bounds the list
  if (is_held(now)) return;
  std::erase_if(recent_, [now](const Span& span) { return span.end + period <= now; });
  Duration left = allowance;
  for (const Span& span : recent_) left -= std::max(span.end - span.begin, least_charge);
  if (left >= least_charge) recent_.push_back({now, now + left});
}

void CommitHold::release(Instant now) {
  if (is_held(now)) recent_.back().end = now;
}

}  // namespace cairn::transaction
