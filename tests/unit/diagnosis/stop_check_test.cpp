// SPDX-License-Identifier: Apache-2.0
#include <cairn/diagnosis/stop_check.hpp>

#include "scene.hpp"

namespace cairn::diagnosis {
namespace {

class StopCheck : public Scene {
 protected:
  std::vector<StopRisk> risks(std::initializer_list<int> nodes) const {
    return stop_risks(facts.status, {nodes.begin(), nodes.end()});
  }
  void take_down(int id) {
    fence(id);
    for (std::size_t i = 0; i < 3; ++i) {
      std::erase(partition(i).isr, BrokerId(id));
      partition(i).leader = partition(i).isr.front();
    }
    facts.status.quorum->voters.at(static_cast<std::size_t>(id) - 1).last_caught_up = ago(1min);
  }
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

TEST_F(StopCheck, does_not_count_on_a_replica_that_is_silent_full_or_corrupt) {
  const ClusterStatus healthy = facts.status;
  facts.status.silent[BrokerId(3)] = "refused";
  EXPECT_EQ(risks({2}).size(), 4U);
  facts.status = healthy;
  facts.status.storage.directories = {
      {.broker = BrokerId(3), .state = log::DiskState::full, .holds_partitions = true}};
  EXPECT_EQ(risks({2}).size(), 3U);
  facts.status = healthy;
  facts.status.storage.damaged[BrokerId(3)][orders(1)].first_corrupt = Offset(5);
  EXPECT_EQ(risks({2}).size(), 1U);
}

TEST_F(StopCheck, minds_the_target_of_a_move) {
  partition(0).replicas = {BrokerId(2), BrokerId(1)};
  partition(0).isr = {partition(0).leader = BrokerId(1)};
  facts.status.moves[orders(0)] = {partition(0).replicas, {BrokerId(2)}, {BrokerId(1)}};
  EXPECT_THAT(risks({3}), IsEmpty());
  EXPECT_EQ(risks({2}).at(0).kind, StopRisk::Kind::offline);
}

TEST_F(StopCheck, waits_for_the_balancer_to_spread_replicas) {
  facts.status.awaits_share = true;
  for (const StopRisk& risk : risks({2, 3}))
    EXPECT_EQ(risk.is_unavoidable, risk.kind == StopRisk::Kind::quorum);
}

TEST_F(StopCheck, allows_only_nodes_that_are_down_without_a_controller) {
  facts.status.quorum->leader = no_broker;
  facts.status.silent[BrokerId(3)] = "refused";
  EXPECT_THAT(risks({3}), IsEmpty());
  EXPECT_EQ(risks({1}).at(0).kind, StopRisk::Kind::unknown_state);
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
