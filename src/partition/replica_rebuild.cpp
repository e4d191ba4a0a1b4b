// SPDX-License-Identifier: Apache-2.0
// Replaces a corrupt part of a replica by replicating it again, where no patch fits (repairs.hpp).
// Invariant: records are discarded only while the replica can neither be elected nor be added to
// the ISR. It stops fetching, and the controller then removes it in a new leader epoch, in which
// the leader has not seen it. A replica that is kept out of the ISR is in that state already.
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/partition/log_evidence.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/replication.hpp>

#include "removal_rules.hpp"

namespace cairn::partition {

using runtime::Task;

namespace {

/// Writes with acks=all wait for a paused replica until the controller has removed it.
constexpr Duration removal_timeout = std::chrono::seconds(2);

bool is_listed(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::ranges::find(ids, id) != ids.end();
}

bool has_enough_others(const metadata::Partition& state, BrokerId self, std::int32_t min_isr) {
  std::vector<BrokerId> others = state.isr;
  std::erase(others, self);
  return state.leader != no_broker && metadata::are_enough_in_sync(state, others, min_isr);
}

}  // namespace

Task<Result<>> Replication::rebuild(std::shared_ptr<Partition> partition, Offset from) {
  const replication::ReplicaKey key = partition->key();
  const bool is_out = is_kept_out_of_isr(*partition, *image_, self_);
  if (!is_out) {
    // This report changes nothing. It shows whether the controller would remove a paused replica.
    std::vector<metadata::LogReport> trial{{.topic = key.topic, .partition = key.partition}};
    CO_TRY(co_await controller_.report_logs(std::move(trial)));
  }
  const metadata::Partition* state = state_of(key);
  if (state == nullptr) co_return fail(ErrorCode::unknown_topic_or_partition, "it was removed");
  if (is_out && (state->leader == no_broker || state->leader == self_)) {
    co_return fail(ErrorCode::leader_not_available, "no other replica leads the partition");
  }
  if (!is_out && !has_enough_others(*state, self_, partition->min_isr())) {
    // Clients can at least read from an intact replica.
    if (partition->leads()) (void)co_await request_removal(*partition);
    co_return fail(ErrorCode::not_enough_replicas,
                   "fewer than min.insync.replicas other replicas are in sync");
  }
  fetchers_.pause(key);
  Result<> done;
  if (!is_out && !MUTANT("D6")) done = co_await leave_isr(*partition);
  if (done) done = co_await partition->discard_as_follower(partition->leader_epoch(), from);
  fetchers_.resume(key);
  if (state_of(key) != nullptr && !partition->leads() && partition->leader() != self_) {
    partition->follow(partition->leader(), partition->leader_epoch());
  }
  CO_TRY(done);
  while ((state = state_of(key)) != nullptr && !state->in_isr(self_)) {
    if (!co_await adopted_.wait()) co_return fail(ErrorCode::request_timed_out, "cancelled");
  }
  co_return Result<>();
}

Task<Result<>> Replication::request_removal(const Partition& partition) {
  std::vector<metadata::LogReport> reports{log_report(partition)};
  reports.front().evidence = metadata::LogEvidence::loss;
  co_return co_await controller_.report_logs(std::move(reports));
}

Task<Result<>> Replication::leave_isr(const Partition& partition) {
  constexpr Duration poll_interval = std::chrono::milliseconds(10);
  const Epoch paused_in = partition.leader_epoch();
  const Instant deadline = shard_.clock().now() + removal_timeout;
  CO_TRY(co_await request_removal(partition));
  while (const metadata::Partition* state = state_of(partition.key())) {
    const bool is_removed = state->leader_epoch > paused_in && !state->in_isr(self_) &&
                            !is_listed(state->elr, self_) &&
                            has_enough_others(*state, self_, partition.min_isr());
    if (is_removed && partition.leader_epoch() == state->leader_epoch && partition.at_rest()) {
      co_return Result<>();
    }
    if (shard_.clock().now() >= deadline) break;
    if (!co_await shard_.clock().sleep_for(poll_interval)) break;
  }
  co_return fail(ErrorCode::request_timed_out,
                 "the active controller did not remove this replica from the ISR");
}

}  // namespace cairn::partition
