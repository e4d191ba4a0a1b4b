// SPDX-License-Identifier: Apache-2.0
// A node whose disk is slow: its time runs from when its questions leave, not from when it decided
// to ask them.
#include <gtest/gtest.h>

#include <cairn/raft/node.hpp>

namespace cairn::raft {
namespace slow_test {

using namespace std::chrono_literals;

constexpr Instant start_time{std::chrono::hours(1)};

ReplicaKey key_of(int id) { return {BrokerId(id), Uuid{1, static_cast<std::uint64_t>(1000 + id)}}; }

/// One of three; it led or followed somebody in epoch 5 or nobody at all.
Node node_of_three(std::optional<BrokerId> leader, Offset log_end = Offset(0)) {
  Settings settings;
  settings.self = key_of(1);
  settings.cluster_id = "cluster";
  settings.election_timeout = 1s;
  settings.fetch_timeout = 2s;
  settings.request_timeout = 2s;
  settings.retry_backoff = 20ms;
  Startup startup;
  startup.election = {Epoch(5), leader, std::nullopt};
  startup.log_end = log_end;
  if (log_end > Offset(0)) startup.epochs.assign(Epoch(5), Offset(0));
  startup.voters = {
      {no_offset, VoterSet({{key_of(1), {}, 0, 1}, {key_of(2), {}, 0, 1}, {key_of(3), {}, 0, 1}})}};
  return Node(settings, std::move(startup), Random(3), start_time);
}

const Send& sent_to(const Output& output, int id) {
  const auto at = std::ranges::find(output.sends, BrokerId(id), &Send::to);
  EXPECT_NE(at, output.sends.end());
  return *at;
}

Output grant(Node& node, const Output& asked, int id, Instant now) {
  VoteResponse consent;
  consent.leader = {no_broker, node.epoch(), {}};
  consent.granted = true;
  return node.answered(sent_to(asked, id).number, consent, now);
}

/// The output in which it became a candidate, at that time.
Output become_candidate(Node& node, Instant now) {
  node.start(start_time);
  const Output pre_votes = node.tick(now);
  EXPECT_TRUE(std::holds_alternative<Prospective>(node.role()));
  node.carried_out(0s);
  Output votes = grant(node, pre_votes, 2, now);
  EXPECT_TRUE(std::holds_alternative<Candidate>(node.role()));
  return votes;
}

TEST(SlowDisk, a_candidate_waits_for_votes_from_when_it_asked) {
  Node node = node_of_three(std::nullopt);
  const Instant decided = start_time + 10s;
  const Output votes = become_candidate(node, decided);
  const Instant asked = decided + 5s;  // so long took its own vote
  node.carried_out(5s);
  node.tick(asked);
  ASSERT_TRUE(std::holds_alternative<Candidate>(node.role())) << "it has only just asked";
  grant(node, votes, 3, asked + 50ms);
  EXPECT_TRUE(node.is_leader());
}

TEST(SlowDisk, a_candidate_does_give_up) {
  Node node = node_of_three(std::nullopt);
  const Instant decided = start_time + 10s;
  become_candidate(node, decided);
  node.carried_out(5s);
  node.tick(decided + 5s + 2s);
  EXPECT_FALSE(std::holds_alternative<Candidate>(node.role()));
}

/// The output in which a candidate whose election timed out at `now` requests votes again.
Output campaign_again(Node& node, Instant now) {
  const Output pre_votes = node.tick(now);
  EXPECT_TRUE(std::holds_alternative<Prospective>(node.role()));
  return grant(node, pre_votes, 2, now);
}

TEST(SlowDisk, a_candidate_that_timed_out_collects_the_votes_of_the_same_epoch) {
  Node node = node_of_three(std::nullopt);
  become_candidate(node, start_time + 10s);
  const Output votes = campaign_again(node, start_time + 12s);
  EXPECT_FALSE(votes.election) << "its own vote is durable already";
  grant(node, votes, 2, start_time + 12s);
  EXPECT_TRUE(node.is_leader());
  EXPECT_EQ(node.epoch(), Epoch(6));
}

TEST(SlowDisk, a_candidate_that_was_rejected_campaigns_in_a_new_epoch) {
  Node node = node_of_three(std::nullopt);
  const Output votes = become_candidate(node, start_time + 10s);
  VoteResponse rejection;
  rejection.leader = {no_broker, node.epoch(), {}};
  node.answered(sent_to(votes, 2).number, rejection, start_time + 10s);
  EXPECT_TRUE(campaign_again(node, start_time + 12s).election);
  EXPECT_EQ(node.epoch(), Epoch(7));
}

TEST(SlowDisk, a_candidate_that_followed_a_leader_of_its_epoch_campaigns_in_a_new_one) {
  Node node = node_of_three(std::nullopt);
  become_candidate(node, start_time + 10s);
  node.step(1, BeginQuorumEpochRequest{"cluster", key_of(1), BrokerId(3), Epoch(6), {}},
            start_time + 10s);
  ASSERT_TRUE(std::holds_alternative<Follower>(node.role()));
  campaign_again(node, start_time + 12s);
  EXPECT_EQ(node.epoch(), Epoch(7));
}

TEST(SlowDisk, a_vote_request_that_fails_is_retried_once) {
  Node node = node_of_three(std::nullopt);
  const Instant now = start_time + 10s;
  const Output votes = become_candidate(node, now);
  const Output retry_of_2 = node.request_failed(sent_to(votes, 2).number, now);
  ASSERT_EQ(retry_of_2.sends.size(), 1u);
  EXPECT_TRUE(node.request_failed(sent_to(retry_of_2, 2).number, now).sends.empty());
  const Output retry_of_3 = node.request_failed(sent_to(votes, 3).number, now);
  ASSERT_EQ(retry_of_3.sends.size(), 1u);
  grant(node, retry_of_3, 3, now);
  EXPECT_TRUE(node.is_leader());
}

TEST(SlowDisk, a_voter_starts_its_election_timeout_when_its_vote_is_durable) {
  Node node = node_of_three(std::nullopt);
  node.start(start_time);
  const VoteRequest request{"cluster", key_of(1), key_of(2), Epoch(6), {Epoch(5), Offset(1)},
                            false};
  ASSERT_TRUE(node.step(1, request, start_time).election);
  node.carried_out(5s);
  node.tick(start_time + 5s + 900ms);
  EXPECT_TRUE(std::holds_alternative<Unattached>(node.role()));
  node.tick(start_time + 5s + 2s);
  EXPECT_TRUE(std::holds_alternative<Prospective>(node.role()));
}

/// Nobody can have fetched before anybody was told.
TEST(SlowDisk, a_leader_looks_for_its_majority_from_when_it_told_them) {
  Node node = node_of_three(std::nullopt);
  const Instant decided = start_time + 10s;
  const Output votes = become_candidate(node, decided);
  node.carried_out(0s);
  grant(node, votes, 3, decided);
  ASSERT_TRUE(node.is_leader());
  node.carried_out(5s);
  node.tick(decided + 5s);
  EXPECT_TRUE(node.is_leader());
  node.tick(decided + 5s + 2900ms);
  EXPECT_TRUE(node.is_leader());
  node.carried_out(60s);  // that is granted once
  node.tick(decided + 5s + 3s);
  EXPECT_FALSE(node.is_leader());
}

/// Its next fetch says that it has them.
TEST(SlowDisk, a_follower_flushes_what_it_takes_before_it_asks_again_L9) {
  Node node = node_of_three(BrokerId(2));
  const Output asked = node.start(start_time);
  FetchResponse response;
  response.leader = {BrokerId(2), Epoch(5), {}};
  response.batches.push_back({Offset(0), Offset(1), Epoch(5), {}, {}});
  const Output taken = node.answered(sent_to(asked, 2).number, response, start_time);
  ASSERT_EQ(taken.log.size(), 1u);
  EXPECT_TRUE(taken.flush);
}

TEST(SlowDisk, a_follower_gives_its_leader_the_time_that_it_took_itself) {
  Node node = node_of_three(BrokerId(2));
  node.start(start_time);
  ASSERT_TRUE(std::holds_alternative<Follower>(node.role()));
  node.carried_out(5s);  // its first fetch leaves
  node.tick(start_time + 5s + 1900ms);
  EXPECT_TRUE(std::holds_alternative<Follower>(node.role()));
  node.tick(start_time + 5s + 2s);
  EXPECT_TRUE(std::holds_alternative<Prospective>(node.role()));
}

/// What this node, which has the longer log, is asked for a pre-vote by node 2.
VoteRequest campaign_of_rival(const Node& node) {
  VoteRequest request;
  request.cluster_id = "cluster";
  request.voter = key_of(1);
  request.candidate = key_of(2);
  request.epoch = node.epoch();
  request.last = {Epoch(0), Offset(0)};
  request.pre_vote = true;
  return request;
}

/// Both have lost the leader, one a moment after the other; only this one can be elected, and its
/// first question came too early.
TEST(LostLeader, a_refused_pre_vote_is_asked_for_again_once_the_other_campaigns_too) {
  Node node = node_of_three(BrokerId(3), Offset(10));
  node.start(start_time);
  node.leader_lost(start_time);
  const Instant soon = start_time + 100ms;
  const Output asked = node.tick(soon);
  ASSERT_TRUE(std::holds_alternative<Prospective>(node.role()));
  VoteResponse refusal;
  refusal.leader = {BrokerId(3), node.epoch(), {}};
  node.answered(sent_to(asked, 2).number, refusal, soon);
  ASSERT_TRUE(std::holds_alternative<Prospective>(node.role()));
  const Output again = node.step(1, campaign_of_rival(node), soon + 100ms);
  grant(node, again, 2, soon + 110ms);
  EXPECT_TRUE(std::holds_alternative<Candidate>(node.role()));
}

}  // namespace slow_test
}  // namespace cairn::raft
