// SPDX-License-Identifier: Apache-2.0
#include <cairn/diagnosis/stop_check.hpp>

#include "scene.hpp"

namespace cairn::diagnosis {
namespace {

class StopCheck : public Scene {
 protected:
  StopCheck() {
    for (const BrokerId id : ids({1, 2, 3})) {
      followers().voters.insert(id);
      followers().nodes.insert(id);
      seen.writable[id] = {orders(0), orders(1), orders(2)};
    }
  }

  MetadataFollowers& followers() { return *seen.followers; }
  std::vector<StopRisk> risks(std::initializer_list<int> nodes) {
    seen.status = facts.status;
    return stop_risks(seen, {nodes.begin(), nodes.end()});
  }
  bool is_unknown(int node) {
    const std::vector<StopRisk> all = risks({node});
    return all.size() == 1 && all[0].kind == StopRisk::Kind::unknown_state &&
           !all[0].is_unavoidable && !describe(all[0]).empty();
  }
  void end_fetches(int id) {
    followers().voters.erase(BrokerId(id));
    followers().nodes.erase(BrokerId(id));
  }
  void fail_fetches(int follower, int leader, const TopicPartition& id = {}) {
    facts.status.storage.failing_fetches[{BrokerId(follower), BrokerId(leader), id}] = {};
  }
  void take_down(int id) {
    fence(id);
    for (std::size_t i = 0; i < 3; ++i) {
      std::erase(partition(i).isr, BrokerId(id));
      partition(i).leader = partition(i).isr.front();
    }
    end_fetches(id);
  }

