// SPDX-License-Identifier: Apache-2.0
// The quorum on disks that fail, that are slow, or whose power goes.
#include "disk_damage.hpp"
#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

// What serves on without its metadata log is fenced, or leads nobody, and never comes back.
TEST(Quorum, a_node_whose_metadata_log_fails_ends) {
  for (const Roles roles : {Roles::combined, Roles::controller}) {
    Scene scene(14, {roles, roles, roles, Roles::broker});
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    const int victim = *scene.cluster.leader();
    scene.cluster.fail_disk(victim, [](std::string_view operation) { return operation == "sync"; });
    ASSERT_TRUE(scene.cluster.run_until([&] { return scene.cluster.node(victim).ended(); }, 60s));
    scene.cluster.fail_disk(victim, nullptr);
    scene.cluster.start_missing();
    EXPECT_TRUE(scene.all_ready());
  }
}

/// A controller that took the error for a missing directory ID would lose its vote.
TEST(Quorum, a_failed_read_of_meta_properties_costs_no_vote) {
  for (int failing = 0; failing < 4; ++failing) {
    Scene scene(14);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.kill(1);
    int reads = 0;
    scene.cluster.node(1).machine().faults().intercepts = [&](std::string_view operation,
                                                              const std::string& path) {
      const bool is_read = operation == "read" && path.ends_with("meta.properties");
      return is_read && reads++ == failing ? world::CallFault::io_error : world::CallFault::none;
    };
    scene.cluster.start(1);
    const SimNode& node = scene.cluster.node(1);
    ASSERT_TRUE(scene.cluster.run_until([&] { return node.ended() || node.ready(); }, 60s));
    ASSERT_GT(reads, failing);
    scene.cluster.start_missing();
    EXPECT_TRUE(scene.cluster.run_until([&] { return has_recovered(scene.cluster); }, 60s));
  }
}

/// L13: others lead by then, for it answers no fetch.
TEST(Quorum, a_leader_whose_metadata_finds_no_room_resigns) {
  Scene scene(18);
  const auto faults_of = [&](int id) -> world::DiskFaults& {
    return scene.cluster.node(id).machine().faults();
  };
  for (int id = 1; id <= 3; ++id) faults_of(id).reserves = false;  // nothing is set aside
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = *scene.cluster.leader();
  faults_of(old).space = 0;
  EXPECT_TRUE(scene.cluster.run_until([&] { return !scene.cluster.leads(old); }, 10s));
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.leader().has_value(); }, 10s));
  scene.cluster.run_for(5s);
  faults_of(old).space.reset();
  scene.cluster.start_missing();
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.all_agree(); }, 30s));
}

/// A fetch says how far a voter has flushed, and a kill leaves more than that in its files.
TEST(Quorum, a_killed_voter_vouches_only_for_what_is_on_its_disk) {
  for (std::uint64_t seed = 60; seed < 70; ++seed) {
    Scene scene(seed, three, {{"metadata.max.idle.interval.ms", "5"}});
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    const int leader = *scene.cluster.leader();
    const int victim = 1 + leader % 3, other = 1 + victim % 3;
    auto& machine = scene.cluster.node(victim).machine();
    scene.cluster.kill(other);
    machine.slowest_operation() = 200ms;
    scene.cluster.run_for(1s);
    scene.cluster.kill(victim);
    scene.cluster.start(victim);
    scene.cluster.run_for(2s);  // I20 is probed meanwhile
    machine.slowest_operation() = 2ms;
    scene.cluster.start(other);
    EXPECT_TRUE(scene.all_ready()) << seed;
  }
}

TEST(Quorum, a_broker_outlives_the_controller_that_it_registers_with) {
  // Nothing but the registration is written.
  Scene scene(16, {Roles::controller, Roles::controller, Roles::controller, Roles::broker},
              {{"metadata.max.idle.interval.ms", "0"}});
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int broker = 4;
  scene.cluster.kill(broker);
  const int victim = *scene.cluster.leader();
  scene.cluster.fail_disk(victim, [](std::string_view operation) { return operation == "sync"; });
  scene.cluster.start(broker);
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.node(broker).ready(); }, 60s));
  EXPECT_TRUE(scene.cluster.node(victim).ended());
}

/// D12: a broker without metadata starts from the leader's snapshot.
TEST(Quorum, a_new_broker_joins_although_the_snapshot_of_the_leader_is_corrupt) {
  constexpr int broker = 4;
  Scene scene(21, {Roles::combined, Roles::combined, Roles::combined, Roles::broker},
              {{"metadata.log.max.record.bytes.between.snapshots", "500"},
               {"metadata.max.idle.interval.ms", "0"}});  // no newer snapshot follows
  for (int id = 1; id < broker; ++id) scene.cluster.start(id);
  scene.cluster.run_for(20s);
  const int leader = scene.cluster.leader().value_or(0);
  ASSERT_NE(leader, 0);
  auto& machine = scene.cluster.node(leader).machine();
  for (const std::string& path : machine.files_below("/")) {
    if (classify_file(path) != StoredFile::metadata_snapshot) continue;
    machine.flip_bit(path, machine.content(path).value_or(Bytes()).size() - 2, 0);
  }
  scene.cluster.note_metadata_fault(leader);
  scene.cluster.start(broker);
  ASSERT_TRUE(scene.cluster.run_until([&] { return scene.cluster.node(broker).ready(); }, 60s));
  ASSERT_TRUE(scene.cluster.run_until([&] { return scene.cluster.node(leader).ended(); }, 60s));
  scene.cluster.start_missing();
  EXPECT_TRUE(scene.all_ready());
}

TEST(Quorum, all_come_back_after_power_loss_of_all) {
  Scene scene(9);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const std::string cluster = scene.cluster_id(1);
  for (int id = 1; id <= 3; ++id) scene.cluster.crash(id);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  EXPECT_EQ(scene.cluster_id(2), cluster);
}

}  // namespace
}  // namespace cairn::simulation
