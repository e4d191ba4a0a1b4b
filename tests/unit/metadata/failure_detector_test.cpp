// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/metadata/failure_detector.hpp>

namespace cairn::metadata {
namespace failure_detector_test {

using namespace std::chrono_literals;

/// Node 1 monitors the brokers as an actor would. It checks at the times that the detector returns,
/// and sees only the events that a test injects.
class FailureDetection : public ::testing::Test {
 protected:
  explicit FailureDetection(int brokers = 3) {
    for (int id = 1; id <= brokers; ++id) nodes.emplace_back(id);
    for (const BrokerId id : nodes) detector.responded(id, now);
  }

  void look() {
    const auto orders = detector.look(nodes, now);
    next = orders.next;
    for (const BrokerId id : orders.to_probe) probed.push_back(id.value());
    for (const auto& one : orders.lost) {
      lost.emplace(one.id.value(), now - began);
      why = one.why;
      std::erase(nodes, one.id);
    }
  }
  /// Advances time. Only the nodes in `alive` keep sending messages.
  void pass(Duration duration, std::vector<int> alive) {
    for (const Instant end = now + duration; now < end;) {
      look();
      for (Instant at = now; at < next; at += 10ms) {
        for (const int id : alive) detector.heard(BrokerId(id), at);
      }
      now = next;
    }
  }

