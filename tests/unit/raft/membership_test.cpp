// SPDX-License-Identifier: Apache-2.0
// Changes of the voters: what a leader allows, what a controller without a vote asks for, and both
// together while disks are lost.
#include <fmt/format.h>

#include <cairn/raft/membership.hpp>

#include "storm.hpp"

namespace cairn::raft {
namespace membership_test {

using namespace std::chrono_literals;

constexpr Instant start_time{std::chrono::hours(1)};

ReplicaKey key_of(int id, std::uint64_t directory = 0) {
  return {BrokerId(id), Uuid{1, directory == 0 ? static_cast<std::uint64_t>(id) : directory}};
}

VoterSet voters_of(std::initializer_list<int> ids) {
  std::vector<Voter> voters;
  for (const int id : ids) voters.push_back({key_of(id), {}, 0, 1});
  return VoterSet(std::move(voters));
}

/// Controller 1, which leads alone in its first epoch.
class Membership : public ::testing::Test {
 protected:
  explicit Membership(std::int16_t kraft_version = 1) : node_(make(kraft_version)) {
    node_.start(start_time);
  }
  static Node make(std::int16_t kraft_version) {
    Startup startup;
    startup.voters = {{no_offset, voters_of({1})}};
    startup.kraft_versions = {{no_offset, kraft_version}};
    return Node(testing::settings_of(key_of(1)), std::move(startup), Random(3), start_time);
  }
  Output commit_all() { return node_.flushed(node_.log_end(), node_.generation(), start_time); }
  Output fetch(int id, Instant now = start_time, std::int64_t behind = 0) {
    FetchRequest request;
    request.replica = key_of(id);
    request.epoch = request.last_fetched_epoch = node_.epoch();
    request.fetch_offset = Offset(node_.log_end().value() - behind);
    request.high_watermark = Offset(-1);
    return node_.step(7, request, now);
  }
  ErrorCode add(int id, Instant now = start_time) {
    return code_of(with_voter(node_, {key_of(id), {}, 0, 1}, now));
  }
  ErrorCode remove(const ReplicaKey& key) { return code_of(without_voter(node_, key)); }
  /// Adds the second voter, up to the commit.
  void become_two() {
    commit_all();
    fetch(2);
    node_.change_voters(*with_voter(node_, {key_of(2), {}, 0, 1}, start_time), std::nullopt);
    commit_all();
    fetch(2);
  }

