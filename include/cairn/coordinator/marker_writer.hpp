// SPDX-License-Identifier: Apache-2.0
// Writes transaction markers to the partitions that this broker leads, and reports whether each is
// committed. Markers for `__consumer_offsets` pass through the group coordinator, so the
// transaction's offsets are readable by then. Transactions that end in the same turn of the shard
// share one write per partition. Owner: server::Node, one per data shard.
#pragma once

#include <map>
#include <vector>

#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/partition/partition_table.hpp>

namespace cairn::coordinator {

class MarkerWriter {
 public:
  MarkerWriter(runtime::Shard& shard, partition::PartitionTable& partitions,
               GroupCoordinator& groups)
      : shard_(shard), partitions_(partitions), groups_(groups) {}

  /// The writers of all data shards of the node, in shard order.
  void share_with(std::vector<MarkerWriter*> all) { sharers_ = std::move(all); }
  /// An error for each partition, in order.
  runtime::Task<std::vector<ErrorCode>> write(machine::Marker marker,
                                              std::vector<TopicPartition> to, Instant deadline);

 private:
  struct Order {
    const machine::Marker& marker;
    const std::vector<TopicPartition>& to;
    Instant deadline;
    std::vector<ErrorCode>& outcomes;
  };
  struct Marking;
  runtime::Task<> hand_over(MarkerWriter& owner, const Order& order,
                            std::vector<std::size_t> places);
  runtime::Task<> write_here(const Order& order, std::vector<std::size_t> places);
  runtime::Task<> append_gathered();
  static runtime::Task<> append_to_partition(const std::vector<Marking*>& markings);

  std::vector<MarkerWriter*> sharers_{this};
  runtime::Shard& shard_;
  partition::PartitionTable& partitions_;
  GroupCoordinator& groups_;
  /// The markers for the next write, which the first of their requests performs.
  std::map<replication::ReplicaKey, std::vector<Marking*>> gathered_;
  std::vector<runtime::Waiter*> waiting_for_write_;
  bool gathering_ = false;
};

}  // namespace cairn::coordinator
