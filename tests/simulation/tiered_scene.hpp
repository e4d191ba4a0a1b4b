// SPDX-License-Identifier: Apache-2.0
// Tiered storage for a run of a whole cluster: the bucket, a consumer that keeps rereading old
// records, and the checks I49 to I51. Owner: the run.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster_plan.hpp"
#include "run.hpp"
#include "sim_bucket.hpp"
#include "workload.hpp"

namespace cairn::simulation {

/// Tiers every topic that Kafka allows, with segments that leave the disks within seconds.
ClusterPlan with_tiered_topics(Random& random, ClusterPlan plan);

class TieredScene {
 public:
  /// Call before the nodes start.
  TieredScene(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan);

  void start_rereader(Stage& stage);
  void heal() { bucket_->set_fault_rate(0); }
  /// Waits until the plain topics have left the disks, and the bucket holds exactly the segments
  /// that the metadata lists. REQUIRES: the faults and the producers have ended.
  void await_clean_bucket();
  /// I49: the rereader has seen the final logs' records.
  void compare_with(const History& history);
  std::uint64_t remote_bytes(const TopicPartition& partition) const;
  void add_to(RunResult& result) const;

 private:
  runtime::Task<> reread(runtime::Shard& shard, runtime::Network& network, Stage& stage);
  std::vector<std::shared_ptr<partition::Partition>> replicas_of(const TopicPartition& partition);
  std::string local_remainder();
  std::string bucket_remainder();
  Bytes metadata_batches();
  void compare_producers();

  world::World& world_;
  QuorumCluster& cluster_;
  const ClusterPlan& plan_;
  std::shared_ptr<SimBucket> bucket_;
  std::map<TopicPartition, FinalLog> reread_;
  std::vector<Violation> violations_;
};

}  // namespace cairn::simulation
