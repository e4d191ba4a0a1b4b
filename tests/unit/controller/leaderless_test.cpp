// SPDX-License-Identifier: Apache-2.0
#include "src/controller/leaderless.hpp"

#include <gtest/gtest.h>

namespace cairn::controller {
namespace {

TEST(Leaderless, names_those_that_are_missing_and_how_many_are_needed) {
  EXPECT_EQ(
      why_leaderless({{BrokerId(1)}, {BrokerId(2), "no response"}, {BrokerId(3), "no response"}}),
      "no leader: controllers 2 and 3 cannot be reached (no response); the quorum needs 2 of 3 "
      "voters");
}

TEST(Leaderless, distinguishes_an_election_from_a_leader_that_only_this_node_cannot_reach) {
  EXPECT_EQ(why_leaderless({{BrokerId(1)}, {BrokerId(2)}, {BrokerId(3), "no response"}}),
            "no leader: controller 3 cannot be reached (no response); controllers 1 and 2 have not "
            "elected one yet");
  EXPECT_EQ(
      why_leaderless({{BrokerId(1)}, {BrokerId(2), "", BrokerId(3)}, {BrokerId(3), "no response"}}),
      "no leader: controller 3 cannot be reached (no response); controller 2 follows controller 3");
}

TEST(Leaderless, names_one_voter_or_many_that_have_not_elected_a_leader) {
  EXPECT_EQ(why_leaderless({{BrokerId(1)}}), "no leader: controller 1 has not elected one yet");
  EXPECT_EQ(why_leaderless({{BrokerId(1)}, {BrokerId(2)}, {BrokerId(3)}}),
            "no leader: controllers 1, 2 and 3 have not elected one yet");
}

}  // namespace
}  // namespace cairn::controller
