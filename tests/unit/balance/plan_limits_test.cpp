// SPDX-License-Identifier: Apache-2.0
// What the planner does about racks that return or are missing, shared file systems, and unhealthy
// disks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "clusters.hpp"

namespace cairn::balance::testing {
namespace {

Cluster in_racks(const std::vector<std::string>& racks) {
  Cluster cluster;
  for (const std::string& rack : racks) add_broker(cluster, rack);
  return cluster;
}

/// Rack c was lost, and its replicas were rebuilt in rack a.
Cluster repaired_without_rack_c() {
  Cluster cluster = in_racks({"a", "b", "c", "a"});
  for (int i = 0; i < 6; ++i) add_partition(cluster, "t", {1, 2, 4}, gib);
  return cluster;
}

TEST(PlanForRacks, gives_a_returned_rack_its_replicas_outside_a_round) {
  const Cluster cluster = repaired_without_rack_c();
  EXPECT_TRUE(plan(cluster, {}).empty());
  const Plan made = plan(cluster, {.returned = {BrokerId(3)}});
  ASSERT_EQ(made.moves.size(), 6U);
  for (const Move& move : made.moves) {
    EXPECT_EQ(move.reason, Reason::racks);
    EXPECT_THAT(move.to, ::testing::IsSupersetOf({BrokerId(2), BrokerId(3)}));
  }
}

TEST(PlanForRacks, names_a_returned_rack_without_room) {
  Cluster cluster = repaired_without_rack_c();
  broker(cluster, 3).directories.front().total_bytes = gib;
  const Plan made = plan(cluster, {.returned = {BrokerId(3)}});
  ASSERT_EQ(made.obstacles.size(), 1U);
  EXPECT_EQ(made.obstacles.front().cause, Cause::no_room);
}

TEST(PlanForRacks, moves_no_replica_from_a_rack_of_its_own_to_a_broker_without_one) {
  Cluster cluster = in_racks({"a", "b", "c", ""});
  add_striped(cluster, "t", std::vector<std::int64_t>(12, gib));
  EXPECT_EQ(plan(cluster, filling(4)).bytes_to_copy(), 0);
}

TEST(PlanForRacks, names_a_target_that_is_only_down) {
  Cluster cluster = brokers(4);
  add_partition(cluster, "t", {1, 2, 3});
  broker(cluster, 3).is_drained = true;
  broker(cluster, 4).state = BrokerState::down;
  EXPECT_THAT(describe(plan(cluster, {}).obstacles.at(0)),
              ::testing::HasSubstr("broker 4 could take the replica, but is down"));
}

/// A full broker, and a new one with three directories on a file system of 100 GiB.
Cluster with_shared_volume() {
  Cluster cluster = brokers(2);
  for (int i = 0; i < 40; ++i) add_partition(cluster, "t", {1}, 10 * gib);
  broker(cluster, 2).directories.clear();
  for (const char* path : {"/a", "/b", "/c"})
    broker(cluster, 2).directories.push_back({.path = path, .total_bytes = 100 * gib, .volume = 7});
  return cluster;
}

TEST(PlanForVolumes, fills_a_shared_file_system_once) {
  const Plan made = plan(with_shared_volume(), filling(2));
  EXPECT_GE(made.bytes_to_copy(), 70 * gib);
  EXPECT_LE(made.bytes_to_copy(), 80 * gib);
}

TEST(PlanForVolumes, leaves_room_for_the_journal_of_each_directory_W7) {
  constexpr std::int64_t mib = 1 << 20;
  Cluster cluster = brokers(2);
  for (int i = 0; i < 400; ++i) add_partition(cluster, "t", {1}, mib);
  broker(cluster, 2).directories.clear();
  for (const char* path : {"/a", "/b", "/c"})
    broker(cluster, 2).directories.push_back({.path = path, .total_bytes = 100 * mib, .volume = 7});
  const Plan made = plan(cluster, filling(2));
  EXPECT_GE(made.bytes_to_copy(), 65 * mib);
  EXPECT_LE(made.bytes_to_copy(), 70 * mib);
}

TEST(PlanForVolumes, keeps_even_empty_replicas_off_a_disk_that_other_files_have_filled) {
  Cluster cluster = brokers(3);
  for (int i = 0; i < 6; ++i) add_partition(cluster, "t", {1}, 0);
  add_partition(cluster, "t", {3}, 0);
  Directory& full = broker(cluster, 3).directories.front();
  full.other_bytes = full.total_bytes;
  const Plan made = plan(cluster, filling(3));
  ASSERT_EQ(made.moves.size(), 1U);
  EXPECT_EQ(made.moves.front().reason, Reason::full_disk);
}

TEST(PlanForVolumes, waits_for_the_files_of_replicas_that_have_left) {
  Cluster cluster = with_shared_volume();
  broker(cluster, 2).directories.front().freeing_bytes = 75 * gib;
  const Plan made = plan(cluster, filling(2));
  EXPECT_EQ(made.bytes_to_copy(), 0);
  EXPECT_TRUE(made.is_waiting());
}

/// Three full brokers, and broker 4, whose disk is unhealthy.
Cluster with_unhealthy_receiver() {
  Cluster cluster = brokers(4);
  add_striped(cluster, "t", std::vector<std::int64_t>(20, gib));
  broker(cluster, 4).directories.front().set_unhealthy();
  return cluster;
}

TEST(PlanForDisks, waits_for_a_receiver_with_an_unhealthy_disk_W5) {
  for (const Goals& goals : {filling(4), Goals{.receivers = {.all = true}}}) {
    const Plan made = plan(with_unhealthy_receiver(), goals);
    EXPECT_EQ(made.bytes_to_copy(), 0);
    ASSERT_TRUE(made.is_waiting());
    EXPECT_THAT(describe(made.obstacles.at(0)),
                ::testing::HasSubstr("broker 4 receives its share once its log directory /a"));
  }
}

TEST(PlanForDisks, fills_the_other_receivers_meanwhile) {
  Cluster cluster = with_unhealthy_receiver();
  add_broker(cluster);
  EXPECT_GT(plan(cluster, {.receivers = {.ids = {BrokerId(4), BrokerId(5)}}}).bytes_to_copy(), 0);
}

TEST(PlanForDisks, waits_neither_outside_a_round_nor_for_a_cordoned_directory) {
  Cluster cluster = with_unhealthy_receiver();
  EXPECT_FALSE(plan(cluster, {}).is_waiting());
  Directory& directory = broker(cluster, 4).directories.front();
  directory = {.path = "/a", .accepts = false};
  directory.set_unhealthy();
  EXPECT_FALSE(plan(cluster, filling(4)).is_waiting());
}

}  // namespace
}  // namespace cairn::balance::testing
