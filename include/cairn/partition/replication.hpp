// SPDX-License-Identifier: Apache-2.0
// What the partitions of a shard share to replicate: the newest metadata, the fetchers that follow
// other brokers, and the changes of ISRs. Owner: PartitionTable, once it is connected; stopped
// before the partitions are.
#pragma once

#include <memory>

#include <cairn/metadata/image.hpp>
#include <cairn/partition/isr_changes.hpp>
#include <cairn/partition/replica_fetchers.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::partition {

/// What throttled replicas send and receive (KIP-73), counted over all shards of a node.
struct ReplicationThrottles {
  runtime::SharedRate leader, follower;
};

class Replication {
 public:
  Replication(runtime::Shard& shard, runtime::Network& network, ControllerChannel& controller,
              const config::ServerConfig& config, std::shared_ptr<ReplicationThrottles> throttles);

  /// Before the partitions apply it.
  void adopt(std::shared_ptr<const metadata::Image> image);
  /// The throttled rates and the number of fetchers from now on.
  void configure(const config::ReplicaConfig& config);
  runtime::Task<> stop();

  ReplicaFetchers& fetchers() { return fetchers_; }
  const ReplicaFetchers& fetchers() const { return fetchers_; }
  IsrChanges& isr_changes() { return isr_changes_; }
  /// Of what is sent to followers of throttled replicas.
  runtime::SharedRate& leader_throttle() { return throttles_->leader; }
  /// For ISR rules: the registration's epoch if the broker is neither fenced nor shutting down.
  const replication::EligibleEpoch& eligible() const { return eligible_; }
  /// The registration's epoch, fenced or not; no_broker_epoch if there is none.
  BrokerEpoch epoch_of(BrokerId id) const;

 private:
  runtime::Shard& shard_;
  std::shared_ptr<const metadata::Image> image_;
  replication::EligibleEpoch eligible_;
  std::shared_ptr<ReplicationThrottles> throttles_;
  ReplicaFetchers fetchers_;
  IsrChanges isr_changes_;
};

}  // namespace cairn::partition
