// SPDX-License-Identifier: Apache-2.0
// The active controller's balancer (docs/BALANCING.md). step() looks at a committed image, plans if
// an event calls for it, and returns orders. It may run on any thread, and may take seconds.
// carry_out() checks the orders against the newest image. Invariants: it never touches a
// reassignment that it has not started; and what it needs after a failover is in the image, so the
// state here only saves work. Pure. Owner: the controller, for one quorum epoch.
#pragma once

#include <tuple>

#include <cairn/balance/move_queue.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/broker_presence.hpp>
#include <cairn/metadata/load_reports.hpp>

namespace cairn::metadata {

struct BalancerOrders {
  std::vector<balance::Step> steps;
  std::vector<balance::PartitionKey> cancellations;
  std::vector<TopicPartition> elections;  // of preferred leaders
  /// The receivers of a round that is complete. It goes on if it has others by now.
  std::optional<balance::BrokerSet> completed_round;
  std::vector<BrokerId> lost;                   // brokers that have replicas, and count as lost
  bool restarts_repair_delay = false;           // for the lost brokers whose repair has not begun
  std::vector<BrokerId> recovered;              // lost brokers that are due for a new share
  std::vector<balance::Drain> finished_drains;  // of directories that have left log.dirs
  std::set<BrokerId> crowded;                   // brokers without a disk that has room
  std::map<BrokerId, std::chrono::milliseconds> settling;  // see balance::State
  std::set<BrokerId> unreported;                           // the same
  std::size_t obstacles = 0;                               // to urgent moves
  std::vector<std::string> notices, warnings;              // for the log
};

class Balancer {
 public:
  struct Input {
    const Image& image;
    const balance::Status& status;
    const LoadReports& reports;
    /// leader.imbalance.check.interval.seconds; nothing without auto.leader.rebalance.enable.
    std::optional<Duration> leader_check_interval = {};
    Instant now{};
  };

  BalancerOrders step(const Input& input);

 private:
  /// A report without its logs.
  struct Disks {
    std::shared_ptr<const LoadReport> report;
    std::vector<balance::Directory> directories;
    std::set<std::string> paths;  // also those that are offline
  };
  /// What a plan depends on, apart from the partitions.
  struct Situation {
    std::map<BrokerId, std::tuple<balance::BrokerState, bool, bool>> brokers = {};
    balance::Settings settings;
    balance::BrokerSet receivers;
    bool operator==(const Situation&) const = default;
  };

  void review_members(const Input& input, BalancerOrders& orders) const;
  void read_reports(const Input& input, BalancerOrders& orders);
  balance::Broker broker_of(const Input& input, BrokerId id) const;
  std::vector<balance::Step> review_moves(const Input& input, BalancerOrders& orders);
  std::string_view why_cancel(const Input& input, const balance::PartitionKey& key,
                              const balance::OwnMove& move);
  bool has_reports(const Input& input) const;
  bool awaits_report(const Input& input, BrokerId id) const;
  bool needs_plan(const Input& input);
  balance::Cluster build_cluster(const Input& input) const;
  void make_plan(const Input& input, bool is_idle, BalancerOrders& orders);
  void restore_leaders(const Input& input, BalancerOrders& orders);

  BrokerPresence presence_;
  std::map<BrokerId, Disks> disks_;
  Situation planned_for_;
  std::set<DirectoryId> planned_full_;
  std::optional<Instant> round_began_;  // or this controller did
  Instant next_plan_{};
  balance::MoveQueue queue_;
  std::set<balance::PartitionKey> moved_;  // in this round
  std::map<balance::PartitionKey, std::int64_t> running_bytes_;
  std::map<balance::PartitionKey, Instant> target_unusable_since_;
  std::set<std::string> reported_obstacles_;
  bool has_leaders_to_restore_ = false;
  std::optional<Instant> next_leader_check_;
};

/// The records for everything but the elections, which need the image that these produce.
std::vector<Record> carry_out(const Image& image, const config::ServerConfig& server,
                              const balance::Status& status, const BalancerOrders& orders);
std::vector<Record> elect_preferred(const Image& image, const config::ServerConfig& server,
                                    const std::vector<TopicPartition>& partitions);
/// Whether the partition is still in the reassignment that the balancer has started.
bool is_running(const Image& image, const balance::PartitionKey& key, const balance::OwnMove& move);

}  // namespace cairn::metadata
