// SPDX-License-Identifier: Apache-2.0
// The leader's part of a handover (metadata/handovers.hpp), for the partitions of one shard.
//
//   due --the ISR keeps up--> holding --the ISR has the log--> proposed --> another broker leads
//                             holding, proposed --too slow, or declined--> due
//
// Invariants: appends wait for a bounded time; one that passes while the proposal is in flight is
// acknowledged only after its commit. Owner: Replication.
#pragma once

#include <map>
#include <memory>

#include <cairn/metadata/handovers.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::partition {

class Partition;

class Handovers {
 public:
  Handovers(runtime::Shard& shard, Duration lag_time_max)
      : shard_(shard), lag_time_max_(lag_time_max), tasks_(shard.context()) {}

  void adopt(std::shared_ptr<const metadata::Image> image);
  /// The partitions with an order, if the orders have changed since the previous call.
  std::vector<metadata::PartitionId> take_ordered();
  /// Begins the partition's handover if it is due.
  void consider(const std::shared_ptr<Partition>& partition);
  runtime::Task<> stop();

  bool holds(const Partition& partition) const;
  /// Returns when the partition may append again, or no longer leads.
  runtime::Task<> wait(const Partition& partition);

 private:
  struct Running {
    std::shared_ptr<Partition> partition;  // the latest with this key
    bool is_holding = false;
    runtime::Event released;
  };

  /// Null unless the partition leads in exactly this state.
  const metadata::Partition* state_of(const Partition& partition) const;
  bool is_due(const Partition& partition) const;
  runtime::Task<> run(Running& running);
  runtime::Task<> attempt(Running& running, Duration limit);

  runtime::Shard& shard_;
  Duration lag_time_max_;
  std::shared_ptr<const metadata::Image> image_;
  std::shared_ptr<const metadata::Overrides> entries_;  // that hold orders_
  metadata::HandoverOrders orders_;
  bool has_new_orders_ = false;
  std::map<replication::ReplicaKey, Running> running_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
