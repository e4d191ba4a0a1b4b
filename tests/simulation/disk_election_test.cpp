// SPDX-License-Identifier: Apache-2.0
// A replica that has lost or corrupted records: which replica is elected, and how the log is
// repaired.
#include <cairn/record/batch.hpp>

#include "disk_scene.hpp"

namespace cairn::simulation {
namespace disk_election_test {

using namespace std::chrono_literals;

const std::string directory = "/data/canary-0";

class DamagedReplica : public DiskScene {
 protected:
  /// One partition, led by the first of these brokers.
  void start(std::uint64_t seed, const std::vector<Roles>& roles, std::vector<int> brokers,
             Settings settings = {}, client::Configs configs = {}) {
    brokers_ = std::move(brokers);
    ASSERT_NO_FATAL_FAILURE(start_cluster(seed, roles, std::move(settings)));
    start_canary({std::vector<BrokerId>(brokers_.begin(), brokers_.end())}, std::move(configs));
  }
  void start_with_separate_controller(std::uint64_t seed) {
    start(seed, roles_of(0, 1, 3), {2, 3, 4});
  }
  void finish_writing() {
    canary_->stop();
    cluster().run_for(1s);
    written_ = segment_bytes(machine(state().leader.value()), directory);
    ASSERT_FALSE(written_.empty());
  }
  void stop_cleanly(int id) {
    cluster().node(id).stop();
    ASSERT_TRUE(eventually([&] { return cluster().node(id).ended(); }));
    cluster().kill(id);
  }
  void restart(int id) {
    cluster().start(id);
    ASSERT_TRUE(eventually([&] { return cluster().node(id).ready(); }));
  }
  /// Broker 2 is faulty and returns first. Broker 3 is the other eligible replica.
  void expect_election_to_wait_for_broker_3() {
    restart(2);
    EXPECT_FALSE(eventually([&] { return state().leader != no_broker; }, 15s));
    restart(3);
    EXPECT_TRUE(eventually([&] { return state().leader != no_broker; }, 5s));
    expect_whole_replicas();
  }
  void expect_whole_replicas() {
    cluster().start_missing();
    EXPECT_TRUE(eventually([&] {
      return has_recovered(cluster()) && std::ranges::all_of(brokers_, [&](int id) {
               return segment_bytes(machine(id), directory) == written_ &&
                      find_damage(cluster().node(id)).empty();
             });
    }));
  }

