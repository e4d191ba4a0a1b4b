// SPDX-License-Identifier: Apache-2.0
// When repairs and shares begin.
#include <gmock/gmock.h>

#include "balanced_cluster.hpp"

namespace cairn::metadata {
namespace {

struct BalancerRepairs : ::testing::Test {
  testing::BalancedCluster cluster{5};

  void SetUp() override {
    cluster.create({testing::Cluster::wanted("t", 20, 3)});
    cluster.run(std::chrono::minutes(1));
  }
  void pass(int seconds) { cluster.run(std::chrono::seconds(seconds)); }
  int replicas_on(int id) const {
    int count = 0;
    for (const auto& [topic_id, topic] : cluster.image.topics) {
      for (const auto& [index, partition] : topic->partitions)
        count += partition.has_replica(BrokerId(id)) ? 1 : 0;
    }
    return count;
  }
};

TEST_F(BalancerRepairs, replace_two_unregistered_replicas_of_a_partition) {
  for (const int id : {4, 5}) {
    cluster.stop(id);
    cluster.image.brokers.erase(BrokerId(id));
  }
  pass(20 * 60);
  EXPECT_EQ(replicas_on(4) + replicas_on(5), 0);
}

TEST_F(BalancerRepairs, do_not_begin_if_the_broker_has_returned_since_the_plan) {
  cluster.create({testing::Cluster::assigned("u", {{1, 2}})});
  BalancerOrders orders;
  orders.steps.push_back(
      {.partition = {"u", PartitionIndex(0)},
       .from = testing::ids({1, 2}),
       .to = testing::ids({1, 3}),
       .transfer = {.from = BrokerId(2), .to = BrokerId(3), .reason = balance::Reason::loss}});
  EXPECT_TRUE(carry_out(cluster.image, cluster.server, cluster.status(), orders).empty());
  cluster.stop(2);
  EXPECT_FALSE(carry_out(cluster.image, cluster.server, cluster.status(), orders).empty());
}

TEST_F(BalancerRepairs, wait_again_when_an_outage_of_most_brokers_ends) {
  for (const int id : {3, 4, 5}) cluster.stop(id);
  pass(20 * 60);
  EXPECT_EQ(cluster.status().state.lost.size(), 3U);
  for (const int id : {3, 4, 5}) {
    cluster.start(id);
    pass(60);
  }
  EXPECT_TRUE(cluster.copies.empty());
}

TEST_F(BalancerRepairs, cover_a_topic_that_is_created_on_a_lost_broker) {
  cluster.stop(5);
  pass(20 * 60);
  ASSERT_EQ(replicas_on(5), 0);
  auto wanted = testing::Cluster::wanted("later", -1, -1);
  wanted.assignments.push_back({.partition_index = 0, .broker_ids = {1, 2, 5}});
  cluster.create({wanted});
  pass(60);
  EXPECT_EQ(replicas_on(5), 0);
}

TEST_F(BalancerRepairs, give_a_share_to_a_new_broker_that_stops_early) {
  for (const int absence : {15, 20 * 60}) {
    const int id = static_cast<int>(cluster.image.brokers.size()) + 1;
    cluster.join(id);
    pass(5);
    cluster.stop(id);
    pass(absence);
    cluster.start(id);
    pass(20 * 60);
    EXPECT_GE(replicas_on(id), 8) << absence;
  }
}

TEST_F(BalancerRepairs, leave_the_replication_factor_of_new_partitions_alone) {
  cluster.copy_time = std::chrono::hours(1);
  const Partition& first = *cluster.image.topic("t")->partition(PartitionIndex(0));
  std::vector<BrokerId> target = first.replicas;
  target.back() =
      without({BrokerId(1), BrokerId(2), BrokerId(3), BrokerId(4)}, first.replicas).front();
  cluster.reassign_manually("t", 0, to_numbers(target));
  protocol::CreatePartitionsRequest request;
  request.topics.push_back({.name = "t", .count = 21, .assignments = std::nullopt});
  Random random(1);
  cluster.apply_all(create_partitions(cluster.image, request, random).records);
  EXPECT_EQ(cluster.image.topic("t")->partition(PartitionIndex(20))->replicas.size(), 3U);
}

}  // namespace
}  // namespace cairn::metadata