  const Instant began{1h};
  Instant now = began, next = began;
  FailureDetector detector{BrokerId(1)};
  std::vector<BrokerId> nodes;
  std::vector<int> probed;
  std::map<int, Duration> lost;
  std::string_view why;
};

class FiveBrokers : public FailureDetection {
 protected:
  FiveBrokers() : FailureDetection(5) {}
};

TEST_F(FailureDetection, a_silent_process_is_lost_after_a_second) {
  pass(5s, {3});
  ASSERT_EQ(lost.size(), 1u);
  EXPECT_GE(lost.at(2), 1s);
  EXPECT_LE(lost.at(2), 1100ms);
  EXPECT_EQ(why, "it has stopped sending requests and does not respond to probes");
  EXPECT_EQ(std::ranges::count(probed, 3), 0) << "who speaks need not be asked";
}

TEST_F(FailureDetection, a_node_that_waits_for_this_one_is_not_lost) {
  detector.waits(BrokerId(2));
  pass(10s, {3});
  EXPECT_TRUE(lost.empty());
  detector.expect(BrokerId(2), now);
  pass(2s, {3});
  EXPECT_EQ(lost.size(), 1u);
}

/// For example, a node whose disk delays its fetches for seconds.
TEST_F(FailureDetection, a_node_whose_process_responds_is_not_lost_L40) {
  for (int i = 0; i < 20; ++i) {
    pass(500ms, {3});
    detector.responded(BrokerId(2), now);
  }
  EXPECT_TRUE(lost.empty());
  EXPECT_GE(std::ranges::count(probed, 2), 10);
}

/// Its address was never reached, so it may be unroutable from here.
TEST_F(FailureDetection, silence_proves_nothing_where_no_question_ever_arrived) {
  nodes.emplace_back(4);
  detector.heard(BrokerId(4), now);
  pass(8s, {2, 3});
  EXPECT_TRUE(lost.empty());
  detector.accepted(BrokerId(4));  // the kernel accepts for a stopped process
  pass(1s, {2, 3});
  EXPECT_TRUE(lost.contains(4));
}

TEST_F(FailureDetection, no_node_is_lost_when_all_are_slow_L40) {
  for (int i = 0; i < 20; ++i) {
    pass(700ms, {});
    detector.heard(BrokerId(2), now);
    pass(700ms, {});
    detector.heard(BrokerId(3), now);
  }
  EXPECT_TRUE(lost.empty());
}

TEST_F(FailureDetection, where_all_are_silent_it_is_the_network_of_this_node) {
  pass(8s, {});
  EXPECT_TRUE(lost.empty());
}

TEST_F(FiveBrokers, two_may_be_lost_at_once_and_no_third) {
  pass(2s, {3, 4});
  EXPECT_EQ(lost.size(), 2u);
  pass(5s, {3});
  EXPECT_EQ(lost.size(), 2u) << "most are silent now";
}

/// The detector's node was paused or starved of CPU. With only one other node, the median cannot
/// reveal that.
TEST_F(FailureDetection, the_time_in_which_it_stood_still_itself_does_not_count_L40) {
  std::erase(nodes, BrokerId(3));
  pass(900ms, {});
  now += 13s;
  look();
  detector.heard(BrokerId(2), now + 50ms);  // what had arrived meanwhile is read now
  pass(200ms, {2});
  EXPECT_TRUE(lost.empty());
}

TEST_F(FailureDetection, a_process_whose_address_refuses_has_ended) {
  detector.miss(BrokerId(2), now, 200ms);
  look();
  EXPECT_EQ(probed, std::vector{2});
  detector.refused(BrokerId(2), now);
  now += 1ms;
  look();
  EXPECT_TRUE(lost.contains(2));
  EXPECT_EQ(why, "its process has exited");
}

/// Its partitions must not move to another node that has exited too.
TEST_F(FailureDetection, whoever_has_ended_waits_until_it_is_known_of_all_that_are_missing) {
  detector.miss(BrokerId(2), now, 200ms);
  detector.miss(BrokerId(3), now, 200ms);
  detector.refused(BrokerId(2), now);
  look();
  EXPECT_TRUE(lost.empty());
  detector.refused(BrokerId(3), now);
  look();
  EXPECT_EQ(lost.size(), 2u);
}

TEST_F(FailureDetection, a_closed_connection_and_a_silent_address_are_enough) {
  detector.miss(BrokerId(2), now, 200ms);
  pass(300ms, {3});
  EXPECT_LE(lost.at(2), 225ms);
  EXPECT_EQ(why, "it is not responding and its address is unreachable");
}

TEST_F(FailureDetection, a_closed_connection_proves_nothing_of_one_that_comes_back) {
  detector.miss(BrokerId(2), now, 200ms);
  pass(100ms, {3});
  detector.heard(BrokerId(2), now);
  pass(700ms, {3});
  EXPECT_TRUE(lost.empty());
}

/// The successor fetches metadata before it may register: that is not the old process.
TEST_F(FailureDetection, a_successor_does_not_speak_for_the_process_before) {
  detector.ended(BrokerId(2), now);
  detector.heard(BrokerId(2), now);
  detector.responded(BrokerId(2), now);
  look();
  EXPECT_TRUE(lost.contains(2));
}

TEST_F(FailureDetection, distinguishes_a_restart_from_a_crash) {
  detector.ended(BrokerId(2), now);
  detector.refused(BrokerId(3), now);
  const auto orders = detector.look(nodes, now);
  ASSERT_EQ(orders.lost.size(), 2U);
  EXPECT_TRUE(orders.lost[0].restarted);
  EXPECT_FALSE(orders.lost[1].restarted);
}

TEST_F(FailureDetection, what_was_known_of_a_leader_before_counts_for_its_broker) {
  detector.begin(now);
  detector.suspect(BrokerId(2), now - 900ms);
  detector.miss(BrokerId(2), now, 500ms);
  detector.accepted(BrokerId(2));
  pass(300ms, {3});
  EXPECT_LE(lost.at(2), 150ms);
}

TEST_F(FailureDetection, a_node_that_may_pause_is_lost_only_when_its_process_has_ended) {
  detector.allow_pauses({BrokerId(3)});
  pass(8s, {2});
  EXPECT_TRUE(probed.empty());
  detector.miss(BrokerId(3), now, 200ms);
  pass(8s, {2});
  EXPECT_FALSE(probed.empty());
  EXPECT_TRUE(lost.empty());
  detector.refused(BrokerId(3), now);
  look();
  EXPECT_TRUE(lost.contains(3));
}

}  // namespace failure_detector_test
}  // namespace cairn::metadata
