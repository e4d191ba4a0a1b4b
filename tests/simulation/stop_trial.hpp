// SPDX-License-Identifier: Apache-2.0
// The last part of a run of the kind `operator` (I70). One node may fail. The operator then asks
// `can-stop` about a node through a network that reaches only some, and stops that node if the
// command permits it. A producer with acks=all checks the outcome. Owner: the run.
#pragma once

#include "operator_clients.hpp"

namespace cairn::simulation {

class StopTrial {
 public:
  StopTrial(world::World& world, QuorumCluster& cluster, OperatorClients& clients)
      : world_(world), cluster_(cluster), clients_(clients) {}

  /// Its partitions have three replicas, and acks=all needs two.
  bool create_topic();
  /// REQUIRES: all nodes run, and all replicas are in sync.
  std::optional<Violation> run();

 private:
  int draw_node();
  void fail_node(int id);
  bool may_stop(int id);
  bool accepts_writes();

  world::World& world_;
  QuorumCluster& cluster_;
  OperatorClients& clients_;
  std::string answer_;  // the last reason against a stop
};

}  // namespace cairn::simulation
