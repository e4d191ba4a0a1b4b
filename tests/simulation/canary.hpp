// SPDX-License-Identifier: Apache-2.0
// A producer and a consumer with default timeouts that measure whether a cluster makes progress.
// The producer writes to each partition of one topic with acks=all, and the consumer reads the
// topic from its start. Invariant: each value is the time at which it was sent. Owner: a run or a
// test.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/client/admin.hpp>

#include "quorum_cluster.hpp"

namespace cairn::simulation {

class Canary {
 public:
  static constexpr std::string_view topic = "canary";
  /// The replicas of each partition.
  using Assignment = std::vector<std::vector<BrokerId>>;

  Canary(world::World& world, QuorumCluster& cluster) : world_(world), cluster_(cluster) {}

  /// One partition for each broker, which is its preferred leader, with up to `replicas` replicas.
  Assignment spread(std::size_t replicas = 3) const;
  bool create_topic(const Assignment& assignment, client::Configs configs = {});
  /// Deletes the records below `offset` in each partition. REQUIRES: start().
  bool trim(Offset offset);
  /// Starts new clients, in place of any that run.
  void start();
  void stop();

  /// Each partition has acknowledged and delivered a record that was sent at this time or later.
  /// The time of start() counts as such a record.
  Instant progress() const;
  /// For a failure's message: the lags, leader and ISR of each partition.
  std::string describe() const;
  Duration lag() const { return world_.now() - progress(); }
  /// Runs until a record that is sent from now on has passed through each partition.
  bool advances_within(Duration limit);
  /// Since start(). The consumer checks no CRC, so that it sees what the broker serves.
  std::size_t corrupt_records() const { return state_->corrupt_records; }

 private:
  struct Times {
    Instant acknowledged, delivered;
  };
  struct State {
    std::map<PartitionIndex, Times> partitions;
    std::size_t corrupt_records = 0;
  };

  static runtime::Task<> produce(world::Process& process, client::ClientOptions options,
                                 std::shared_ptr<State> state);
  static runtime::Task<> consume(world::Process& process, client::ClientOptions options,
                                 std::shared_ptr<State> state);
  client::ClientOptions options() const;

  world::World& world_;
  QuorumCluster& cluster_;
  std::size_t partition_count_ = 0;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace cairn::simulation
