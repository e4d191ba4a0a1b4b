// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "clusters.hpp"

namespace cairn::balance::testing {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::vector<std::int64_t> replicas_after(const Plan& made) {
  return column(made.after, &BrokerLoad::replicas);
}

Cause only_cause(const Plan& made) {
  EXPECT_EQ(made.obstacles.size(), 1u);
  return made.obstacles.at(0).cause;
}

TEST(Planner, gives_a_new_broker_its_share_of_single_partition_topics) {
  Cluster cluster = brokers(4);
  for (int i = 0; i < 40; ++i)
    add_partition(cluster, std::to_string(i), {i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1});
  const Plan made = plan(cluster, filling(4));
  EXPECT_THAT(replicas_after(made), Each(30));
  EXPECT_THAT(column(made.after, &BrokerLoad::leaders), Each(10));
  EXPECT_EQ(describe(made.moves.front()), "broker 4 has too few replicas");
}

TEST(Planner, evens_out_skewed_sizes_and_copies_little_more_than_the_new_share) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Cluster cluster = brokers(4);
    for (int topic = 0; topic < 4; ++topic) {
      std::vector<std::int64_t> sizes;
      for (int i = 0; i < 12; ++i) sizes.push_back(10 * gib / (1 + topic + 4 * i));
      add_striped(cluster, std::to_string(topic), sizes);
    }
    Goals goals = filling(4);
    goals.seed = seed;
    const Plan made = plan(cluster, goals);
    EXPECT_LT(deviation(column(made.after, &BrokerLoad::bytes)), 0.06) << seed;
    EXPECT_THAT(replicas_after(made), Each(36));
    EXPECT_THAT(column(made.after, &BrokerLoad::leaders), Each(12));
    EXPECT_EQ(made.bytes_to_copy(), made.after.back().bytes);
  }
}

