// SPDX-License-Identifier: Apache-2.0
// The follower's side of incremental fetch sessions, alone and against the leader's side.
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/replication/fetch_session.hpp>
#include <cairn/replication/fetcher_session.hpp>

namespace cairn::replication {
namespace {

ReplicaKey key(std::int32_t partition) { return {Uuid{1, 2}, PartitionIndex(partition)}; }
FetchWish at(std::int64_t offset) {
  return {.fetch_offset = Offset(offset), .current_leader_epoch = Epoch(3), .max_bytes = 100};
}
using Keys = std::vector<ReplicaKey>;

Keys named(const FetcherSession::Request& request) {
  Keys keys;
  for (const auto& [key, wish] : request.partitions) keys.push_back(key);
  return keys;
}

/// A session with partitions 0 and 1 that the leader knows as number 77.
FetcherSession opened() {
  FetcherSession session;
  session.set(key(0), at(0));
  session.set(key(1), at(0));
  session.next();
  EXPECT_TRUE(session.on_response(ErrorCode::none, 77, Keys{key(0), key(1)}));
  return session;
}

TEST(FetcherSession, begins_with_everything) {
  FetcherSession session;
  session.set(key(0), at(0));
  session.set(key(1), at(0));
  const auto request = session.next();
  EXPECT_TRUE(request.full());
  EXPECT_EQ(request.session_id, 0);
  EXPECT_EQ(named(request), (Keys{key(0), key(1)}));
}

TEST(FetcherSession, names_only_what_changed) {
  FetcherSession session = opened();
  session.set(key(1), at(5));
  session.set(key(0), at(0));  // as it was
  auto request = session.next();
  EXPECT_EQ(request.session_id, 77);
  EXPECT_EQ(request.session_epoch, 1);
  EXPECT_EQ(named(request), Keys{key(1)});
  EXPECT_TRUE(session.on_response(ErrorCode::none, 77, Keys{key(1)}));
  request = session.next();
  EXPECT_EQ(request.session_epoch, 2);
  EXPECT_TRUE(request.partitions.empty());
}

TEST(FetcherSession, forgets_what_is_not_wanted_any_more) {
  FetcherSession session = opened();
  session.remove(key(0));
  auto request = session.next();
  EXPECT_EQ(request.forgotten, Keys{key(0)});
  EXPECT_TRUE(session.on_response(ErrorCode::none, 77, Keys{}));
  session.set(key(0), at(9));
  request = session.next();
  EXPECT_EQ(named(request), Keys{key(0)});
  EXPECT_TRUE(request.forgotten.empty());
}

TEST(FetcherSession, does_not_forget_what_came_back_in_time) {
  FetcherSession session = opened();
  session.remove(key(0));
  session.set(key(0), at(0));
  const auto request = session.next();
  EXPECT_TRUE(request.forgotten.empty());
  EXPECT_EQ(named(request), Keys{key(0)});
}

TEST(FetcherSession, begins_anew_when_the_leader_does_not_know_it) {
  FetcherSession session = opened();
  session.next();
  EXPECT_FALSE(session.on_response(ErrorCode::fetch_session_id_not_found, 0, Keys{}));
  const auto request = session.next();
  EXPECT_TRUE(request.full());
  EXPECT_EQ(request.session_id, 0);
  EXPECT_EQ(request.partitions.size(), 2u);
}

TEST(FetcherSession, closes_the_old_one_when_it_begins_anew_for_another_reason) {
  for (const ErrorCode code :
       {ErrorCode::invalid_fetch_session_epoch, ErrorCode::fetch_session_topic_id_error}) {
    FetcherSession session = opened();
    session.next();
    EXPECT_FALSE(session.on_response(code, 0, Keys{}));
    const auto request = session.next();
    EXPECT_TRUE(request.full());
    EXPECT_EQ(request.session_id, 77);
  }
  FetcherSession session = opened();
  session.next();
  session.on_failure();
  EXPECT_EQ(session.next().session_id, 77);
}

TEST(FetcherSession, goes_on_without_one_when_there_is_no_room) {
  FetcherSession session;
  session.set(key(0), at(0));
  session.next();
  EXPECT_TRUE(session.on_response(ErrorCode::none, 0, Keys{key(0)}));
  EXPECT_TRUE(session.next().full());
}

TEST(FetcherSession, distrusts_an_answer_about_others) {
  FetcherSession session = opened();
  session.next();
  EXPECT_FALSE(session.on_response(ErrorCode::none, 77, Keys{key(9)}));
  EXPECT_TRUE(session.next().full());
  FetcherSession missing;
  missing.set(key(0), at(0));
  missing.set(key(1), at(0));
  missing.next();
  EXPECT_FALSE(missing.on_response(ErrorCode::none, 77, Keys{key(0)}));
}

/// A leader of six partitions whose high watermarks move.
struct Leader {
  /// What the leader answers with, by partition; nothing if it refuses.
  Result<std::shared_ptr<FetchSession>> serve(const FetcherSession::Request& request, Instant now) {
    if (request.full()) {
      ++id;
      session = std::make_shared<FetchSession>();
    } else if (request.session_id != id ||
               !std::cmp_equal(request.session_epoch, session->latest_request())) {
      return fail(ErrorCode::invalid_fetch_session_epoch);
    }
    std::vector<FetchPartition> partitions;
    for (const auto& [k, wish] : request.partitions) {
      partitions.push_back({.key = {k.topic, "", k.partition}, .fetch_offset = wish.fetch_offset});
    }
    std::vector<FetchKey> forgotten;
    for (const ReplicaKey& k : request.forgotten) forgotten.push_back({k.topic, "", k.partition});
    const FetchReader reader{.replica = BrokerId(2), .to_log_end = true};
    EXPECT_TRUE(
        session->begin({.number = session->latest_request() + 1, .reader = reader, .at = now},
                       partitions, forgotten));
    return session;
  }
  void move(std::size_t partition) {
    ++high_watermarks[partition];
    watchers[partition].on_move(Moved::high_watermark);
  }

