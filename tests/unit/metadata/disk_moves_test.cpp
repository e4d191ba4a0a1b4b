// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/reassignments.hpp>

#include "reporting_cluster.hpp"

namespace cairn::metadata::disk_moves_test {

using testing::ids;
using enum log::DiskState;

struct UnhealthyDisks : testing::ReportingCluster {
  UnhealthyDisks() { create(); }

  bool is_excluded(int id) const {
    return is_excluded_from_isr(cluster.image, partition(), partition().isr, BrokerId(id), 2);
  }
  void rejoin(int id) {
    protocol::PartitionChangeRecord change;
    change.topic_id = cluster.image.topic("t")->id;
    change.partition_id = 0;
    change.isr.emplace({id});
    for (const BrokerId member : partition().isr) change.isr->push_back(member.value());
    commit({{std::move(change), 2}});
  }
  void restore(int id) { commit(moves.restore(cluster.image, cluster.server, BrokerId(id))); }
};

struct EachDiskFault : UnhealthyDisks, ::testing::WithParamInterface<log::DiskCondition> {};

TEST_P(EachDiskFault, moves_leadership_and_isr_membership_away_and_back) {
  const BrokerEpoch epoch = broker(1).epoch;
  report(1, GetParam().state, static_cast<int>(GetParam().latency.count()));
  EXPECT_EQ(disk_conditions(broker(1)), (DiskConditions{{disk_of(1), GetParam()}}));
  EXPECT_EQ(broker(1).epoch, epoch);
  EXPECT_TRUE(broker(1).active());
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(partition().isr, ids({2, 3}));
  EXPECT_TRUE(is_excluded(1));

  report(1, healthy, 0);
  EXPECT_FALSE(is_excluded(1));
  restore(1);
  EXPECT_EQ(leader(), 2);
  rejoin(1);
  restore(1);
  EXPECT_EQ(leader(), 1);
}

INSTANTIATE_TEST_SUITE_P(UnhealthyDisks, EachDiskFault,
                         ::testing::Values(log::DiskCondition{slow, std::chrono::milliseconds(300)},
                                           log::DiskCondition{stalled, std::chrono::seconds(3)},
                                           log::DiskCondition{full, {}}));

TEST_F(UnhealthyDisks, a_replica_that_the_minimum_needs_only_loses_leadership) {
  stop(3);
  report(1, slow, 300);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(partition().isr, ids({1, 2}));
}

TEST_F(UnhealthyDisks, an_excluded_replica_may_return_when_another_fails) {
  report(1, slow, 300);
  stop(3);
  EXPECT_FALSE(is_excluded(1));
}

TEST_F(UnhealthyDisks, nothing_moves_to_a_disk_that_is_no_better) {
  const Partition before = partition();
  for (const int id : {2, 3}) report(id, healthy, 200);
  report(1, slow, 300);
  for (const int id : {2, 3}) report(id, healthy, 1000);
  report(1, stalled, 8000);
  for (const int id : {2, 3}) report(id, full, 0, DiskMoves::Moving::postponed);
  report(1, full, 0);
  EXPECT_EQ(partition(), before);
  EXPECT_TRUE(moves.has_applied_moves(BrokerId(1), Offset(0)));
}

TEST_F(UnhealthyDisks, the_first_report_of_equally_slow_disks_moves_nothing) {
  const Partition before = partition();
  for (const int id : {1, 2, 3}) report_once(id, slow, 700);
  report(1, slow, 700);
  EXPECT_EQ(partition(), before);
}

TEST_F(UnhealthyDisks, a_disk_that_responds_again_causes_no_further_moves) {
  const Partition before = partition();
  report(1, stalled, 0);
  report(2, slow, 0);
  EXPECT_EQ(partition(), before);
}

TEST_F(UnhealthyDisks, a_repeated_report_adds_no_record) {
  report(1, slow, 300);
  const Offset after_first = next;
  report(1, slow, 300);
  EXPECT_EQ(next, after_first);
}

TEST_F(UnhealthyDisks, a_stalled_broker_is_behind_until_it_applies_the_moves) {
  report(1, stalled, 3000);
  EXPECT_FALSE(moves.has_applied_moves(BrokerId(1), next - 2));
  EXPECT_TRUE(moves.has_applied_moves(BrokerId(1), next - 1));
  DiskMoves successor;
  successor.start(cluster.image, next);
  EXPECT_FALSE(successor.has_applied_moves(BrokerId(1), next - 1));
  EXPECT_TRUE(successor.has_applied_moves(BrokerId(2), Offset(0)));
}

TEST_F(UnhealthyDisks, a_stalled_broker_is_behind_if_a_fencing_has_moved_its_partitions) {
  const Offset applied = next - 1;
  stop(1);
  beat(1);
  report(1, stalled, 3000);
  EXPECT_FALSE(moves.has_applied_moves(BrokerId(1), applied));
  EXPECT_TRUE(moves.has_applied_moves(BrokerId(1), next - 1));
}

TEST_F(UnhealthyDisks, a_leader_of_an_earlier_release_keeps_its_own_isr_rules) {
  stop(2);
  start(2, Start::clean, Release::earlier);
  rejoin(2);
  report(1, slow, 300);
  EXPECT_EQ(leader(), 2);
  EXPECT_TRUE(partition().in_isr(BrokerId(1)));
}

TEST_F(UnhealthyDisks, elections_prefer_a_healthy_disk) {
  report(2, slow, 300, DiskMoves::Moving::postponed);
  stop(1);
  EXPECT_EQ(leader(), 3);
}

TEST_F(UnhealthyDisks, a_preferred_election_skips_an_unhealthy_disk) {
  stop(3);
  report(1, full, 0);
  protocol::ElectLeadersRequest all;
  all.topic_partitions.reset();
  commit(elect_leaders(cluster.image, cluster.server, all).records);
  EXPECT_EQ(leader(), 2);
}

TEST_F(UnhealthyDisks, new_partitions_avoid_the_broker_unless_they_need_it) {
  report(1, full, 0);
  cluster.create({testing::Cluster::wanted("two", 12, 2), testing::Cluster::wanted("all", 12, 3)});
  for (int index = 0; index < 12; ++index) {
    EXPECT_FALSE(cluster.partition("two", index).has_replica(BrokerId(1)));
    EXPECT_NE(cluster.partition("all", index).leader, BrokerId(1));
  }
}

TEST_F(UnhealthyDisks, a_late_report_of_an_earlier_process_is_rejected) {
  const auto late = condition_report(broker(1), "cluster", {{disk_of(1), {.state = full}}});
  ASSERT_TRUE(is_condition_report(late));
  stop(1);
  start(1);
  const auto decision =
      moves.decide_report(cluster.image, context(), late, DiskMoves::Moving::allowed);
  EXPECT_EQ(decision.response.error_code, ErrorCode::stale_broker_epoch);
  EXPECT_TRUE(decision.records.empty());
}

TEST_F(UnhealthyDisks, the_peer_latency_is_the_median_of_the_other_active_brokers) {
  using std::chrono::milliseconds;
  report(1, healthy, 400);
  EXPECT_EQ(peer_latency(cluster.image, BrokerId(1)), milliseconds(0));
  report(2, healthy, 200);
  EXPECT_EQ(peer_latency(cluster.image, BrokerId(1)), milliseconds(200));
  stop(2);
  stop(3);
  EXPECT_EQ(peer_latency(cluster.image, BrokerId(1)), std::nullopt);
}

/// Broker 4 has caught up to replace the leader, broker 1, which has not handed over yet.
struct BeforeHandover : UnhealthyDisks {
  BeforeHandover() {
    start(4);
    Broker leading = broker(1);
    leading.features[std::string(handover_feature.name)] = {};
    commit({to_record(leading, cluster.image.metadata_version())});
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = "t", .partitions = {{.partition_index = 0, .replicas = {{4, 2, 3}}}}});
    commit(alter_partition_reassignments(cluster.image, cluster.server, request).records);
    rejoin(4);
  }
};

TEST_F(BeforeHandover, an_unhealthy_follower_leaves_and_the_leader_stays) {
  report(2, full, 0);
  EXPECT_EQ(partition().isr, ids({4, 1, 3}));
  EXPECT_EQ(leader(), 1);
  EXPECT_TRUE(awaits_removal_of_leader(partition()));
}

TEST_F(BeforeHandover, an_unhealthy_leader_is_replaced_at_once) {
  report(1, full, 0);
  EXPECT_EQ(partition().replicas, ids({4, 2, 3}));
  EXPECT_EQ(leader(), 4);
}

TEST_F(BeforeHandover, the_leader_does_not_count_for_the_minimum) {
  stop(3);
  report(2, full, 0);
  EXPECT_EQ(partition().isr, ids({4, 1, 2}));
  EXPECT_FALSE(is_excluded(2));
  report(2, LogReport{.evidence = LogEvidence::loss});
  EXPECT_EQ(partition().isr, ids({4, 1, 2}));
}

}  // namespace cairn::metadata::disk_moves_test