TEST(Planner, weighs_bytes_against_capacity) {
  Cluster cluster = brokers(1);
  add_broker(cluster, "", 3'000 * gib);
  for (int i = 0; i < 40; ++i) add_partition(cluster, "t", {i % 2 + 1}, (i % 4 < 2 ? 10 : 1) * gib);
  const Plan made = plan(cluster, even_all);
  EXPECT_THAT(replicas_after(made), Each(20));
  EXPECT_NEAR(made.after[0].disk_percent.value(), made.after[1].disk_percent.value(), 0.5);
}

TEST(Planner, leaves_one_replica_on_one_of_two_brokers) {
  Cluster cluster = brokers(2);
  add_partition(cluster, "t", {1}, gib);
  EXPECT_TRUE(plan(cluster, even_all).empty());
}

TEST(Planner, moves_nothing_without_an_event) {
  Cluster cluster = brokers(4);
  add_striped(cluster, "t", std::vector(12, gib));
  EXPECT_TRUE(plan(cluster, {}).empty());
}

TEST(Planner, tolerates_a_small_difference) {
  Cluster cluster = brokers(2);
  for (int i = 0; i < 100; ++i) add_partition(cluster, std::to_string(i), {i < 52 ? 1 : 2}, gib);
  Goals goals = even_all;
  EXPECT_EQ(plan(cluster, goals).moves.size(), 2u);
  goals.tolerates = true;
  EXPECT_TRUE(plan(cluster, goals).empty());
}

TEST(Planner, holds_manual_and_excluded_partitions_except_from_a_drain) {
  Cluster cluster = brokers(2);
  for (const Hold hold : {Hold::manual, Hold::excluded, Hold::manual, Hold::excluded})
    add_partition(cluster, "t", {1}, gib).hold = hold;
  EXPECT_TRUE(plan(cluster, even_all).empty());
  broker(cluster, 1).is_drained = true;
  EXPECT_THAT(replicas_after(plan(cluster, {})), ElementsAre(0, 4));
}

TEST(Planner, counts_a_move_in_progress_at_its_target) {
  Cluster cluster = brokers(2);
  for (int i = 0; i < 2; ++i) add_partition(cluster, "t", {1}, gib);
  for (int i = 0; i < 2; ++i) {
    Partition& moving = add_partition(cluster, "t", {2}, gib);
    moving.hold = Hold::moving;
    moving.replicas[0].bytes = 0;
  }
  EXPECT_TRUE(plan(cluster, filling(2)).empty());
}

TEST(Planner, names_the_partition_that_prevents_a_drain) {
  Cluster cluster = brokers(3);
  add_partition(cluster, "orders", {1, 2, 3}, 900 * gib / 2);
  broker(cluster, 3).is_drained = true;
  EXPECT_THAT(describe(plan(cluster, {}).obstacles.at(0)),
              HasSubstr("partition orders-0 cannot leave broker 3: every broker"));
  add_broker(cluster, "", 500 * gib);
  EXPECT_EQ(only_cause(plan(cluster, {})), Cause::no_room);
  add_broker(cluster);
  EXPECT_THAT(replicas_after(plan(cluster, {})), ElementsAre(1, 1, 0, 0, 1));
  cluster.topics[0].partitions[0].has_leader = false;
  EXPECT_EQ(only_cause(plan(cluster, {})), Cause::no_leader);
}

TEST(Planner, refuses_a_drain_that_would_lose_a_rack_but_repairs_into_one_that_is_used) {
  Cluster cluster;
  for (const char* rack : {"a", "b", "c", "a"}) add_broker(cluster, rack);
  add_partition(cluster, "t", {1, 2, 3});
  broker(cluster, 3).is_drained = true;
  EXPECT_EQ(only_cause(plan(cluster, {})), Cause::too_few_racks);
  broker(cluster, 3).is_drained = false;
  broker(cluster, 3).state = BrokerState::lost;
  const Plan repair = plan(cluster, {});
  EXPECT_THAT(replicas_after(repair), ElementsAre(1, 1, 0, 1));
  apply(cluster, repair);
  broker(cluster, 3).state = BrokerState::live;
  EXPECT_EQ(plan(cluster, filling(3)).moves.at(0).reason, Reason::racks);
}

TEST(Planner, spreads_over_fewer_racks_than_replicas_and_reports_it) {
  Cluster cluster;
  for (const char* rack : {"a", "a", "a", "b"}) add_broker(cluster, rack);
  add_partition(cluster, "t", {1, 2, 3});
  const Plan made = plan(cluster, even_all);
  EXPECT_EQ(made.after.back().replicas, 1);
  EXPECT_EQ(only_cause(made), Cause::too_few_racks);
}

TEST(Planner, waits_while_half_of_the_brokers_are_down) {
  Cluster cluster = brokers(4);
  add_partition(cluster, "t", {1, 3});
  add_partition(cluster, "t", {2, 4});
  broker(cluster, 4).state = BrokerState::lost;
  EXPECT_EQ(plan(cluster, {}).moves.size(), 1u);
  broker(cluster, 3).state = BrokerState::down;
  const Plan made = plan(cluster, {});
  EXPECT_TRUE(made.empty());
  EXPECT_EQ(only_cause(made), Cause::half_down);
}

TEST(Planner, balances_the_other_leaders_while_a_broker_is_down) {
  Cluster cluster = brokers(3);
  for (int i = 0; i < 6; ++i) add_partition(cluster, "t", {1, 2, 3}).replicas[2].is_in_sync = false;
  broker(cluster, 3).state = BrokerState::down;
  EXPECT_THAT(column(plan(cluster, even_all).after, &BrokerLoad::leaders), ElementsAre(3, 3, 0));
  broker(cluster, 3).state = BrokerState::starting;
  EXPECT_TRUE(plan(cluster, even_all).empty());
  EXPECT_TRUE(plan(cluster, even_all).is_waiting());
}

TEST(Planner, gives_no_leadership_to_a_replica_with_only_the_tail_of_the_log) {
  Cluster cluster = brokers(3);
  for (int i = 0; i < 6; ++i)
    add_partition(cluster, "t", {1, 2, 3}, 10 * gib).replicas[1].bytes = gib;
  EXPECT_THAT(column(plan(cluster, even_all).after, &BrokerLoad::leaders), ElementsAre(3, 0, 3));
}

TEST(Planner, sheds_a_full_disk_below_the_limit_of_targets) {
  Cluster cluster = brokers(3);
  for (int i = 0; i < 86; ++i) add_partition(cluster, "t", {1}, 10 * gib);
  for (int i = 0; i < 78; ++i) add_partition(cluster, "u", {2}, 10 * gib);
  const Plan made = plan(cluster, {});
  EXPECT_NEAR(made.after[0].disk_percent.value(), 79.5, 0.6);
  EXPECT_LE(made.after[1].disk_percent.value(), 80);
  EXPECT_EQ(made.moves.at(0).reason, Reason::full_disk);
  apply(cluster, made);
  EXPECT_TRUE(plan(cluster, {}).empty());
}

TEST(Planner, stalls_if_all_disks_are_full_or_one_partition_fills_any) {
  Cluster full = brokers(2);
  for (int i = 0; i < 18; ++i) add_partition(full, "t", {i % 2 + 1}, 100 * gib);
  Cluster giant = brokers(2);
  add_partition(giant, "t", {1}, 900 * gib);
  for (const Cluster& cluster : {full, giant}) {
    const Plan made = plan(cluster, even_all);
    EXPECT_TRUE(made.empty());
    EXPECT_EQ(made.obstacles.at(0).cause, Cause::no_room);
  }
}

TEST(Planner, balances_small_logs_on_a_disk_that_other_files_fill) {
  Cluster cluster = brokers(4);
  add_striped(cluster, "t", std::vector(12, 10 * mib));
  for (Broker& one : cluster.brokers) one.directories[0].other_bytes = 950 * gib;
  EXPECT_TRUE(plan(cluster, {}).obstacles.empty());
  EXPECT_THAT(replicas_after(plan(cluster, filling(4))), Each(9));
}

TEST(Planner, gives_no_share_to_the_one_broker_whose_disk_other_files_fill) {
  Cluster cluster = brokers(4);
  add_striped(cluster, "t", std::vector(12, 10 * mib));
  broker(cluster, 4).directories[0].other_bytes = 900 * gib;
  const Plan made = plan(cluster, filling(4));
  EXPECT_TRUE(made.empty());
  EXPECT_FALSE(made.is_waiting());
  EXPECT_THAT(describe(made.obstacles.at(0)), ::testing::HasSubstr("other files fill its disks"));
}

TEST(Planner, repairs_onto_a_disk_that_other_files_fill_only_if_there_is_no_other) {
  for (const int count : {4, 5}) {
    Cluster cluster = brokers(count);
    add_striped(cluster, "t", std::vector(12, 10 * mib));
    broker(cluster, 4).directories[0].other_bytes = 900 * gib;
    broker(cluster, 3).is_drained = true;
    EXPECT_EQ(replicas_after(plan(cluster, {})).at(3), count == 4 ? 12 : 0);
  }
}

TEST(Planner, places_nothing_in_a_cordoned_directory_and_moves_nothing_out) {
  Cluster cluster = brokers(4);
  add_striped(cluster, "t", std::vector(12, gib));
  broker(cluster, 4).directories[0].accepts = false;
  broker(cluster, 1).directories[0].accepts = false;
  EXPECT_TRUE(plan(cluster, even_all).empty());
}

TEST(Planner, reserves_room_in_each_directory_of_a_target) {
  Cluster cluster = brokers(2);
  broker(cluster, 2).directories = {{.path = "/a", .total_bytes = 100 * gib},
                                    {.path = "/b", .total_bytes = 200 * gib}};
  broker(cluster, 1).is_drained = true;
  for (int i = 0; i < 4; ++i) add_partition(cluster, "t", {1}, 70 * gib);
  const Plan made = plan(cluster, {});
  std::multiset<std::string> paths;
  for (const Move& move : made.moves) paths.insert(move.transfers.at(0).path);
  EXPECT_THAT(paths, ElementsAre("/a", "/b", "/b"));
  EXPECT_EQ(only_cause(made), Cause::no_room);
}

TEST(Planner, evens_out_and_drains_the_directories_of_one_broker) {
  Cluster cluster = brokers(2);
  broker(cluster, 1).directories.push_back({.path = "/b", .total_bytes = 1'000 * gib});
  for (int i = 0; i < 10; ++i) add_partition(cluster, "t", {1, 2}, 10 * gib);
  EXPECT_EQ(plan(cluster, {.directories = {.all = true}}).directory_moves.size(), 5u);
  broker(cluster, 1).directories[0].is_drained = true;
  const Plan drain = plan(cluster, {});
  EXPECT_EQ(drain.directory_moves.size(), 10u);
  EXPECT_TRUE(drain.moves.empty());
}

TEST(Planner, rebuilds_the_replicas_of_a_lost_directory_on_another_broker) {
  Cluster cluster = brokers(3);
  add_partition(cluster, "t", {1, 2}).replicas[0] = {
      .broker = BrokerId(1), .is_in_sync = false, .is_offline = true};
  EXPECT_TRUE(plan(cluster, {}).empty());
  broker(cluster, 1).has_lost_directory = true;
  EXPECT_THAT(replicas_after(plan(cluster, {})), ElementsAre(0, 1, 1));
}

}  // namespace
}  // namespace cairn::balance::testing
