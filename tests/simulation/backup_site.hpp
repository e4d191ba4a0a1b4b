// SPDX-License-Identifier: Apache-2.0
// One simulated node and a bucket, on which a test runs backup commands one after another. It is
// the source of a small backup that has every kind of content, or the target of its restore.
// Owner: a test.
#pragma once

#include "backup_checkers.hpp"
#include "backup_command.hpp"
#include "quorum_cluster.hpp"

namespace cairn::simulation {

using BackupObjects = std::map<std::string, Bytes>;

class BackupSite {
 public:
  using Body = std::function<runtime::Task<Result<>>(BackupCommand&)>;

  explicit BackupSite(const BackupObjects& objects = {});

  void start_node(std::map<std::string, std::string> settings = {});
  /// Writes six points, two in each of the last three hours, and a record for each. Then the
  /// cluster gets another record, a log start and settings that no point has yet.
  void write_history();
  /// The objects get their times in the order of their keys.
  void replace_objects(const BackupObjects& objects);

  /// Runs `body` in a new process.
  Result<> run(const Body& body, RequestFaults faults = {});
  Result<> produce();
  Result<> add_acls(std::vector<client::AccessRule> rules);
  Result<backup::Point> back_up(RequestFaults faults = {}, Duration age = {});
  Result<backup_client::Verification> verify(RequestFaults faults = {});
  Result<backup_client::Pruned> prune(RequestFaults faults = {});
  Result<> restore(backup_client::RestoreOptions options = {}, RequestFaults faults = {});
  /// All that a restore must reproduce.
  std::string cluster_content();

  bool has_met_fault() const { return has_met_fault_; }  // the last command
  const backup_client::Restoration& restoration() const { return restoration_; }
  world::World& world() { return world_; }
  SimBucket& bucket() { return bucket_; }

 private:
  world::World world_{1};
  SimBucket bucket_{world_};
  std::optional<QuorumCluster> cluster_;
  backup_client::Restoration restoration_;
  bool has_met_fault_ = false;
};

/// Turns a call of a client into the body of a command.
template <class T>
runtime::Task<Result<>> without_value(runtime::Task<Result<T>> call) {
  CO_TRY(co_await std::move(call));
  co_return Result<>();
}

/// What a point says of the cluster, without the history of its copies.
std::string point_content(const backup::Point& point);

}  // namespace cairn::simulation
