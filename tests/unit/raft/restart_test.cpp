// SPDX-License-Identifier: Apache-2.0
// Voters restart during or soon after an election, and only a majority returns.
#include <gtest/gtest.h>

#include "quorum.hpp"

namespace cairn::raft {
namespace restart_test {

constexpr BrokerId winner(1), loser(2), third(3);
constexpr Epoch epoch(1);

/// The loser voted for itself and then followed the winner, which is now down. The third voter has
/// neither heard of the victory nor fetched a record, so only the loser can be elected.
void expect_an_election(std::optional<BrokerId> stored_leader) {
  testing::Quorum quorum(3, 1);
  auto& members = quorum.members();
  for (const BrokerId id : {winner, loser, third}) quorum.stop(id);
  members.at(third).durable = {epoch, std::nullopt, members.at(winner).key};
  testing::Member& member = members.at(loser);
  member.durable = {epoch, stored_leader, member.key};
  member.log.push_back({Offset(0), Offset(1), epoch});
  member.durable_end = Offset(1);
  quorum.start(loser);
  quorum.start(third);
  ASSERT_TRUE(quorum.run_until([&] { return quorum.leader() == loser; }));
  EXPECT_GT(member.node->epoch(), epoch);
}

TEST(RestartedLoser, campaigns_in_a_new_epoch) { expect_an_election(winner); }

TEST(RestartedLoser, campaigns_in_a_new_epoch_if_only_its_log_shows_the_defeat) {
  expect_an_election(std::nullopt);
}

TEST(RestartedMajority, elects_a_leader_from_any_state) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    testing::Quorum quorum(3, seed);
    for (int round = 0; round < 20; ++round) {
      const BrokerId absent(static_cast<int>(quorum.random().between(1, 3)));
      for (const BrokerId id : {winner, loser, third}) quorum.start(id);
      quorum.run_until([] { return false; }, static_cast<int>(quorum.random().below(400)), 0.3);
      for (const BrokerId id : {winner, loser, third}) quorum.start(id);
      quorum.stop(absent);
      ASSERT_TRUE(quorum.run_until([&] { return quorum.leader().has_value(); })) << seed;
    }
  }
}

}  // namespace restart_test
}  // namespace cairn::raft
