// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include "balanced_cluster.hpp"

namespace cairn::metadata {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::Each;
using ::testing::ElementsAre;

struct Balancing : ::testing::Test {
  testing::BalancedCluster cluster{3};

  void SetUp() override {
    cluster.create({testing::Cluster::wanted("t", 12, 3)});
    cluster.run(minutes(1));
  }
  void grow_to_four() {
    cluster.join(4);
    cluster.run(minutes(2));
    cluster.copies.clear();
  }
  /// Leaves the first two moves to a new broker in progress.
  void begin_slow_moves() {
    cluster.copy_time = minutes(60);
    cluster.join(4);
    cluster.run(seconds(30));
    ASSERT_EQ(cluster.status().state.moves.size(), 2u);
  }
  int reassigning() const {
    return cluster
        .count([](const Partition& partition, BrokerId) { return is_reassigning(partition); })
        .front();
  }
};

TEST_F(Balancing, fills_a_new_broker_and_then_rests) {
  cluster.join(4);
  cluster.run(seconds(30));
  EXPECT_FALSE(cluster.copies.empty());
  cluster.run(minutes(2));
  EXPECT_THAT(cluster.replicas(), Each(9));
  EXPECT_THAT(cluster.leaders(), Each(3));
  EXPECT_EQ(cluster.copies.size(), 9u);
  const Image last = cluster.image;
  const auto state = balancer_entries(cluster.image);
  cluster.run(minutes(30));
  EXPECT_EQ(balancer_entries(cluster.image), state);
  EXPECT_TRUE(cluster.image.topics.same_as(last.topics));
  EXPECT_FALSE(cluster.status().state.has_round());
}

TEST_F(Balancing, continues_from_the_metadata_after_each_failover) {
  cluster.join(4);
  for (int i = 0; i < 10; ++i) {
    cluster.run(seconds(22));
    cluster.balancer = {};
  }
  EXPECT_THAT(cluster.replicas(), Each(9));
  EXPECT_EQ(cluster.copies.size(), 9u);
}

TEST_F(Balancing, returns_leaders_after_a_rolling_restart_and_moves_no_data) {
  grow_to_four();
  for (int id = 1; id <= 4; ++id) {
    cluster.stop(id);
    cluster.run(minutes(10));
    cluster.start(id);
    cluster.run(seconds(15));
    EXPECT_EQ(cluster.leaders().at(static_cast<std::size_t>(id) - 1), 0);
    cluster.run(seconds(10));
    EXPECT_THAT(cluster.leaders(), Each(3));
  }
  EXPECT_TRUE(cluster.copies.empty());
}

TEST_F(Balancing, makes_a_broker_that_keeps_failing_wait_longer_for_its_leaders) {
  std::vector<int> led;
  for (int i = 0; i < 5; ++i) {
    cluster.stop(1);
    cluster.run(seconds(5));
    cluster.start(1);
    cluster.run(seconds(60));
    led.push_back(cluster.leaders().front());
  }
  EXPECT_THAT(led, ElementsAre(4, 4, 4, 0, 0));
}

TEST_F(Balancing, publishes_the_settle_times_for_which_a_round_waits) {
  for (int i = 0; i < 4; ++i) {
    cluster.stop(1);
    cluster.run(seconds(2));
    cluster.start(1);
    cluster.run(seconds(2));
  }
  EXPECT_TRUE(cluster.status().state.settling.empty());
  cluster.join(4);
  cluster.run(seconds(5));
  EXPECT_THAT(cluster.status().state.settling, ElementsAre(std::pair(BrokerId(1), seconds(80)),
                                                           std::pair(BrokerId(4), seconds(20))));
  cluster.run(minutes(4));
  EXPECT_THAT(cluster.replicas(), Each(9));
  EXPECT_TRUE(cluster.status().state.settling.empty());
}

TEST_F(Balancing, keeps_the_share_of_a_new_broker_whose_report_is_late_W6) {
  cluster.without_report = {4};
  cluster.join(4);
  cluster.run(minutes(5));
  EXPECT_TRUE(cluster.copies.empty());
  EXPECT_THAT(cluster.status().state.unreported, ElementsAre(BrokerId(4)));
  cluster.without_report.clear();
  cluster.run(minutes(3));
  EXPECT_TRUE(cluster.status().state.unreported.empty());
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST_F(Balancing, repairs_after_fifteen_minutes_and_refills_a_broker_that_has_stayed_back) {
  grow_to_four();
  cluster.stop(2);
  cluster.run(minutes(14));
  EXPECT_TRUE(cluster.copies.empty());
  cluster.run(minutes(3));
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 0, 12, 12));
  EXPECT_NE(cluster.image.broker(BrokerId(2)), nullptr);
  cluster.start(2);
  cluster.run(minutes(14));
  EXPECT_EQ(cluster.copies.size(), 9u);
  cluster.run(minutes(3));
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST_F(Balancing, stops_repairing_when_the_lost_broker_returns) {
  grow_to_four();
  cluster.stop(2);
  cluster.copy_time = minutes(60);
  cluster.run(minutes(16));
  const std::size_t started = cluster.copies.size();
  ASSERT_GT(started, 0u);
  cluster.balancer = {};
  cluster.start(2);
  cluster.copy_time = seconds(3);
  cluster.run(minutes(5));
  EXPECT_EQ(cluster.copies.size(), started);
  EXPECT_EQ(reassigning(), 0);
}

TEST_F(Balancing, continues_a_repair_at_once_after_a_failover) {
  grow_to_four();
  cluster.stop(2);
  cluster.run(minutes(15) + seconds(2));
  ASSERT_GT(cluster.replicas().at(1), 0);
  cluster.balancer = {};
  cluster.run(minutes(1));
  EXPECT_EQ(cluster.replicas().at(1), 0);
}

TEST_F(Balancing, rebuilds_the_replicas_of_a_failed_directory) {
  grow_to_four();
  const Broker& broker = *cluster.image.broker(BrokerId(2));
  cluster.apply_all(leave_directories(cluster.image, cluster.server, broker.id, broker.log_dirs));
  auto change = change_of(broker);
  change.log_dirs = {Uuid{9, 7}};
  cluster.apply_all({to_record(std::move(change))});
  cluster.run(minutes(14));
  EXPECT_TRUE(cluster.copies.empty());
  cluster.run(minutes(3));
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 0, 12, 12));
}

