// SPDX-License-Identifier: Apache-2.0
#include "plan_runner.hpp"

#include <algorithm>

#include "directory_moves.hpp"
#include "throttle.hpp"

namespace cairn::cli {

using runtime::Task;

void PlanRunner::hold_moved(balance::Cluster& cluster) const {
  for (balance::Topic& topic : cluster.topics) {
    for (balance::Partition& partition : topic.partitions) {
      if (moved_.contains({topic.name, partition.index}))
        partition.hold = std::max(partition.hold, balance::Hold::moved);
    }
  }
}

Task<Result<>> PlanRunner::advance(const diagnosis::Facts& facts,
                                   const diagnosis::BalanceReport& report) {
  // A broker's metadata may still list the replica that a finished step has removed.
  std::erase_if(running_, [&](const balance::Step& step) {
    const client::PartitionMetadata* partition = facts.partition(step.partition);
    const bool is_stale = partition != nullptr && partition->replicas.size() > step.to.size() &&
                          std::ranges::count(partition->replicas, step.transfer.from) > 0 &&
                          std::ranges::count(partition->replicas, step.transfer.to) > 0;
    return !facts.status.moves.contains(step.partition) && !is_stale;
  });
  CO_TRY(co_await elect_leaders(facts));
  PlannedDirectories directories;
  const auto directory_moves = next_directory_moves(report.facts.cluster, *report.plan);
  for (const balance::DirectoryMove& move : directory_moves)
    directories[{move.partition, move.broker}] = move.to;
  CO_TRY(co_await move_directories(std::move(directories)));
  if (is_idle()) {
    queue_ = balance::MoveQueue(report.plan->moves);
    co_return Result<>{};
  }
  const auto find = [&](const TopicPartition& id) -> std::optional<balance::PartitionState> {
    const client::PartitionMetadata* partition = facts.partition(id);
    if (partition == nullptr) return std::nullopt;
    return balance::PartitionState{partition->replicas, facts.status.moves.contains(id),
                                   partition->leader != no_broker,
                                   partition->isr.size() == partition->replicas.size()};
  };
  co_return co_await start_steps(facts, queue_.next(find, running_));
}

Task<Result<>> PlanRunner::elect_leaders(const diagnosis::Facts& facts) {
  client::Partitions ended;
  for (const TopicPartition& id : to_elect_) {
    if (!facts.status.moves.contains(id)) ended.push_back(id);
  }
  if (ended.empty()) co_return Result<>{};
  CO_TRY(co_await admin_.elect_leaders(client::Election::preferred, ended));
  for (const TopicPartition& id : ended) to_elect_.erase(id);
  co_return Result<>{};
}

Task<Result<>> PlanRunner::start_steps(const diagnosis::Facts& facts,
                                       std::vector<balance::Step> steps) {
  if (steps.empty()) co_return Result<>{};
  Plan from, to;
  for (const balance::Step& step : steps) {
    from[step.partition] = step.from;
    to[step.partition] = step.to;
    if (bytes_per_second_ > 0) throttled_topics_.insert(step.partition.topic);
  }
  if (bytes_per_second_ > 0) {
    CO_TRY(co_await throttle_moves(admin_, from, to, facts.status.moves, bytes_per_second_));
  }
  CO_TRY(const auto results, co_await start_reassignments(admin_, to));
  PlannedDirectories directories;
  Result<> outcome;
  for (balance::Step& step : steps) {
    const auto result = results.find(step.partition);
    if (result == results.end() || result->second.error == ErrorCode::unknown_topic_or_partition)
      continue;
    if (result->second.error != ErrorCode::none) {
      outcome = fail(result->second.error, "a reassignment was rejected",
                     fmt::format("{}: {}", step.partition, result->second.message));
      continue;
    }
    to_elect_.insert(step.partition);
    if (step.transfer.to == no_broker) continue;
    if (!step.transfer.path.empty())
      directories[{step.partition, step.transfer.to}] = step.transfer.path;
    moved_.insert(step.partition);
    running_.push_back(std::move(step));
  }
  CO_TRY(outcome);
  co_return co_await move_directories(std::move(directories));
}

Task<Result<>> PlanRunner::move_directories(PlannedDirectories moves) {
  if (moves.empty()) co_return Result<>{};
  if (bytes_per_second_ > 0) {
    throttles_directories_ = true;
    CO_TRY(co_await throttle_directory_moves(admin_, moves, bytes_per_second_));
  }
  co_return co_await start_directory_moves(admin_, std::move(moves));
}

Task<Result<>> PlanRunner::finish() {
  Plan unfinished;
  for (const balance::Step& step : running_) unfinished[step.partition] = step.to;
  if (!unfinished.empty()) {
    CO_TRY(co_await cancel_reassignments(admin_, unfinished));
  }
  if (throttles_directories_) {
    CO_TRY(co_await release_directory_throttle(admin_));
  }
  std::vector<std::string> topics(throttled_topics_.begin(), throttled_topics_.end());
  if (!topics.empty()) {
    CO_TRY(co_await release_throttles(admin_, std::move(topics)));
  }
  co_return Result<>{};
}

}  // namespace cairn::cli