  std::vector<int> brokers_;
  Bytes written_;
};

TEST_F(DamagedReplica, that_was_restored_from_a_snapshot_does_not_lead_when_it_returns_first) {
  ASSERT_NO_FATAL_FAILURE(start_with_separate_controller(200));
  const world::DiskSnapshot snapshot = machine(2).snapshot();
  cluster().run_for(2s);
  finish_writing();
  for (const int id : {4, 3}) stop_cleanly(id);
  cluster().crash(2);
  machine(2).restore(snapshot, [](const std::string&) { return true; });
  expect_election_to_wait_for_broker_3();
}

TEST_F(DamagedReplica, cannot_prove_its_log_with_the_marker_of_an_earlier_clean_shutdown) {
  ASSERT_NO_FATAL_FAILURE(start_with_separate_controller(201));
  stop_cleanly(2);
  const world::DiskSnapshot snapshot = machine(2).snapshot();
  restart(2);
  ASSERT_TRUE(eventually([&] { return has_recovered(cluster()); }));
  cluster().run_for(2s);
  finish_writing();
  for (const int id : {4, 3, 2}) stop_cleanly(id);
  machine(2).restore(snapshot, [](const std::string&) { return true; });
  expect_election_to_wait_for_broker_3();
}

TEST_F(DamagedReplica, with_a_corrupt_journal_does_not_lead_when_it_returns_first) {
  ASSERT_NO_FATAL_FAILURE(start_with_separate_controller(202));
  cluster().run_for(10s);  // a shard creates its journal after 32 appends
  finish_writing();
  for (const int id : {4, 3}) stop_cleanly(id);
  cluster().crash(2);
  Random& random = scene_->world.random();
  const auto journal = draw_file(random, machine(2), StoredFile::journal);
  ASSERT_TRUE(journal);
  corrupt_somewhere(random, machine(2), journal.value_or(""), SIZE_MAX, DiskFailure::excluded);
  expect_election_to_wait_for_broker_3();
}

TEST_F(DamagedReplica, that_lost_its_log_end_after_a_clean_shutdown_does_not_lead) {
  ASSERT_NO_FATAL_FAILURE(start_with_separate_controller(203));
  finish_writing();
  for (const int id : {4, 3, 2}) stop_cleanly(id);
  machine(2).damage(directory + "/00000000000000000000.log",
                    to_bytes(BytesView(written_).first(written_.size() / 2)));
  expect_election_to_wait_for_broker_3();
}

TEST_F(DamagedReplica, whose_leader_epoch_is_beyond_the_metadata_rejoins_the_isr) {
  ASSERT_NO_FATAL_FAILURE(start_with_separate_controller(209));
  finish_writing();
  stop_cleanly(3);
  machine(3).damage(directory + "/leader-epoch-checkpoint", to_bytes("0\n1\n8 0\n"));
  expect_whole_replicas();
}

TEST_F(DamagedReplica, loses_the_comparison_after_a_power_loss_of_all_nodes) {
  for (const int faulty : {1, 2, 3}) {
    SCOPED_TRACE(faulty);
    ASSERT_NO_FATAL_FAILURE(start(204, three, {1, 2, 3}));
    finish_writing();
    cluster().run_for(61s);  // until a checkpoint has flushed the segments
    for (const int id : brokers_) cluster().crash(id);
    ASSERT_TRUE(corrupt_batch(machine(faulty), directory, 2));
    cluster().start(faulty);
    cluster().run_for(2s);
    cluster().start(1 + faulty % 3);
    cluster().run_for(15s);
    expect_whole_replicas();
  }
}

TEST_F(DamagedReplica, is_passed_over_by_an_unclean_election_for_a_more_complete_log) {
  ASSERT_NO_FATAL_FAILURE(
      start(205, roles_of(0, 1, 3), {2, 3, 4}, {}, {{"min.insync.replicas", "1"}}));
  for (const int id : {3, 4}) {
    stop_cleanly(id);
    cluster().run_for(2s);
  }
  canary_->stop();
  cluster().crash(2);
  ASSERT_TRUE(eventually([&] { return state().leader == no_broker; }));
  for (const int id : {3, 4}) restart(id);
  cluster().run_for(2s);
  ASSERT_EQ(state().leader, no_broker);
  scene_->elect_uncleanly();
  ASSERT_TRUE(eventually([&] { return state().leader != no_broker; }, 5s));
  EXPECT_EQ(state().leader, BrokerId(4));
}

TEST_F(DamagedReplica, that_leads_delays_a_consumer_by_less_than_five_seconds) {
  ASSERT_NO_FATAL_FAILURE(start(206, three, {1, 2, 3}));
  const Bytes intact = segment_bytes(machine(1), directory);
  ASSERT_TRUE(corrupt_batch(machine(1), directory, 2));
  canary_->start();
  EXPECT_TRUE(canary_->advances_within(5s));
  EXPECT_EQ(canary_->corrupt_records(), 0u);
  canary_->stop();
  cluster().run_for(1s);
  written_ = segment_bytes(machine(2), directory);
  EXPECT_TRUE(as_text(written_).starts_with(as_text(intact)));
  expect_whole_replicas();
}

TEST_F(DamagedReplica, is_repaired_although_each_replica_has_another_corrupt_batch) {
  ASSERT_NO_FATAL_FAILURE(
      start(207, three, {1, 2, 3},
            {{"cairn.log.scrub.interval.ms", "2000"}, {"log.initial.task.delay.ms", "1000"}}));
  finish_writing();
  for (const int id : brokers_) {
    ASSERT_TRUE(corrupt_batch(machine(id), directory, 2 * static_cast<std::size_t>(id)));
  }
  expect_whole_replicas();
}

/// No patch fits into a gap between segments, so the replica discards its log from there on.
TEST_F(DamagedReplica, leaves_the_isr_before_it_is_rebuilt_D6) {
  ASSERT_NO_FATAL_FAILURE(
      start(208, roles_of(0, 1, 3), {2, 3, 4},
            {{"cairn.log.scrub.interval.ms", "5000"}, {"log.initial.task.delay.ms", "5000"}},
            {{"segment.ms", "1000"}}));
  cluster().run_for(2s);
  finish_writing();
  stop_cleanly(3);
  const std::size_t first_batch = record::BatchIterator(written_).next().value().size();
  machine(3).damage(directory + "/00000000000000000000.log",
                    to_bytes(BytesView(written_).first(first_batch)));
  restart(3);
  ASSERT_TRUE(eventually([&] { return state().in_isr(BrokerId(3)); }));
  const auto log_end_of = [&](int id) {
    return cluster().node(id).partitions().find(Canary::topic, PartitionIndex(0))->log().log_end();
  };
  ASSERT_EQ(log_end_of(3), log_end_of(2));
  ASSERT_TRUE(cluster().run_until([&] { return log_end_of(3) < log_end_of(2); }, 60s));
  EXPECT_FALSE(state().in_isr(BrokerId(3)));
  expect_whole_replicas();
}

}  // namespace disk_election_test
}  // namespace cairn::simulation
