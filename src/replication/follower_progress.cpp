// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/replication/follower_progress.hpp>

namespace cairn::replication {

void FollowerProgress::on_fetch(const FollowerFetch& fetch) {
  const bool is_early = fetch.durable != no_offset && !MUTANT("L9-early");
  // Early fetches and flush reports use two connections, so an older one can arrive later.
  const bool only_advances = is_early && fetch.broker_epoch == broker_epoch_;
  const Offset end = is_early ? fetch.durable : fetch.fetch_offset;
  log_end_ = only_advances ? std::max(log_end_, end) : end;
  log_start_ =
      only_advances ? std::max(log_start_, fetch.follower_log_start) : fetch.follower_log_start;
  if (log_end_ >= fetch.leader_end_before) {
    last_caught_up_ = std::max(last_caught_up_, fetch.at);
  } else if (log_end_ >= awaited_end_) {
    // It has by now what was there when it asked before: it had kept up then.
    last_caught_up_ = std::max(last_caught_up_, awaited_since_);
  }
  // A flush can last for many early fetches, and must not have to reach the latest of their ends.
  const bool flushes_awaited = log_end_ < awaited_end_ && fetch.fetch_offset >= awaited_end_;
  if (!flushes_awaited) {
    awaited_end_ = fetch.leader_end_before;
    awaited_since_ = fetch.at;
  }
  last_fetch_ = fetch.at;
  followed_ = std::max(followed_, fetch.answer_before);
  broker_epoch_ = fetch.broker_epoch;
}

void FollowerProgress::on_fetch_at_rest(Instant at, Instant answer_before) {
  followed_ = std::max(followed_, answer_before);
  last_fetch_ = std::max(last_fetch_, at);
  last_caught_up_ = std::max(last_caught_up_, at);
}

void FollowerProgress::reset(Instant now, bool in_isr) {
  *this = FollowerProgress{};
  if (in_isr) last_caught_up_ = now;
}

bool FollowerProgress::keeps_up(Offset leader_end, Instant now, Duration max_lag) const {
  return log_end_ == leader_end || now - last_caught_up_ <= max_lag;
}

}  // namespace cairn::replication