TEST_F(Balancing, sheds_a_full_disk_once) {
  grow_to_four();
  cluster.other_bytes[1] = 77 * testing::BalancedCluster::gib;
  cluster.run(minutes(10));
  EXPECT_EQ(cluster.replicas().front(), 3);
  EXPECT_EQ(cluster.copies.size(), 6u);
}

TEST_F(Balancing, keeps_a_manual_placement_until_the_next_event) {
  grow_to_four();
  for (int index = 0; index < 12; ++index) cluster.reassign_manually("t", index, {1, 2, 3});
  cluster.run(minutes(60));
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 12, 12, 0));
  cluster.configure("cairn.balancer.requested", "1");
  cluster.run(minutes(2));
  EXPECT_THAT(cluster.replicas(), Each(9));
  EXPECT_THAT(cluster.leaders(), Each(3));
}

TEST_F(Balancing, yields_a_partition_to_an_operator_during_a_round) {
  begin_slow_moves();
  const int index = cluster.copies.front().partition.partition.value();
  cluster.reassign_manually("t", index, {3, 2, 1});
  EXPECT_EQ(cluster.status().state.moves.size(), 1u);
  cluster.copy_time = seconds(3);
  cluster.balancer = {};
  cluster.run(minutes(3));
  EXPECT_EQ(cluster.partition("t", index).replicas, testing::ids({3, 2, 1}));
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST_F(Balancing, a_join_ends_the_manual_placements_of_the_round_in_progress) {
  begin_slow_moves();
  for (int index = 0; index < 12; ++index) cluster.reassign_manually("t", index, {3, 2, 1});
  cluster.join(5);
  cluster.copy_time = seconds(3);
  cluster.run(minutes(5));
  EXPECT_GE(cluster.replicas().back(), 7);
}

TEST_F(Balancing, cancels_its_moves_to_a_dead_target_and_leaves_the_operators) {
  begin_slow_moves();
  cluster.create({testing::Cluster::assigned("manual", {{1}})});
  cluster.reassign_manually("manual", 0, {4});
  cluster.stop(4);
  cluster.run(seconds(50));
  EXPECT_EQ(reassigning(), 3) << "a restart of the target loses nothing";
  cluster.run(seconds(20));
  EXPECT_EQ(reassigning(), 1);
  EXPECT_TRUE(is_reassigning(cluster.partition("manual")));
  cluster.start(4);
  cluster.copy_time = seconds(3);
  cluster.run(minutes(3));
  EXPECT_GE(cluster.replicas().back(), 9);
}

TEST_F(Balancing, cancels_a_move_before_its_target_is_full) {
  begin_slow_moves();
  cluster.create({testing::Cluster::assigned("growing", {{4}, {4}})});
  cluster.other_bytes[4] = 84 * testing::BalancedCluster::gib;
  cluster.run(seconds(5));
  EXPECT_FALSE(std::ranges::any_of(cluster.status().state.moves,
                                   [](const auto& one) { return one.second.to == BrokerId(4); }));
}

TEST_F(Balancing, goes_on_when_a_moving_topic_is_deleted) {
  cluster.create({testing::Cluster::wanted("u", 12, 3)});
  begin_slow_moves();
  protocol::DeleteTopicsRequest request{.topic_names = {cluster.copies.front().partition.topic}};
  cluster.apply_all(delete_topics(cluster.image, request, cluster.server, 5).records);
  cluster.copy_time = seconds(3);
  cluster.run(minutes(3));
  EXPECT_THAT(cluster.replicas(), Each(9));
  EXPECT_TRUE(cluster.status().state.moves.empty());
}

TEST_F(Balancing, pauses_everything_with_one_key) {
  begin_slow_moves();
  cluster.configure("cairn.balancer.enable", "false");
  cluster.run(minutes(30));
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 12, 12, 0));
  cluster.copy_time = seconds(3);
  cluster.configure("cairn.balancer.enable", std::nullopt);
  cluster.run(minutes(2));
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST_F(Balancing, only_proposes_in_an_upgraded_or_mixed_cluster) {
  cluster.add_broker(4);
  EXPECT_EQ(cluster.status().mode, balance::Mode::proposing);
  cluster.apply_all(state_records(cluster.image, {}));
  cluster.join(4);
  cluster.run(minutes(5));
  EXPECT_TRUE(cluster.copies.empty());
  EXPECT_TRUE(balancer_entries(cluster.image)->empty());
  cluster.configure("cairn.balancer.enable", "true");
  cluster.run(minutes(2));
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST_F(Balancing, leaves_excluded_topics) {
  cluster.configure("cairn.balancer.excluded.topics", "t*");
  grow_to_four();
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 12, 12, 0));
}