  std::array<std::int64_t, 6> high_watermarks{};
  std::array<FetchWatchers, 6> watchers;
  std::int32_t id = 0;
  std::shared_ptr<FetchSession> session;
};

/// Random wishes and moves: whatever gets lost, the follower hears of every move, and the leader
/// reads where the follower wants it to.
TEST(FetcherSession, agrees_with_the_leaders_side) {
  Random random(4711);
  Leader leader;
  FetcherSession follower;
  std::map<ReplicaKey, FetchWish> wanted;
  std::map<ReplicaKey, Offset> read_at;
  std::map<ReplicaKey, std::int64_t> heard;
  std::size_t answers = 0, told = 0;
  for (int turn = 0; turn < 5'000; ++turn) {
    for (std::uint64_t i = random.below(3); i > 0; --i) {
      const ReplicaKey one = key(static_cast<std::int32_t>(random.below(6)));
      if (random.chance(0.3)) {
        follower.remove(one);
        wanted.erase(one);
      } else {
        wanted[one] = at(static_cast<std::int64_t>(random.below(50)));
        follower.set(one, wanted[one]);
      }
    }
    if (random.chance(0.5)) leader.move(random.below(6));
    const auto request = follower.next();
    const Instant now{std::chrono::minutes(turn)};
    if (random.chance(0.05)) {  // the request is lost
      follower.on_failure();
      continue;
    }
    const auto begun = leader.serve(request, now);
    if (!begun) {
      follower.on_response(begun.error().code, 0, Keys{});
      continue;
    }
    FetchSession& session = **begun;
    ASSERT_EQ(session.size(), wanted.size());
    if (random.chance(0.2)) leader.move(random.below(6));  // while the request waits
    std::map<ReplicaKey, std::int64_t> answer;
    while (!session.due().empty()) {
      SessionPartition& one = session.due().front();
      const ReplicaKey k{one.asked.key.topic_id, one.asked.key.partition};
      const auto index = static_cast<std::size_t>(k.partition.value());
      const std::int64_t high_watermark = leader.high_watermarks[index];
      read_at[k] = one.asked.fetch_offset;
      const bool must = FetchSession::must_answer(
          one.asked, {.high_watermark = Offset(high_watermark), .log_start = Offset(0)});
      if (must || request.full()) answer[k] = high_watermark;
      leader.watchers[index].add(one);
      session.rest(one);
    }
    const std::int32_t id = leader.id;
    if (random.chance(0.2)) leader.move(random.below(6));  // while the answer is on its way
    if (random.chance(0.05)) {                             // the answer is lost
      follower.on_failure();
      continue;
    }
    Keys answered;
    for (const auto& [k, high_watermark] : answer) {
      answered.push_back(k);
      heard[k] = high_watermark;
    }
    ASSERT_TRUE(follower.on_response(ErrorCode::none, id, answered));
    ++answers;
    told += answer.size();
    for (const auto& [k, wish] : wanted) {
      ASSERT_EQ(read_at.at(k), wish.fetch_offset);
      const auto truth = leader.high_watermarks[static_cast<std::size_t>(k.partition.value())];
      ASSERT_GE(heard.at(k) + 1, truth) << "one move at most was after the answer";
    }
  }
  EXPECT_LT(told, 2 * answers) << "of four, on average";
}

}  // namespace
}  // namespace cairn::replication
