// SPDX-License-Identifier: Apache-2.0
// What the scenarios of the quorum begin with. Whatever the probes of a cluster find while it runs
// fails the test at the end of the scene, which owns cluster and world.
#pragma once

#include <gtest/gtest.h>

#include <cairn/controller/controller.hpp>

#include "quorum_cluster.hpp"

namespace cairn::simulation {

inline const std::vector<Roles> three(3, Roles::combined);

/// A quorum and the world it runs in, judged at its end.
struct Scene {
  explicit Scene(std::uint64_t seed, const std::vector<Roles>& roles = three,
                 std::map<std::string, std::string> settings = {})
      : world(seed), cluster(world, roles, std::move(settings)) {}
  ~Scene() {
    for (const Violation& violation : cluster.violations()) {
      ADD_FAILURE() << violation.invariant << ": " << violation.what;
    }
  }

  bool all_ready(Duration limit = std::chrono::seconds(60)) {
    return cluster.run_until([this] { return cluster.all_ready(); }, limit);
  }
  std::string cluster_id(int id) { return cluster.node(id).controller()->cluster_id(); }
  /// As an operator who waits for no further replica. REQUIRES: a controller is active.
  void elect_uncleanly() {
    const auto elect = [](controller::Controller& active) -> runtime::Task<> {
      protocol::ElectLeadersRequest request;
      request.election_type = 1;
      request.topic_partitions.reset();
      const auto response = co_await active.elect_leaders(std::move(request));
      EXPECT_EQ(response.error_code, ErrorCode::none);
    };
    controller::Controller& active = *cluster.node(cluster.leader().value()).controller();
    active.shard().tasks().spawn(elect(active));
  }

  world::World world;
  QuorumCluster cluster;
};

}  // namespace cairn::simulation