TEST_F(Balancing, warns_once_about_a_drain_that_cannot_finish_and_resumes_it) {
  cluster.configure("cairn.balancer.drain", "3");
  cluster.run(minutes(5));
  EXPECT_THAT(cluster.warnings,
              ElementsAre(::testing::HasSubstr("t-0 and 11 more cannot leave broker 3")));
  EXPECT_EQ(cluster.create_one(testing::Cluster::assigned("u", {{3}})).error_code,
            ErrorCode::invalid_replica_assignment);
  grow_to_four();
  EXPECT_THAT(cluster.replicas(), ElementsAre(12, 12, 0, 12));
  cluster.configure("cairn.balancer.drain", "");
  cluster.run(minutes(2));
  EXPECT_THAT(cluster.replicas(), Each(9));
}

TEST(BalancingLeaders, are_returned_a_thousand_at_a_time) {
  testing::BalancedCluster cluster(2);
  cluster.partition_bytes = 0;
  cluster.create({testing::Cluster::wanted("t", 4'000, 2)});
  cluster.configure("cairn.balancer.settle.ms", "0");
  cluster.copy_time = seconds(0);
  cluster.stop(1);
  cluster.start(1);
  cluster.run(seconds(2));
  EXPECT_THAT(cluster.leaders(), Each(2'000));
}

TEST(BalancingLeaders, return_at_the_periodic_check_while_the_balancer_is_paused) {
  testing::BalancedCluster cluster(2);
  cluster.create({testing::Cluster::wanted("t", 4'000, 2)});
  cluster.configure("cairn.balancer.enable", "false");
  cluster.leader_check_interval = seconds(30);
  cluster.stop(1);
  cluster.start(1);
  cluster.run(seconds(30));
  EXPECT_THAT(cluster.leaders(), ElementsAre(0, 4'000));
  cluster.run(seconds(2));
  EXPECT_THAT(cluster.leaders(), Each(2'000));
}

TEST(BalancingLeaders, stay_without_auto_leader_rebalance) {
  testing::BalancedCluster cluster(2);
  cluster.create({testing::Cluster::wanted("t", 4, 2)});
  cluster.leader_check_interval.reset();
  cluster.stop(1);
  cluster.start(1);
  cluster.run(seconds(600));
  EXPECT_THAT(cluster.leaders(), ElementsAre(0, 4));
}

TEST(Placement, gives_a_new_broker_about_twice_its_share_of_new_topics) {
  for (const int size : {4, 40}) {
    Random random(1);
    BrokerLoads loads;
    std::vector<UsableBroker> brokers;
    for (int id = 0; id < size; ++id) {
      brokers.push_back({.id = BrokerId(id), .rack = {}});
      if (id > 0) loads.counts[BrokerId(id)] = {.replicas = 3'000, .leaders = 1'000};
    }
    const int share = 50;
    for (int topic = 0; topic < share * size; ++topic)
      loads.add(place(brokers, 1, 3, random, loads).value().front());
    const BrokerLoads::Counts added = loads.counts[BrokerId(0)];
    EXPECT_GT(added.leaders, share) << size;
    EXPECT_LT(added.leaders, 3 * share) << size;
    EXPECT_LT(added.replicas, 3 * 3 * share) << size;
  }
}

TEST(Placement, lets_the_brokers_lead_a_topic_in_turn) {
  testing::Cluster cluster(3);
  const protocol::CreateTopicsRequest request{.topics = {testing::Cluster::wanted("t", 30, 3)}};
  cluster.apply_all(create_topics(cluster.image, request, cluster.server, cluster.random).records);
  const auto leader = [&](int index) {
    return cluster.image.topic("t")->partition(PartitionIndex(index))->leader;
  };
  EXPECT_EQ(std::set({leader(0), leader(1), leader(2)}).size(), 3U);
  for (int index = 3; index < 30; ++index) EXPECT_EQ(leader(index), leader(index - 3));
}

TEST(Placement, fills_the_emptiest_brokers_without_gathering_a_topic_on_them) {
  testing::Cluster cluster(4);
  BrokerLoads loads;
  const auto create = [&](const std::string& name, int partitions, std::int16_t factor) {
    protocol::CreateTopicsRequest request{
        .topics = {testing::Cluster::wanted(name, partitions, factor)}};
    const Image before = cluster.image;
    cluster.apply_all(
        create_topics(cluster.image, request, cluster.server, cluster.random, {}, loads).records);
    loads.update(before, cluster.image);
  };
  for (int i = 0; i < 40; ++i) create(std::to_string(i), 1, 3);
  for (const auto& [id, counts] : loads.counts) {
    EXPECT_EQ(counts.replicas, 30);
    EXPECT_NEAR(static_cast<double>(counts.leaders), 10, 1);
  }
  cluster.add_broker(5);
  create("wide", 10, 1);
  EXPECT_EQ(loads.counts[BrokerId(5)].replicas, 2);
  loads.crowded = {BrokerId(5)};
  create("more", 8, 3);
  EXPECT_EQ(loads.counts[BrokerId(5)].replicas, 2);
}

}  // namespace
}  // namespace cairn::metadata
