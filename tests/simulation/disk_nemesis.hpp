// SPDX-License-Identifier: Apache-2.0
// The faults of the one bad disk of a cluster (SIMULATION.md): flipped bits, bad sectors, lost log
// ends, rollbacks, and a device that hangs, is slow or is full. They overlap with those of
// ClusterNemesis. Afterwards one more fault runs alone, to measure the cluster's progress, or in an
// outage whose order is the most dangerous one. Invariant: no fault destroys a record or a vote
// that the other nodes cannot replace. Owner: the run.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "canary.hpp"
#include "cluster_nemesis.hpp"
#include "disk_damage.hpp"
#include "replica_probe.hpp"
#include "run.hpp"

namespace cairn::simulation {

class DiskNemesis {
 public:
  DiskNemesis(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan,
              ClusterNemesis& others, ReplicaProbe& probe);

  /// Injects one fault.
  void misbehave();
  /// Lets the cluster recover, measures its progress under one fault, and lets it recover again.
  /// Violations go to the probe. False if any invariant is broken. REQUIRES: the faults are healed.
  bool finish();
  /// Adds the faults that were injected to the count and to the plan.
  void add_to(RunResult& result) const;

 private:
  // disk_nemesis.cpp
  void take_snapshot();
  void restart_with_damage();
  void stop_all_with_damage();
  void damage_at_rest();
  void corrupt_file();
  void lose_log_end();
  void roll_back();
  void hang();
  void slow_down();
  void fill();
  void end_faults();
  void stop_cleanly(int id);
  bool are_records_redundant() const;

  // disk_trials.cpp
  bool recover();
  bool replace_disk();
  void run_trial();
  void expect_relief(Duration longest_lag, Duration longest_stay);
  void expect_corruption_to_be_bypassed();
  void expect_slow_replica_to_stay();
  void check_lag(Duration longest);

  // disk_outages.cpp
  void stage_outage();
  void return_first_with_loss();
  void return_with_raised_log_start();
  void lose_metadata_while_voter_lags();

  /// Polls; false after `limit`, or once an invariant is broken.
  bool wait_for(const std::function<bool()>& done, Duration limit);
  bool is_sound();
  void broke(std::string_view invariant, std::string what);
  void note(std::string fault);
  Duration between(int least_ms, int most_ms);
  Random& random() { return world_.random(); }
  SimNode& node() { return cluster_.node(faulty_); }
  world::SimMachine& machine() { return node().machine(); }

  world::World& world_;
  QuorumCluster& cluster_;
  ClusterNemesis& others_;
  ReplicaProbe& probe_;
  int faulty_;
  bool has_elr_;
  Canary canary_;
  std::optional<world::DiskSnapshot> snapshot_;
  bool may_need_new_disk_ = false;  // a file that identifies a directory is corrupt
  std::vector<std::string> injected_;
};

}  // namespace cairn::simulation
