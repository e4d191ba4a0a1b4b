// SPDX-License-Identifier: Apache-2.0
// Looks into every replica of a simulated cluster after each slice of time, and says what is wrong:
// the invariants of replication that no client sees at once. Invariant of the probe itself: what it
// holds as committed was below the high watermark of a leader whose epoch had begun. Owner: the
// run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "checkers.hpp"
#include "node_replicas.hpp"
#include "world/world.hpp"

namespace cairn::simulation {

/// A broker as it runs now.
struct ProbedNode {
  BrokerId id;
  NodeReplicas partitions = {};  // null: down, or not loaded
  /// Of its registration, where a replica in the ISR may be one that has lost its disk since.
  std::optional<BrokerEpoch> epoch = std::nullopt;
};

/// All bytes of a log, for I25. `shard` is the log's.
std::shared_ptr<Bytes> copy_log(world::World& world, runtime::Shard& shard,
                                std::shared_ptr<storage::PartitionLog> log);

class ReplicaProbe {
 public:
  /// What runs now, and what is decided by now (null if nobody knows).
  using Nodes = std::function<std::vector<ProbedNode>()>;
  using Decided = std::function<std::shared_ptr<const metadata::Image>()>;

  ReplicaProbe(Nodes nodes, Decided decided)
      : nodes_(std::move(nodes)), decided_(std::move(decided)) {}

  /// This broker's disk can lose or change data from now on. Each time that one of its replicas is
  /// loaded, the replica may lack records until it has been in sync under a leader. A leader is
  /// never exempt.
  void distrust(BrokerId broker) { distrusted_ = broker; }

  void look();
  /// Before a node goes: what it has committed until now counts.
  void look_at(const ProbedNode& node);
  /// Whether a record at this offset may be seen by a consumer now (I8).
  bool is_visible(const TopicPartition& of, Offset offset);
  /// Acknowledged with acks=all: this many replicas at least have it flushed, as far as they are
  /// up (I10).
  void on_acknowledged(const TopicPartition& of, Offset offset, int least = 2);
  void on_consumed(const TopicPartition& of, Offset offset);
  /// Every partition has a leader that all replicas follow to its end (I29).
  bool settled();
  /// Where it is not settled, in words.
  std::string unsettled();
  std::vector<Violation>& violations() { return violations_; }

 private:
  struct Committed {
    Offset high_watermark{0};
    log::EpochCache epochs;  // of what lies below it
  };

  bool may_lack_records(BrokerId node, const partition::Partition& replica) const;
  void raise(const partition::Partition& leader);
  /// How far a replica is on disk. One that was killed knows less of that than it did.
  Offset flushed_by(BrokerId node, const partition::Partition& replica);
  void compare(const ProbedNode& node, const partition::Partition& replica);
  void check_member(const ProbedNode& node, const partition::Partition& replica, Offset committed);
  void check_leader(const ProbedNode& node, const partition::Partition& leader);
  std::string unsettled(const std::vector<ProbedNode>& nodes, const replication::ReplicaKey& key,
                        const metadata::Partition& state);
  void broken(std::string_view id, std::string what);

  Nodes nodes_;
  Decided decided_;
  std::map<replication::ReplicaKey, Committed> committed_;
  std::map<std::pair<BrokerId, replication::ReplicaKey>, Offset> flushed_;
  std::map<TopicPartition, Offset> visible_;  // the highest high watermark of any replica
  BrokerId distrusted_ = no_broker;
  std::map<replication::ReplicaKey, std::weak_ptr<const partition::Partition>> caught_up_;
  std::vector<Violation> violations_;
};

}  // namespace cairn::simulation
