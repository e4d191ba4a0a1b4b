// SPDX-License-Identifier: Apache-2.0
// A backup beside a simulated run with transactions. One or two writers and `prune` use a faulty
// bucket, and are paused and killed. Then a topic is restored under the same faults. Owner: the
// run.
#pragma once

#include "backup_clients.hpp"
#include "cluster_nemesis.hpp"
#include "run.hpp"

namespace cairn::simulation {

class BackupScene {
 public:
  BackupScene(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan,
              ClusterNemesis& nemesis);

  /// Starts and strikes the processes; called between the faults of the cluster.
  void misbehave();
  /// After the cluster has healed: whether a new exact point was written since the first call.
  bool has_new_exact_point();
  /// Ends the writers while transactions are still open.
  void stop_writing();
  /// False if the restore does not finish. `heal` returns when the cluster is whole again.
  bool restore_under_faults(const std::function<bool()>& heal);
  /// REQUIRES: `history` has the final logs.
  void judge(const TransactionHistory& history, RunResult& result) const;

 private:
  BackupProcess& start(const std::string& host);
  void end(const std::string& host);
  bool runs(const std::string& host) const;
  void start_writer(const std::string& host);
  void tend_pruner();
  /// Returns whether the restore is complete.
  bool tend_restore();
  void strike(const std::string& host);
  StoredObjects present_objects() const;
  StoredObjects written_objects() const;
  std::vector<Violation> violations(const TransactionHistory& history, std::size_t& exact) const;

  world::World& world_;
  QuorumCluster& cluster_;
  const ClusterPlan& plan_;
  ClusterNemesis& nemesis_;
  SimBucket bucket_{world_};
  bool has_rival_, prunes_;
  std::map<std::string, BackupProcess*> processes_;
  PlainLedger ledger_;
  std::optional<std::uint64_t> point_at_healing_;
  backup::RestoreRequest request_;
  RestoredState restored_;
};

}  // namespace cairn::simulation
