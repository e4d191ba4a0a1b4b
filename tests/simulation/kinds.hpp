// SPDX-License-Identifier: Apache-2.0
// The kinds of run (SIMULATION.md), their names, and the function that runs one seed of each.
// Owner: none.
#pragma once

#include <span>

#include "run.hpp"

namespace cairn::simulation {

enum class RunKind : std::uint8_t {
  node,             // run.hpp: a whole node and clients
  storage,          // storage_run.hpp: logs in their directories
  quorum,           // quorum_run.hpp: nodes that form a cluster
  cluster,          // cluster_run.hpp: a whole cluster and its clients
  transactions,     // transaction_run.hpp: the same with transactions
  replicas,         // replica_run.hpp: brokers that replicate
  silence,          // silence_run.hpp: unresponsive nodes, and slow ones
  consumer_groups,  // group_run.hpp: a whole cluster and the members of one group
  share_groups,
  streams_groups,
  disks,       // disk_nemesis.hpp: a cluster in which one disk is faulty
  balancer,    // balancer_probe.hpp: a cluster whose replicas the balancer moves
  twins,       // twin_run.hpp: the same events with the balancer on and off
  tiering,     // tiered_scene.hpp: a cluster with tiered storage on a faulty store
  operations,  // operator_run.hpp: arbitrary administrative requests, and a store that loses
               // objects
  backup,      // backup_scene.hpp: transactions, with a backup, `prune` and a restore
  cleaning,    // only for mutants: the cleaner's model (tests/unit/storage/cleaning_model.hpp)
  other,       // only for mutants: no simulation, only unit tests
};

struct SimulatedKind {
  RunKind kind;
  std::string_view name;  // for --kind
  RunResult (*run)(const RunOptions&);
};

/// All kinds but `cleaning` and `other`, in the order of RunKind.
std::span<const SimulatedKind> simulated_kinds();
std::string_view name_of(RunKind kind);

}  // namespace cairn::simulation
