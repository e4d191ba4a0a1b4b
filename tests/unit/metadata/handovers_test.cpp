// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <cairn/metadata/handovers.hpp>

#include "balanced_cluster.hpp"

namespace cairn::metadata {
namespace {

/// One partition on the brokers 1 and 2, of which 1 leads. All three brokers hand over.
struct Handover : ::testing::Test {
  testing::BalancedCluster cluster{3};

  void SetUp() override {
    for (int id = 1; id <= 3; ++id) {
      Broker broker = *cluster.image.broker(BrokerId(id));
      broker.features[std::string(handover_feature.name)] = {};
      cluster.apply_all({to_record(broker, cluster.image.metadata_version())});
    }
    auto wanted = testing::Cluster::wanted("t", -1, -1);
    wanted.assignments.push_back({.partition_index = 0, .broker_ids = {1, 2}});
    cluster.create({wanted});
  }

  const Partition& state() const { return *cluster.image.topic("t")->partition(PartitionIndex(0)); }

  ErrorCode elect(ElectionProgress& progress) {
    protocol::ElectLeadersRequest request;
    request.topic_partitions.reset();
    const auto decision = elect_leaders(cluster.image, cluster.server, request, {}, &progress);
    cluster.apply_all(decision.records);
    return decision.response.replica_election_results.at(0).partition_result.at(0).error_code;
  }

  enum class Kind : std::uint8_t { isr_change, handover };
  void propose(const std::vector<int>& isr, Kind kind) {
    ProposedPartition proposed;
    proposed.leader_epoch = state().leader_epoch.value();
    proposed.partition_epoch = state().partition_epoch;
    for (const int id : isr) proposed.new_isr_with_epochs.push_back({.broker_id = id});
    if (kind == Kind::handover) mark_as_handover(proposed);
    protocol::AlterPartitionRequest request;
    request.broker_id = 1;
    request.broker_epoch = cluster.image.broker(BrokerId(1))->epoch.value();
    request.topics.push_back({.topic_id = cluster.image.topic("t")->id, .partitions = {proposed}});
    cluster.apply_all(alter_partition(cluster.image, cluster.server, request, 3).records);
  }
};

TEST_F(Handover, elects_the_preferred_replica_only_on_the_leaders_word) {
  cluster.reassign_manually("t", 0, {2, 1});
  ElectionProgress progress;
  EXPECT_EQ(elect(progress), ErrorCode::request_timed_out);
  propose({1, 2}, Kind::isr_change);
  EXPECT_EQ(state().leader, BrokerId(1));
  propose({1, 2}, Kind::handover);
  EXPECT_EQ(state().leader, BrokerId(2));
  EXPECT_EQ(elect(progress), ErrorCode::none);
  EXPECT_FALSE(progress.is_waiting);
}

TEST_F(Handover, needs_an_order_of_the_same_partition_epoch) {
  cluster.reassign_manually("t", 0, {2, 1});
  ElectionProgress progress;
  elect(progress);
  propose({1}, Kind::isr_change);
  propose({1, 2}, Kind::isr_change);
  propose({1, 2}, Kind::handover);
  EXPECT_EQ(state().leader, BrokerId(1));
}

TEST_F(Handover, ends_a_reassignment_that_removes_the_leader) {
  cluster.reassign_manually("t", 0, {3, 2});
  propose({1, 2, 3}, Kind::isr_change);
  EXPECT_TRUE(awaits_removal_of_leader(state()));
  propose({1, 2, 3}, Kind::handover);
  EXPECT_THAT(state().replicas, ::testing::ElementsAre(BrokerId(3), BrokerId(2)));
}

TEST_F(Handover, is_not_awaited_from_a_leader_that_has_failed) {
  cluster.reassign_manually("t", 0, {2});
  EXPECT_TRUE(awaits_removal_of_leader(state()));
  cluster.stop(1);
  EXPECT_THAT(state().replicas, ::testing::ElementsAre(BrokerId(2)));
}

TEST(SettledFactor, is_that_before_the_reassignment_unless_it_ends_lower) {
  EXPECT_EQ(settled_factor(2, 1, 1), 1U);
  EXPECT_EQ(settled_factor(3, 2, 0), 1U);
  EXPECT_EQ(settled_factor(4, 1, 1), 3U);
  EXPECT_EQ(settled_factor(3, 1, 2), 1U);  // a move of one replica that got another target
}

}  // namespace
}  // namespace cairn::metadata
