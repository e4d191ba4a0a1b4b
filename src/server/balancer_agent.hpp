// SPDX-License-Identifier: Apache-2.0
// A broker's part of the balancer (ADR 0016). It reports the sizes of its logs to the active
// controller, moves replicas between its own directories, and sets the pace of all moves from its
// producers' latency. Used on the first data shard. Owner: Node::Parts, through its two tasks.
#pragma once

#include <cairn/balance/freed_space.hpp>
#include <cairn/balance/move_queue.hpp>
#include <cairn/balance/pace.hpp>
#include <cairn/metadata/load_reports.hpp>

#include "data_side.hpp"

namespace cairn::server {

class BalancerAgent {
 public:
  using Shards = std::vector<std::unique_ptr<DataSide>>;

  /// Runs until the tasks are cancelled. REQUIRES: the broker is registered with `epoch`.
  static void start(runtime::TaskGroup& tasks, const Shards& shards, BrokerEpoch epoch);
  BalancerAgent(const Shards& shards, BrokerEpoch epoch)
      : shards_(shards), data_(*shards.front()), epoch_(epoch) {}

 private:
  /// Since the start, of all shards.
  struct Totals {
    Histogram produce_times;
    double isr_shrinks = 0;
  };

  // A disk that hangs stops the reports, and must not stop the pace.
  static runtime::Task<> keep_reporting(std::shared_ptr<BalancerAgent> agent);
  static runtime::Task<> keep_pace(std::shared_ptr<BalancerAgent> agent);

  bool is_alone() const;
  runtime::Task<> report_if_due();
  runtime::Task<bool> move_directories(const metadata::Image& image, const balance::Status& status,
                                       const protocol::DescribeLogDirsResponse& log_dirs);
  bool postpone_evening_out(const balance::Status& status,
                            std::vector<balance::DirectoryMove>& moves);
  runtime::Task<Result<>> move_to(TopicPartition id, std::string path);
  runtime::Task<> set_pace();
  runtime::Task<Totals> totals();
  void limit_directory_moves(std::optional<double> bytes_per_second);

  const Shards& shards_;
  DataSide& data_;
  BrokerEpoch epoch_;
  /// A change of any of these makes a report due.
  std::tuple<BrokerId, Epoch, balance::Mode, balance::Settings, balance::BrokerSet, bool>
      reported_for_;
  Instant next_report_{};
  balance::FreedSpace freed_space_;
  std::map<TopicPartition, balance::DirectoryMove> directory_moves_;  // started here
  Instant evens_out_from_{};
  bool limits_directory_moves_ = false;
  balance::Pace pace_;
  Totals sampled_;
  Instant next_idle_sample_{};
};

}  // namespace cairn::server
