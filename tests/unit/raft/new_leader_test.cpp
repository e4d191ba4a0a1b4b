// SPDX-License-Identifier: Apache-2.0
// The high watermark that a new leader reports. Kafka exits if it is below the one that it knows.
#include <gtest/gtest.h>

#include "member.hpp"

namespace cairn::raft {
namespace new_leader_test {

using namespace std::chrono_literals;

constexpr Instant start_time{std::chrono::hours(1)};
constexpr std::uint64_t fetch_number = 7;

ReplicaKey key_of(int id) { return {BrokerId(id), Uuid{1, static_cast<std::uint64_t>(id)}}; }

/// Voter 1 of three. It had all 10 records of leader 2, but knew only 9 of them as committed.
class NewLeader : public ::testing::Test {
 protected:
  void SetUp() override {
    node_.start(now_);
    follow_voter_2();
    ASSERT_EQ(node_.high_watermark(), Offset(9));
    win_election();
    ASSERT_TRUE(node_.is_leader());
    node_.flushed(node_.log_end(), node_.generation(), now_);
  }

  static Node make() {
    std::vector<Voter> voters;
    for (int id = 1; id <= 3; ++id) voters.push_back({key_of(id), {}, 0, 1});
    Startup startup;
    startup.voters = {{no_offset, VoterSet(voters)}};
    return Node(testing::settings_of(key_of(1)), std::move(startup), Random(3), start_time);
  }

  void follow_voter_2() {
    BeginQuorumEpochRequest announcement;
    announcement.voter = key_of(1);
    announcement.leader = BrokerId(2);
    announcement.epoch = Epoch(1);
    announcement.leader_endpoints = {{"CONTROLLER", "host", 9093}};
    const Output output = node_.step(1, announcement, now_);
    ASSERT_EQ(output.sends.size(), 1U);
    FetchResponse response;
    response.leader = {BrokerId(2), Epoch(1), {}};
    response.high_watermark = Offset(9);
    FetchedBatch& batch = response.batches.emplace_back();
    batch.base_offset = Offset(0);
    batch.next_offset = Offset(10);
    batch.epoch = Epoch(1);
    node_.answered(output.sends.front().number, response, now_);
  }

  void win_election() {
    now_ += 1min;
    std::vector<Send> sends = node_.tick(now_).sends;
    while (!sends.empty() && !node_.is_leader()) {
      const Send send = sends.back();
      sends.pop_back();
      if (!std::holds_alternative<VoteRequest>(send.request)) continue;
      VoteResponse vote;
      vote.leader.epoch = node_.epoch();
      vote.granted = true;
      std::ranges::copy(node_.answered(send.number, vote, now_).sends, std::back_inserter(sends));
    }
  }

  Output fetch(int replica, LogPosition end, Offset high_watermark) {
    FetchRequest request;
    request.replica = key_of(replica);
    request.epoch = node_.epoch();
    request.last_fetched_epoch = end.epoch;
    request.fetch_offset = end.offset;
    request.high_watermark = high_watermark;
    request.max_wait = 500ms;
    return node_.step(fetch_number, request, now_);
  }

  static std::vector<Offset> high_watermarks(const Output& output) {
    std::vector<Offset> offsets;
    offsets.reserve(output.replies.size());
    for (const Reply& reply : output.replies)
      offsets.push_back(std::get<FetchResponse>(reply.response).high_watermark);
    return offsets;
  }

  Instant now_ = start_time;
  Node node_ = make();
};

TEST_F(NewLeader, reports_no_high_watermark_until_its_first_batch_is_committed) {
  EXPECT_EQ(high_watermarks(fetch(2, {Epoch(1), Offset(10)}, Offset(10))), std::vector{no_offset});
  EXPECT_EQ(high_watermarks(fetch(2, node_.last(), Offset(10))), std::vector{Offset(11)});
}

TEST_F(NewLeader, reports_no_high_watermark_to_a_diverging_follower) {
  EXPECT_EQ(high_watermarks(fetch(2, {Epoch(1), Offset(12)}, Offset(10))), std::vector{no_offset});
}

TEST_F(NewLeader, parks_an_observer_without_a_high_watermark_until_it_can_report_one) {
  EXPECT_TRUE(fetch(9, node_.last(), no_offset).replies.empty());
  now_ += 100ms;
  EXPECT_TRUE(node_.tick(now_).replies.empty());
  EXPECT_EQ(high_watermarks(fetch(2, node_.last(), Offset(10))), std::vector(2, Offset(11)));
}

}  // namespace new_leader_test
}  // namespace cairn::raft