  Node node_;
};

class StaticMembership : public Membership {
 protected:
  StaticMembership() : Membership(0) {}
};

TEST_F(Membership, changes_only_once_the_epoch_has_committed_something) {
  fetch(2);
  EXPECT_EQ(add(2), ErrorCode::request_timed_out);
  EXPECT_EQ(remove(key_of(1)), ErrorCode::request_timed_out);
  commit_all();
  fetch(2);
  EXPECT_EQ(add(2), ErrorCode::none);
}

TEST_F(StaticMembership, is_not_changed_by_request) {
  commit_all();
  fetch(2);
  EXPECT_EQ(add(2), ErrorCode::unsupported_version);
  EXPECT_EQ(remove(key_of(1)), ErrorCode::unsupported_version);
}

TEST_F(Membership, changes_by_one_voter_at_a_time_L13) {
  commit_all();
  fetch(2);
  fetch(3);
  node_.change_voters(*with_voter(node_, {key_of(2), {}, 0, 1}, start_time), std::nullopt);
  EXPECT_EQ(add(3), ErrorCode::request_timed_out);
  EXPECT_EQ(remove(key_of(2)), ErrorCode::request_timed_out);
}

TEST_F(Membership, a_change_rules_at_once_and_is_done_when_the_new_majority_has_it) {
  commit_all();
  fetch(2);
  const Offset before = node_.high_watermark();
  node_.change_voters(*with_voter(node_, {key_of(2), {}, 0, 1}, start_time), std::nullopt);
  EXPECT_EQ(node_.voters().size(), 2u);
  commit_all();
  EXPECT_EQ(node_.high_watermark(), before) << "the old majority is not enough";
  fetch(2);
  EXPECT_EQ(node_.high_watermark(), node_.log_end());
}

TEST_F(Membership, nobody_votes_before_it_has_caught_up) {
  commit_all();
  EXPECT_EQ(add(2), ErrorCode::request_timed_out) << "never seen";
  fetch(2, start_time, 1);
  EXPECT_EQ(add(2), ErrorCode::request_timed_out) << "lacks a record";
  fetch(2);
  EXPECT_EQ(add(2), ErrorCode::none);
  EXPECT_EQ(add(2, start_time + 1min), ErrorCode::request_timed_out) << "silent since";
}

TEST_F(Membership, a_voter_updates_its_own_addresses_only) {
  become_two();
  const Voter moved{key_of(2), {{"A", "new", 1}, {"B", "new", 2}}, 0, 1};
  EXPECT_EQ(code_of(with_updated_voter(node_, {key_of(2, 9), {}, 0, 1})),
            ErrorCode::voter_not_found);
  EXPECT_EQ(code_of(with_updated_voter(node_, {key_of(2), {}, 0, 0})), ErrorCode::invalid_request);
  node_.change_voters(*with_updated_voter(node_, moved), std::nullopt);
  EXPECT_EQ(*node_.voters().find(BrokerId(2)), moved);
  EXPECT_FALSE(
      is_outdated(node_.voters(), {key_of(2), {moved.endpoints[1], moved.endpoints[0]}, 0, 1}));
  EXPECT_EQ(code_of(with_updated_voter(node_, {key_of(2), {}, 0, 1})),
            ErrorCode::request_timed_out);
}

TEST_F(StaticMembership, accepts_a_voters_report_and_stays_as_configured) {
  EXPECT_EQ(*with_updated_voter(node_, {key_of(1), {{"A", "new", 1}}, 0, 1}), node_.voters());
}

TEST_F(Membership, an_id_votes_once) {
  become_two();
  fetch(2);
  EXPECT_EQ(code_of(with_voter(node_, {key_of(2, 77), {}, 0, 1}, start_time)),
            ErrorCode::duplicate_voter);
}

TEST_F(Membership, a_voter_must_know_the_kraft_version) {
  commit_all();
  fetch(2);
  EXPECT_EQ(code_of(with_voter(node_, {key_of(2), {}, 0, 0}, start_time)),
            ErrorCode::invalid_request);
}

TEST_F(Membership, a_voter_is_removed_by_id_and_directory) {
  become_two();
  EXPECT_EQ(remove(key_of(2, 77)), ErrorCode::voter_not_found);
  EXPECT_EQ(remove(key_of(3)), ErrorCode::voter_not_found);
  EXPECT_EQ(remove(key_of(2)), ErrorCode::none);
}

TEST_F(Membership, the_only_voter_stays) {
  commit_all();
  EXPECT_EQ(remove(key_of(1)), ErrorCode::invalid_request);
}

TEST_F(Membership, a_leader_leads_until_its_own_removal_is_committed) {
  become_two();
  node_.change_voters(*without_voter(node_, key_of(1)), std::nullopt);
  commit_all();
  EXPECT_FALSE(is_removed_leader(node_)) << "what it has flushed does not count any more";
  fetch(2);
  EXPECT_EQ(node_.high_watermark(), node_.log_end());
  EXPECT_TRUE(is_removed_leader(node_));
  const Output output = node_.resign(start_time);
  EXPECT_EQ(output.leading, false);
  EXPECT_EQ(output.sends.size(), 1u) << "its successor need not wait";
}

TEST_F(Membership, a_removed_leader_takes_the_epoch_that_it_raised_for_no_loss_of_the_others) {
  become_two();
  const Epoch led = node_.epoch();
  node_.change_voters(*without_voter(node_, key_of(1)), std::nullopt);
  commit_all();
  fetch(2);
  node_.resign(start_time);
  const Instant later = start_time + std::chrono::minutes(1);
  Output asked = node_.tick(later);
  if (asked.sends.empty()) asked = node_.tick(later);
  ASSERT_EQ(asked.sends.size(), 1u);
  ASSERT_GT(node_.epoch(), led);
  FetchResponse response;
  response.error = ErrorCode::unknown_leader_epoch;
  response.leader.epoch = led;  // word of the resignation was lost
  EXPECT_EQ(node_.answered(asked.sends[0].number, response, later).refusal, "");
}

TEST_F(Membership, a_snapshot_has_the_voters_of_its_end) {
  become_two();
  const Offset end = node_.log_end();
  node_.change_voters(*without_voter(node_, key_of(2)), std::nullopt);
  EXPECT_EQ(node_.voters_below(end).size(), 2u);
  EXPECT_EQ(node_.voters_below(node_.log_end()).size(), 1u);
}

TEST_F(StaticMembership, a_snapshot_has_the_kraft_version_of_its_end) {
  const Offset end = node_.log_end();
  node_.change_voters(voters_of({1}), 1);
  EXPECT_EQ(node_.kraft_version_below(end), 0);
  EXPECT_EQ(node_.kraft_version_below(node_.log_end()), 1);
}

constexpr Duration patience = 10s;

TEST(VoteSeeker, asks_for_a_vote_where_its_id_has_none) {
  VoteSeeker seeker(key_of(3), patience);
  const auto step = seeker.next(Epoch(1), {{key_of(1), 0}, {key_of(2), 0}}, start_time);
  EXPECT_TRUE(std::holds_alternative<AskForVote>(step));
}

TEST(VoteSeeker, that_votes_asks_nothing) {
  VoteSeeker seeker(key_of(3), patience);
  EXPECT_TRUE(std::holds_alternative<AskNothing>(
      seeker.next(Epoch(1), {{key_of(3), -1}}, start_time + 1h)));
}

TEST(VoteSeeker, takes_the_place_of_its_lost_disk_once_that_is_silent) {
  VoteSeeker seeker(key_of(3, 77), patience);
  const auto look = [&](std::int64_t last_fetch, Duration after) {
    return seeker.next(Epoch(1), {{key_of(1), 500}, {key_of(3), last_fetch}}, start_time + after);
  };
  EXPECT_TRUE(std::holds_alternative<AskNothing>(look(70'000, 0s)));
  EXPECT_TRUE(std::holds_alternative<AskNothing>(look(70'001, 9s)));
  const auto step = look(69'999, 10s);  // the same, but for rounding
  ASSERT_TRUE(std::holds_alternative<AskForRemoval>(step));
  EXPECT_EQ(std::get<AskForRemoval>(step).old, key_of(3));
}

/// Its machine may be the one that was started by mistake.
TEST(VoteSeeker, never_takes_the_place_of_a_voter_that_lives) {
  VoteSeeker seeker(key_of(3, 77), patience);
  for (int second = 0; second < 100; second += 9) {
    const auto step = seeker.next(Epoch(1), {{key_of(3), second * 1000}}, start_time + 1s * second);
    EXPECT_TRUE(std::holds_alternative<AskNothing>(step)) << second;
  }
}

TEST(VoteSeeker, gives_the_voter_time_to_find_a_new_leader) {
  VoteSeeker seeker(key_of(3, 77), patience);
  seeker.next(Epoch(1), {{key_of(3), -1}}, start_time);
  const auto step = seeker.next(Epoch(2), {{key_of(3), -1}}, start_time + 10s);
  EXPECT_TRUE(std::holds_alternative<AskNothing>(step));
}

/// The actors' part in the quorum of the tests: who does not vote asks the leader, which appends.
class Replacements {
 public:
  explicit Replacements(std::uint64_t seed) : quorum_(3, seed) {}

  testing::Quorum& quorum() { return quorum_; }

  void step(double loss) {
    quorum_.step(loss);
    for (auto& [id, member] : quorum_.members()) {
      if (member.node && is_removed_leader(*member.node)) quorum_.resign(id);
    }
    if (quorum_.random().chance(0.05)) seek();
  }
  /// The voters as committed, and each with the disk that it has now.
  bool all_vote() {
    const auto leader = quorum_.leader();
    if (!leader) return false;
    const Node& node = *quorum_.members().at(*leader).node;
    if (node.voters().size() != 3 || node.voters_offset() >= node.high_watermark()) return false;
    return std::ranges::all_of(quorum_.members(), [&](const auto& entry) {
      return node.voters().contains(entry.second.key);
    });
  }

  std::string describe() {
    std::string text;
    for (const auto& [id, member] : quorum_.members()) {
      const Node& node = *member.node;
      text += fmt::format(
          "\n{} {} role {} epoch {} end {} committed {} leader {} voters at {}:", id,
          member.key.directory.low, node.role().index(), node.epoch(), node.log_end(),
          node.high_watermark(), node.leader().value_or(no_broker), node.voters_offset());
      for (const Voter& voter : node.voters().voters()) {
        text += fmt::format(" {}/{}", voter.key.id, voter.key.directory.low);
      }
    }
    return text;
  }

 private:
  void seek() {
    const auto leader = quorum_.leader();
    const BrokerId id(static_cast<int>(quorum_.random().between(1, 3)));
    const testing::Member& member = quorum_.members().at(id);
    if (!leader || !member.node || member.node->leader() != leader || id == *leader) return;
    const Node& node = *quorum_.members().at(*leader).node;
    std::vector<VoterReport> voters;
    for (const auto& [key, progress] : std::get<Leader>(node.role()).voters) {
      voters.push_back({key, progress.last_fetch.time_since_epoch() / 1ms});
    }
    auto& seeker = seekers_.try_emplace(member.key, member.key, 10s).first->second;
    const MembershipStep step = seeker.next(node.epoch(), voters, quorum_.now());
    Result<VoterSet> next = fail(ErrorCode::none);
    if (const auto* removal = std::get_if<AskForRemoval>(&step)) {
      next = without_voter(node, removal->old);
    } else if (std::holds_alternative<AskForVote>(step)) {
      next = with_voter(node, {member.key, {}, 0, 1}, quorum_.now());
    }
    if (next) quorum_.change_voters(*leader, *std::move(next));
  }

  testing::Quorum quorum_;
  std::map<ReplicaKey, VoteSeeker> seekers_;
};

struct LostDisks : ::testing::TestWithParam<int> {};

/// One after the other, each once the one before votes again; crashes, losses and cuts meanwhile.
TEST_P(LostDisks, cost_no_vote_for_good_and_nothing_that_was_committed) {
  Replacements replacements(static_cast<std::uint64_t>(GetParam()));
  testing::Quorum& quorum = replacements.quorum();
  const int wiped = testing::storm(
      quorum,
      {.rounds = 8000, .wipe = 0.01, .stop = 0.015, .start = 0.15, .cut = 0.155, .heal = 0.20},
      [&] { replacements.step(0.02); }, [&] { return replacements.all_vote(); });
  for (int i = 0; i < 40'000 && !replacements.all_vote() && !HasFailure(); ++i) {
    replacements.step(0);
  }
  EXPECT_TRUE(replacements.all_vote()) << replacements.describe();
  EXPECT_GT(wiped, 0);
}

INSTANTIATE_TEST_SUITE_P(Seeds, LostDisks, ::testing::Range(1, 13));

}  // namespace membership_test
}  // namespace cairn::raft
