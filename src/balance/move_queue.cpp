// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <cairn/balance/move_queue.hpp>
#include <cairn/base/assert.hpp>

namespace cairn::balance {
namespace {

/// The steps that run, of one urgency.
class Running {
 public:
  void add(const Transfer& transfer, std::int64_t bytes) {
    if (transfer.to == no_broker) {
      ++reordered_;
      return;
    }
    ++count_;
    ++incoming_[transfer.to].first;
    incoming_[transfer.to].second += bytes;
  }
  bool admits(const Transfer& transfer, std::int64_t bytes) {
    if (transfer.to == no_broker) return reordered_ < MoveQueue::most_reordered;
    const auto [count, total] = incoming_[transfer.to];
    const bool are_small =
        count < MoveQueue::small_per_broker && total + bytes <= MoveQueue::small_bytes;
    return count_ < MoveQueue::most_running && (count < MoveQueue::large_per_broker || are_small);
  }

 private:
  std::map<BrokerId, std::pair<std::size_t, std::int64_t>> incoming_;
  std::size_t count_ = 0, reordered_ = 0;
};

Transfer first_transfer(const Move& move) {
  return move.transfers.empty() ? Transfer{.reason = Reason::leaders} : move.transfers.front();
}

/// Removes the first transfer from the move. The last step also sets the final order.
Step take_step(Move& move) {
  Step step{move.partition, move.from, move.from, first_transfer(move), move.bytes};
  if (move.transfers.size() <= 1) {
    step.to = move.to;
  } else if (step.transfer.from == no_broker) {
    step.to.push_back(step.transfer.to);
  } else {
    std::ranges::replace(step.to, step.transfer.from, step.transfer.to);
    std::erase(step.to, no_broker);
  }
  ASSERT(step.to.size() <= step.from.size() + 1, "a step adds at most one replica");
  if (!move.transfers.empty()) move.transfers.erase(move.transfers.begin());
  move.from = step.to;
  return step;
}

}  // namespace

MoveQueue::MoveQueue(std::vector<Move> moves)
    : waiting_(std::make_move_iterator(moves.begin()), std::make_move_iterator(moves.end())) {}

std::vector<Step> MoveQueue::next(const FindPartition& find, std::span<const Step> running) {
  Running urgent, other;
  std::set<TopicPartition> busy;
  bool has_urgent = false;
  for (const Step& step : running) {
    has_urgent |= is_urgent(step.transfer.reason);
    (is_urgent(step.transfer.reason) ? urgent : other).add(step.transfer, step.bytes);
    busy.insert(step.partition);
  }
  std::vector<Step> steps;
  for (auto move = waiting_.begin(); move != waiting_.end();) {
    const Transfer transfer = first_transfer(*move);
    const bool is_needed = is_urgent(transfer.reason);
    has_urgent |= is_needed;
    Running& limits = is_needed ? urgent : other;
    if ((has_urgent && !is_needed) || !limits.admits(transfer, move->bytes) ||
        busy.contains(move->partition)) {
      ++move;
      continue;
    }
    const std::optional<PartitionState> state = find(move->partition);
    const bool may_start = state && state->replicas == move->from && !state->is_reassigning &&
                           state->has_leader &&
                           (is_needed || transfer.to == no_broker || state->is_in_sync);
    if (may_start) {
      steps.push_back(take_step(*move));
      limits.add(transfer, move->bytes);
    }
    move = may_start && !move->transfers.empty() ? std::next(move) : waiting_.erase(move);
  }
  return steps;
}

std::vector<DirectoryMove> next_directory_moves(const Cluster& cluster, const Plan& plan) {
  Running running;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      for (const Replica& replica : partition.replicas) {
        if (replica.is_changing_directory) running.add({.to = replica.broker}, partition.bytes);
      }
    }
  }
  std::vector<DirectoryMove> moves;
  for (const DirectoryMove& move : plan.directory_moves) {
    if (!running.admits({.to = move.broker}, move.bytes)) continue;
    running.add({.to = move.broker}, move.bytes);
    moves.push_back(move);
  }
  return moves;
}

}  // namespace cairn::balance
