// SPDX-License-Identifier: Apache-2.0
// The fixture of the scenarios with a faulty disk: a cluster with min.insync.replicas=2, and a
// canary that writes and reads one topic. Owner: the test.
#pragma once

#include "canary.hpp"
#include "disk_damage.hpp"
#include "quorum_scene.hpp"

namespace cairn::simulation {

class DiskScene : public ::testing::Test {
 protected:
  void start_cluster(std::uint64_t seed, const std::vector<Roles>& roles, Settings settings = {}) {
    settings.emplace("min.insync.replicas", "2");
    scene_.emplace(seed, roles, std::move(settings));
    canary_.emplace(scene_->world, cluster());
    cluster().start_all();
    ASSERT_TRUE(scene_->all_ready());
  }
  void start_canary(const Canary::Assignment& assignment, client::Configs configs = {}) {
    ASSERT_TRUE(canary_->create_topic(assignment, std::move(configs)));
    canary_->start();
    ASSERT_TRUE(canary_->advances_within(std::chrono::seconds(20)));
    cluster().run_for(std::chrono::seconds(2));
  }

  QuorumCluster& cluster() { return scene_->cluster; }
  world::SimMachine& machine(int id) { return cluster().node(id).machine(); }
  const metadata::Image& image() { return *cluster().newest_image(); }
  const metadata::Partition& state(int partition = 0) {
    return *image().topic(Canary::topic)->partition(PartitionIndex(partition));
  }
  /// Asks every 50 ms.
  bool eventually(const std::function<bool()>& done, Duration limit = std::chrono::seconds(60)) {
    const Instant deadline = scene_->world.now() + limit;
    while (!done()) {
      if (scene_->world.now() >= deadline || !cluster().violations().empty()) return false;
      cluster().run_for(std::chrono::milliseconds(50));
    }
    return true;
  }

  std::optional<Scene> scene_;
  std::optional<Canary> canary_;
};

}  // namespace cairn::simulation
