// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/partition/leadership_check.hpp>

namespace cairn::partition {

using runtime::Task;

namespace {
constexpr Duration first_fetch_check = std::chrono::milliseconds(1);
constexpr Duration longest_between_looks = std::chrono::milliseconds(50);
constexpr Duration longest_doubt = std::chrono::seconds(5);
}  // namespace

Task<Result<>> LeadershipCheck::confirm(Partition& partition) {
  CO_TRY(partition.check_leader());
  if (!requested_at_) requested_at_ = clock_.now();
  const Epoch epoch = partition.leader_epoch();
  const auto leads = [&] { return partition.leads() && partition.leader_epoch() == epoch; };
  const Instant deadline = clock_.now() + longest_doubt;
  Duration pause = first_fetch_check;
  while (!gave_up_ && leads()) {
    const bool confirmed = co_await is_confirmed(partition);
    if (confirmed && leads()) co_return Result<>{};
    const bool paused = clock_.now() < deadline && co_await clock_.sleep_for(pause);
    gave_up_ = !paused;
    pause = std::min(2 * pause, longest_between_looks);
  }
  co_return fail(ErrorCode::not_leader_or_follower,
                 "this broker cannot confirm that it is still the leader");
}

Task<bool> LeadershipCheck::is_confirmed(Partition& partition) {
  const replication::LeaderState& leader = *partition.leader_state();
  // Below min.insync.replicas replicas that left the ISR can be elected, too (KIP-966), and they do
  // not fetch: only the controller knows.
  if (!leader.accepts_acks_all(partition.min_isr()) && !MUTANT("L42-eligible")) {
    co_return co_await partition.is_leader_for_controller();
  }
  partition.note_followers_at_rest();
  const std::vector<BrokerId> silent = leader.not_following_since(required(requested_at_));
  for (const BrokerId follower : silent) partition.watchers().prompt(follower);
  co_return silent.empty() || (MUTANT("L42") && silent.size() + 1 < leader.isr_size());
}

}  // namespace cairn::partition
