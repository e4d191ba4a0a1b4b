// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "quorum.hpp"

namespace cairn::raft {
namespace recovery_test {

using namespace std::chrono_literals;
using testing::Quorum;

struct Roles {
  BrokerId leader, faulty, other;
};

/// The log and quorum-state are lost, and the directory ID stays.
void corrupt(Quorum& quorum, BrokerId id) {
  const ReplicaKey key = quorum.members().at(id).key;
  quorum.wipe(id);
  quorum.members().at(id).key = key;
  quorum.members().at(id).recovering = true;
}

/// Appends a record and waits for its commit.
bool commit(Quorum& quorum, BrokerId leader, std::uint64_t content) {
  quorum.append(leader, content);
  const testing::Member& member = quorum.members().at(leader);
  return quorum.run_until([&] { return member.committed == Quorum::end_of(member); });
}

Roles elect(Quorum& quorum) {
  const auto is_caught_up = [](const auto& entry) { return entry.second.node->caught_up(); };
  EXPECT_TRUE(
      quorum.run_until([&] { return std::ranges::count_if(quorum.members(), is_caught_up) == 2; }));
  const BrokerId leader = quorum.leader().value_or(BrokerId(1));
  EXPECT_TRUE(commit(quorum, leader, 1));
  return {leader, BrokerId(leader.value() % 3 + 1), BrokerId((leader.value() + 1) % 3 + 1)};
}

/// Every leader appends now and then. Returns whether the member has recovered within `limit`.
bool recovers(Quorum& quorum, BrokerId id, Duration limit, double loss = 0) {
  const Instant deadline = quorum.now() + limit;
  while (quorum.members().at(id).recovering && quorum.now() < deadline) {
    for (auto& [each, member] : quorum.members()) {
      if (member.node && member.node->is_leader()) quorum.append(each, quorum.random().below(1000));
    }
    const Instant next = quorum.now() + 200ms;
    if (!quorum.run_until([&] { return quorum.now() >= next; }, 20'000, loss)) break;
  }
  return !quorum.members().at(id).recovering;
}

TEST(VoterRecovery, catches_up_and_then_votes_again) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Quorum quorum(3, seed);
    const Roles roles = elect(quorum);
    corrupt(quorum, roles.faulty);
    quorum.start(roles.faulty);
    ASSERT_TRUE(recovers(quorum, roles.faulty, 10s)) << seed;
    quorum.stop(roles.leader);
    ASSERT_TRUE(quorum.run_until([&] { return quorum.leader().has_value(); })) << seed;
    EXPECT_TRUE(commit(quorum, *quorum.leader(), 2)) << seed;
  }
}

TEST(VoterRecovery, does_not_elect_a_voter_that_lacks_what_it_had_acknowledged) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Quorum quorum(3, seed);
    const Roles roles = elect(quorum);
    quorum.stop(roles.other);
    ASSERT_TRUE(commit(quorum, roles.leader, 2));
    quorum.stop(roles.leader);
    corrupt(quorum, roles.faulty);
    quorum.start(roles.faulty);
    quorum.start(roles.other);
    const Instant until = quorum.now() + 20s;
    quorum.run_until([&] { return quorum.leader().has_value() || quorum.now() >= until; });
    ASSERT_EQ(quorum.leader(), std::nullopt) << seed;
    quorum.start(roles.leader);
    EXPECT_TRUE(recovers(quorum, roles.faulty, 20s)) << seed;
  }
}

/// A leader that is cut off stays in its epoch for a while, and the faulty voter has forgotten the
/// next one.
TEST(VoterRecovery, neither_ends_with_a_stale_leader_nor_commits_for_it) {
  int stale_leaders = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Quorum quorum(3, seed);
    const BrokerId stale = elect(quorum).leader;
    quorum.cut(stale);
    ASSERT_TRUE(quorum.run_until([&] { return quorum.leader().value_or(stale) != stale; }));
    const BrokerId current = *quorum.leader(), faulty(6 - stale.value() - current.value());
    ASSERT_TRUE(commit(quorum, current, 2));
    stale_leaders += quorum.members().at(stale).node->is_leader() ? 1 : 0;
    quorum.stop(current);
    corrupt(quorum, faulty);
    quorum.heal();
    quorum.start(faulty);
    ASSERT_FALSE(recovers(quorum, faulty, 15s)) << seed;
    quorum.start(current);
    EXPECT_TRUE(recovers(quorum, faulty, 20s)) << seed;
  }
  EXPECT_GT(stale_leaders, 0);
}

TEST(VoterRecovery, keeps_what_is_committed_while_one_voter_after_another_is_corrupted) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const int size = seed % 2 == 0 ? 3 : 5;
    Quorum quorum(size, seed);
    for (int round = 0; round < 8; ++round) {
      const BrokerId id(static_cast<std::int32_t>(quorum.random().between(1, size)));
      quorum.run_until([] { return false; }, static_cast<int>(quorum.random().below(200)), 0.1);
      corrupt(quorum, id);
      quorum.start(id);
      ASSERT_TRUE(recovers(quorum, id, 120s, 0.1)) << seed;
    }
  }
}

/// The rollback is not detected, so the voter starts as usual with an old epoch, role and log.
TEST(VoterRollback, is_overcome_while_the_other_voters_hold_everything) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Quorum quorum(3, seed);
    const Roles roles = elect(quorum);
    const BrokerId id = seed % 2 == 0 ? roles.leader : roles.faulty;
    const auto log = quorum.members().at(id).log;
    const ElectionState election = quorum.members().at(id).durable;
    if (seed % 4 < 2) {
      quorum.resign(roles.leader);
      ASSERT_TRUE(quorum.run_until([&] { return quorum.leader().has_value(); }));
    }
    ASSERT_TRUE(commit(quorum, *quorum.leader(), 2));
    const Offset end = quorum.members().at(*quorum.leader()).committed;
    const auto has_all = [end](const auto& entry) { return entry.second.committed >= end; };
    ASSERT_TRUE(quorum.run_until([&] { return std::ranges::all_of(quorum.members(), has_all); }));
    corrupt(quorum, id);
    testing::Member& member = quorum.members().at(id);
    member.recovering = false;
    member.log = log;
    member.durable = election;
    member.durable_end = Quorum::end_of(member);
    quorum.start(id);
    EXPECT_TRUE(quorum.run_until([&] { return member.committed >= end; })) << seed;
  }
}

}  // namespace recovery_test
}  // namespace cairn::raft
