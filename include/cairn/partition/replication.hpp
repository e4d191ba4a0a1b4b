// SPDX-License-Identifier: Apache-2.0
// What the partitions of a shard share to replicate: the newest metadata, the fetchers that follow
// other brokers, the changes of ISRs, handovers, log reports and repairs.
// Owner: PartitionTable, once it is connected; stopped
// before the partitions are.
#pragma once

#include <memory>

#include <cairn/metadata/image.hpp>
#include <cairn/partition/compacted_copies.hpp>
#include <cairn/partition/handovers.hpp>
#include <cairn/partition/isr_changes.hpp>
#include <cairn/partition/log_reporter.hpp>
#include <cairn/partition/move_throttle.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/partition/replica_fetchers.hpp>
#include <cairn/partition/stray_sweeper.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::partition {

/// What throttled replicas send and receive (KIP-73), counted over all shards of a node.
struct ReplicationThrottles {
  runtime::SharedRate leader, follower;
  runtime::SharedRate moves;  // what leaders send for the balancer
};

class Replication {
 public:
  Replication(runtime::Shard& shard, runtime::Network& network, ControllerChannel& controller,
              const config::ServerConfig& config, std::shared_ptr<ReplicationThrottles> throttles);

  /// Before the partitions apply it.
  void adopt(std::shared_ptr<const metadata::Image> image);
  /// Until then, all past elections are unknown, and no stray is deleted.
  void open_history(storage::Environment& environment, const std::string& metadata_path);
  /// After the partitions have applied the image.
  void review_strays(storage::Environment& environment);
  /// The throttled rates and the number of fetchers from now on.
  void configure(const config::ReplicaConfig& config);
  runtime::Task<> stop();

  ReplicaFetchers& fetchers() { return fetchers_; }
  const ReplicaFetchers& fetchers() const { return fetchers_; }
  IsrChanges& isr_changes() { return isr_changes_; }
  Handovers& handovers() { return handovers_; }
  CompactedCopies& compacted_copies() { return compacted_copies_; }
  LogReporter& log_reporter() { return log_reporter_; }
  Repairs& repairs() { return repairs_; }
  /// Of what is sent to followers of throttled replicas.
  runtime::SharedRate& leader_throttle() { return throttles_->leader; }
  MoveThrottle& move_throttle() { return move_throttle_; }
  /// Whether the balancer is moving a replica of the partition to this broker.
  bool receives_move(const MoveThrottle::Key& key) const {
    return move_throttle_.limits(key, self_);
  }
  /// For ISR rules: the registration's epoch if the broker is neither fenced nor shutting down.
  const replication::EligibleEpoch& eligible() const { return eligible_; }
  /// The registration's epoch, fenced or not; no_broker_epoch if there is none.
  BrokerEpoch epoch_of(BrokerId id) const;
  /// Whether the follower's disk keeps it out of the ISR. REQUIRES: the partition leads.
  bool excludes(const Partition& partition, BrokerId follower) const;
  /// Asks the controller to let an intact replica lead, and to remove this one from the ISR.
  runtime::Task<Result<>> request_removal(const Partition& partition);
  /// Before a follower truncates: saves the records unless they are known to be uncommitted, and
  /// reports that.
  runtime::Task<> save_if_committed(Partition& partition, Offset from);

 private:
  const metadata::Partition* state_of(const replication::ReplicaKey& key) const {
    return image_->partition(key.topic, key.partition);
  }
  runtime::Task<log::Elections> elections_since(const Partition& partition, Offset first);
  // replica_rebuild.cpp
  runtime::Task<Result<>> rebuild(std::shared_ptr<Partition> partition, Offset from);
  runtime::Task<Result<>> leave_isr(const Partition& partition);

  runtime::Shard& shard_;
  BrokerId self_;
  ControllerChannel& controller_;
  std::shared_ptr<const metadata::Image> image_;
  replication::EligibleEpoch eligible_;
  std::shared_ptr<ReplicationThrottles> throttles_;
  MoveThrottle move_throttle_{throttles_->moves};
  ReplicaFetchers fetchers_;
  IsrChanges isr_changes_;
  Handovers handovers_;
  CompactedCopies compacted_copies_{self_};
  LogReporter log_reporter_;
  Repairs repairs_;
  std::optional<storage::MetadataHistory> history_;
  StraySweeper strays_;
  Counter& committed_truncations_;
  runtime::Event adopted_;
};

}  // namespace cairn::partition
