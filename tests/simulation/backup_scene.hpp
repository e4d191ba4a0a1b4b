// SPDX-License-Identifier: Apache-2.0
// A backup beside a simulated run with transactions. One or two writers and up to two runs of
// `prune` use a faulty bucket, which may also lose objects, and are paused and killed. Then a topic
// is restored under the same faults, and the backup is verified. Owner: the run.
#pragma once

#include "backup_clients.hpp"
#include "backup_ledger.hpp"
#include "cluster_nemesis.hpp"
#include "run.hpp"

namespace cairn::simulation {

class BackupScene {
 public:
  BackupScene(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan,
              ClusterNemesis& nemesis);

  /// Starts and strikes the processes; called between the faults of the cluster.
  void misbehave();
  /// After the cluster has healed: whether an exact point was written since the first call, and
  /// the bucket has all its objects.
  bool has_new_exact_point();
  /// The limit for that. A writer pauses before it repairs a repeated loss.
  Duration recovery_time() const { return std::chrono::minutes(objects_.has_losses() ? 3 : 1); }
  /// Ends the writers while transactions are still open.
  void stop_writing();
  /// False if the restore does not finish. `heal` returns when the cluster is whole again.
  bool restore_under_faults(const std::function<bool()>& heal);
  void add_to(RunResult& result) const;
  /// REQUIRES: `history` has the final logs.
  void judge(const TransactionHistory& history, RunResult& result) const;

 private:
  BackupProcess& start(const std::string& host);
  void end(const std::string& host);
  bool runs(const std::string& host) const;
  void start_writer(const std::string& host);
  void tend_pruners();
  void strike(const std::string& host);
  void note_change(const std::string& key);
  void lose_objects();
  void lose_one_of(std::string_view folder);
  void lose(const std::string& key);
  /// Returns whether the restore is complete, or has failed for a good reason.
  bool tend_restore();
  bool has_restored() const;
  void await_uploads(const std::string& source);
  bool read_restored(const std::string& source);
  bool finish_pruning(const std::function<bool()>& heal);
  bool verify();
  std::optional<Violation> wrong_point(const TransactionHistory& history) const;
  std::optional<Violation> wrong_restore() const;
  std::optional<Violation> wrong_verification() const;

  world::World& world_;
  QuorumCluster& cluster_;
  const ClusterPlan& plan_;
  ClusterNemesis& nemesis_;
  SimBucket bucket_{world_};
  BackupLedger objects_;
  bool has_rival_, has_slow_network_;
  int pruners_;
  double loss_rate_;     // for each round of faults
  int losses_left_ = 2;  // the writer delays the repair of further losses by minutes
  std::map<std::string, BackupProcess*> processes_;
  PlainLedger ledger_;
  std::optional<std::size_t> points_at_healing_;
  const WrittenPoint* restored_point_ = nullptr;
  backup::RestoreRequest request_;
  RestoredState restored_;
  std::int64_t remote_offsets_ = 0;  // of the restored topic, which no replica has on its disk
  backup_client::Verification verification_;
};

}  // namespace cairn::simulation
