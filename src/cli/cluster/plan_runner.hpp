// SPDX-License-Identifier: Apache-2.0
// Runs the balancer's plans from the command, for a cluster whose controller does not: Apache
// Kafka, or a Cairn whose balancer is not on. Invariant: a move starts only if a later survey than
// the plan's still shows the same replicas. Owner: the command.
#pragma once

#include <cairn/balance/move_queue.hpp>
#include <cairn/diagnosis/balance_report.hpp>

#include "assignments.hpp"

namespace cairn::cli {

class PlanRunner {
 public:
  /// `bytes_per_second` is Kafka's replication throttle; 0 sets none.
  PlanRunner(client::Admin& admin, std::int64_t bytes_per_second)
      : admin_(admin), bytes_per_second_(bytes_per_second) {}

  /// Keeps a later plan from moving a partition again.
  void hold_moved(balance::Cluster& cluster) const;
  /// Starts what may start now. `report` was made from `facts`.
  runtime::Task<Result<>> advance(const diagnosis::Facts& facts,
                                  const diagnosis::BalanceReport& report);
  bool is_idle() const { return queue_.empty() && running_.empty(); }
  /// Cancels what still runs, and removes the throttle.
  runtime::Task<Result<>> finish();

 private:
  runtime::Task<Result<>> elect_leaders(const diagnosis::Facts& facts);
  runtime::Task<Result<>> start_steps(const diagnosis::Facts& facts,
                                      std::vector<balance::Step> steps);
  runtime::Task<Result<>> move_directories(PlannedDirectories moves);

  client::Admin& admin_;
  std::int64_t bytes_per_second_;
  balance::MoveQueue queue_;
  std::vector<balance::Step> running_;
  std::set<TopicPartition> moved_, to_elect_;
  std::set<std::string> throttled_topics_;
  bool throttles_directories_ = false;
};

}  // namespace cairn::cli