  StopFacts seen{.followers = MetadataFollowers(), .source = BrokerId(1)};
};

TEST_F(StopCheck, allows_one_of_three_nodes) {
  EXPECT_THAT(risks({2}), IsEmpty());
  const std::vector<StopRisk> two = risks({2, 3});
  ASSERT_EQ(two.size(), 4U);
  EXPECT_EQ(two.front().kind, StopRisk::Kind::quorum);
  EXPECT_TRUE(std::ranges::all_of(two, &StopRisk::is_unavoidable));
}

TEST_F(StopCheck, refuses_a_second_node_and_allows_the_broken_one) {
  take_down(3);
  EXPECT_THAT(risks({3}), IsEmpty());
  const std::vector<StopRisk> second = risks({2});
  ASSERT_EQ(second.size(), 4U);
  EXPECT_TRUE(std::ranges::none_of(second, &StopRisk::is_unavoidable));
  EXPECT_THAT(describe(second.back()), HasSubstr("orders-2 would reject acks=all writes"));
}

TEST_F(StopCheck, does_not_count_on_a_replica_that_is_silent_corrupt_or_cut_off) {
  const ClusterStatus healthy = facts.status;
  facts.status.silent[BrokerId(3)] = "refused";
  EXPECT_EQ(risks({2}).size(), 4U);
  facts.status = healthy;
  facts.status.storage.damaged[BrokerId(3)][orders(1)].first_corrupt = Offset(5);
  EXPECT_EQ(risks({2}).size(), 1U);
  facts.status = healthy;
  end_fetches(3);
  EXPECT_EQ(risks({2}).size(), 4U);
}

TEST_F(StopCheck, needs_a_node_that_only_the_command_cannot_reach_STOP1) {
  facts.status.silent[BrokerId(2)] = "refused";
  seen.refusing = {BrokerId(2)};
  seen.writable.erase(BrokerId(2));
  EXPECT_THAT(risks({2}), IsEmpty());
  take_down(3);
  ASSERT_EQ(risks({2}).size(), 4U);
  EXPECT_EQ(risks({2}).front().kind, StopRisk::Kind::quorum);
}

TEST_F(StopCheck, needs_a_leader_that_lacks_the_listener_of_the_command) {
  partition(0).leader = no_broker;
  partition(0).isr = ids({2});
  EXPECT_THAT(risks({2}), IsEmpty());
  facts.status.cluster.brokers.erase(facts.status.cluster.brokers.begin() + 1);
  EXPECT_EQ(risks({2}).at(0).partition, orders(0));
}

TEST_F(StopCheck, counts_a_full_directory_only_for_its_own_replicas_STOP2) {
  facts.status.storage.directories = {{.broker = BrokerId(3), .state = log::DiskState::full}};
  EXPECT_THAT(risks({2}), IsEmpty());
  seen.writable[BrokerId(3)].erase(orders(1));
  ASSERT_EQ(risks({2}).size(), 1U);
  EXPECT_EQ(risks({2}).front().partition, orders(1));
  seen.writable.erase(BrokerId(3));
  EXPECT_EQ(risks({2}).size(), 3U);
}

TEST_F(StopCheck, does_not_count_on_a_follower_whose_fetches_fail_STOP7) {
  fail_fetches(3, 1);
  EXPECT_THAT(risks({3}), IsEmpty());
  // Broker 1 leads orders-0, and may become the leader of orders-1. Broker 3 leads orders-2.
  ASSERT_EQ(risks({2}).size(), 2U);
  EXPECT_FALSE(risks({2}).front().is_unavoidable);
  EXPECT_THAT(describe(risks({2}).front()), HasSubstr("the replica fetches of node 3 fail"));
  ASSERT_EQ(risks({1}).size(), 1U);
  EXPECT_EQ(risks({1}).front().partition, orders(0));
}

TEST_F(StopCheck, allows_a_leader_from_which_no_follower_can_fetch) {
  fail_fetches(2, 1);
  fail_fetches(3, 1);
  EXPECT_THAT(risks({1}), IsEmpty());
}

TEST_F(StopCheck, counts_on_a_failing_follower_as_the_only_replica) {
  facts.status.min_isr["orders"] = 1;
  fail_fetches(1, 3);
  fail_fetches(3, 1);
  EXPECT_THAT(risks({2}), IsEmpty());
}

TEST_F(StopCheck, counts_a_rejected_fetch_only_for_its_partition) {
  fail_fetches(3, 1, orders(0));
  ASSERT_EQ(risks({2}).size(), 1U);
  EXPECT_EQ(risks({2}).front().partition, orders(0));
}

TEST_F(StopCheck, needs_a_broker_with_a_full_directory) {
  facts.status.storage.directories = {{.broker = BrokerId(2), .state = log::DiskState::full}};
  take_down(3);
  EXPECT_EQ(risks({2}).size(), 4U);
}

TEST_F(StopCheck, minds_the_target_of_a_move) {
  partition(0).replicas = {BrokerId(2), BrokerId(1)};
  partition(0).isr = {partition(0).leader = BrokerId(1)};
  facts.status.moves[orders(0)] = {partition(0).replicas, {BrokerId(2)}, {BrokerId(1)}};
  EXPECT_THAT(risks({3}), IsEmpty());
  EXPECT_EQ(risks({2}).at(0).kind, StopRisk::Kind::offline);
  facts.status.silent[BrokerId(2)] = "no response";
  EXPECT_EQ(risks({2}).at(0).kind, StopRisk::Kind::offline);
}

TEST_F(StopCheck, waits_for_the_balancer_to_spread_replicas) {
  facts.status.awaits_share = true;
  for (const StopRisk& risk : risks({2, 3}))
    EXPECT_EQ(risk.is_unavoidable, risk.kind == StopRisk::Kind::quorum);
}

TEST_F(StopCheck, allows_only_a_fenced_and_stopped_broker_without_a_controller_STOP3) {
  facts.status.quorum->leader = no_broker;
  facts.status.quorum->voters.pop_back();
  EXPECT_TRUE(is_unknown(1));
  facts.status.silent[BrokerId(3)] = "refused";
  seen.refusing = {BrokerId(2), BrokerId(3)};
  EXPECT_TRUE(is_unknown(3));
  fence(2);
  fence(3);
  EXPECT_TRUE(is_unknown(2));  // a voter
  EXPECT_THAT(risks({3}), IsEmpty());
  seen.refusing.clear();
  EXPECT_TRUE(is_unknown(3));
}

TEST_F(StopCheck, does_not_trust_a_leader_without_a_majority_STOP4) {
  take_down(2);
  take_down(3);
  EXPECT_TRUE(is_unknown(2));
}

TEST_F(StopCheck, does_not_trust_a_broker_with_stale_metadata_STOP5) {
  take_down(3);
  seen.source = BrokerId(3);
  EXPECT_TRUE(is_unknown(3));
  seen.source.reset();
  EXPECT_TRUE(is_unknown(3));
}

TEST_F(StopCheck, permits_nothing_after_a_failed_request) {
  const ClusterStatus healthy = facts.status;
  facts.status.quorum = fail(ErrorCode::request_timed_out, "timed out");
  EXPECT_TRUE(is_unknown(2));
  facts.status = healthy;
  facts.status.min_isr.clear();
  EXPECT_TRUE(is_unknown(2));
  facts.status = healthy;
  facts.status.topics[0].partitions.clear();
  facts.status.topics[0].error = ErrorCode::leader_not_available;
  EXPECT_TRUE(is_unknown(2));
  facts.status = healthy;
  seen.followers = fail(ErrorCode::request_timed_out, "timed out");
  EXPECT_TRUE(is_unknown(2));
}

TEST_F(StopCheck, checks_the_partitions_of_a_cluster_without_a_controller_quorum) {
  facts.status.quorum = fail(ErrorCode::unsupported_version);
  seen.followers = fail(ErrorCode::unsupported_version);
  EXPECT_THAT(risks({2}), IsEmpty());
  EXPECT_EQ(risks({2, 3}).size(), 3U);
}

TEST_F(StopCheck, takes_only_refused_connections_for_a_cluster_that_is_down_STOP6) {
  using Contacts = std::vector<Result<>>;
  const Result<> refused = fail(ErrorCode::network_exception, Cause::refused);
  EXPECT_TRUE(is_cluster_down(Contacts{refused, refused}));
  EXPECT_FALSE(is_cluster_down(Contacts{refused}));
  EXPECT_FALSE(is_cluster_down(Contacts{refused, Result<>()}));
  for (const ErrorCode code : {ErrorCode::network_exception, ErrorCode::request_timed_out,
                               ErrorCode::sasl_authentication_failed})
    EXPECT_FALSE(is_cluster_down(Contacts{refused, Result<>(fail(code))}));
}

TEST_F(StopCheck, agrees_with_health_and_doctor_on_the_wait_for_a_second_replica) {
  fence(2);
  partition(0).leader = no_broker;
  partition(0).isr.clear();
  for (const int id : {1, 2})
    report(1).candidates.push_back({orders(0), BrokerId(id), false, true});
  facts.status.candidates[orders(0)] = report(1).candidates;
  const std::string cause = findings().at(0).cause;
  EXPECT_THAT(cause, HasSubstr("start broker 2"));
  EXPECT_THAT(judge(facts.status).back().what, ::testing::EndsWith(cause));
}

}  // namespace
}  // namespace cairn::diagnosis
