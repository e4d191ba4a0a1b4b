// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/replication/fetch_session.hpp>

namespace cairn::replication {
namespace {

using namespace std::chrono_literals;

const Instant opened_at{1h};

FetchPartition asked(std::int32_t partition, std::int64_t offset = 0) {
  FetchPartition wanted;
  wanted.key = {{}, "topic", PartitionIndex(partition)};
  wanted.fetch_offset = Offset(offset);
  return wanted;
}
std::vector<FetchPartition> many(std::int32_t count) {
  std::vector<FetchPartition> all;
  for (std::int32_t i = 0; i < count; ++i) all.push_back(asked(i));
  return all;
}
std::vector<std::int32_t> due(FetchSession& session) {
  std::vector<std::int32_t> partitions;
  for (const auto& one : session.due()) partitions.push_back(one.asked.key.partition.value());
  return partitions;
}

const FetchReader a_follower{
    .replica = BrokerId(2), .replica_epoch = BrokerEpoch(7), .to_log_end = true};

class FetchSessionsTest : public ::testing::Test {
 protected:
  void ask(std::vector<FetchPartition> named = {}, std::vector<FetchKey> forgotten = {}) {
    ++request.number;
    ASSERT_TRUE(session->begin(request, std::move(named), forgotten));
  }

  SessionRequest request{.at = opened_at + 1s};
  std::unique_ptr<FetchSession> session = std::make_unique<FetchSession>();
};

TEST_F(FetchSessionsTest, a_full_request_stands_alone) {
  FetchSession alone({}, many(2));
  EXPECT_EQ(due(alone), (std::vector{0, 1}));
}

TEST_F(FetchSessionsTest, remembers_adds_changes_and_forgets) {
  ask(many(3));
  ask({asked(1, 50), asked(7)}, {FetchKey{{}, "topic", PartitionIndex(0)}});
  EXPECT_EQ(due(*session), (std::vector{1, 2, 7}));
  EXPECT_EQ(session->due().front().asked.fetch_offset, Offset(50));
  EXPECT_EQ(session->latest_request(), 2u);
}

TEST_F(FetchSessionsTest, keeps_the_name_of_a_topic_that_is_gone) {
  FetchPartition wanted = asked(0);
  wanted.key.topic_id = {1, 2};
  ask({wanted});
  wanted.key.topic.clear();  // its id has no name any more
  ask({wanted});
  EXPECT_EQ(session->due().front().asked.key.topic, "topic");
}

TEST_F(FetchSessionsTest, keeps_the_rank_of_a_partition_that_is_named_again) {
  FetchPartition wanted = asked(0);
  wanted.rank = {1, 5};
  ask({wanted});
  wanted.rank = {2, 0};
  ask({wanted});
  EXPECT_EQ(session->due().front().asked.rank, (ReadRank{1, 5}));
}

TEST_F(FetchSessionsTest, refuses_a_request_that_comes_after_a_later_one) {
  ASSERT_TRUE(session->begin({.number = 3}, {asked(0, 30)}, {}));
  EXPECT_FALSE(session->begin({.number = 2}, {asked(0, 20)}, {}));
  EXPECT_EQ(session->due().front().asked.fetch_offset, Offset(30));
}

TEST_F(FetchSessionsTest, answers_only_news) {
  FetchPartition partition = asked(0);
  FetchAnswer answer{.high_watermark = Offset(5), .log_start = Offset(0)};
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));
  EXPECT_FALSE(FetchSession::must_answer(partition, answer));
  answer.high_watermark = Offset(6);
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));
  answer.log_start = Offset(1);
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));
  answer.has_records = true;
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));
  answer.has_records = false;
  answer.error = ErrorCode::not_leader_or_follower;
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));
  answer.error = ErrorCode::none;
  EXPECT_TRUE(FetchSession::must_answer(partition, answer));  // that it is over is news
  EXPECT_FALSE(FetchSession::must_answer(partition, answer));
}

TEST_F(FetchSessionsTest, tells_the_high_watermark_again_to_who_had_to_cut_its_log) {
  FetchPartition partition = asked(0);
  const FetchAnswer same{.high_watermark = Offset(5), .log_start = Offset(0)};
  FetchAnswer cut = same;
  cut.diverging = true;
  EXPECT_TRUE(FetchSession::must_answer(partition, cut));
  EXPECT_TRUE(FetchSession::must_answer(partition, same));
  EXPECT_FALSE(FetchSession::must_answer(partition, same));
}

TEST_F(FetchSessionsTest, tells_the_high_watermark_again_in_another_leader_epoch) {
  const FetchAnswer same{.high_watermark = Offset(5), .log_start = Offset(0)};
  const auto is_told = [&](std::int32_t leader_epoch) {
    FetchPartition wanted = asked(0);
    wanted.current_leader_epoch = Epoch(leader_epoch);
    ask({wanted});
    return FetchSession::must_answer(session->due().front().asked, same);
  };
  EXPECT_TRUE(is_told(7));
  EXPECT_FALSE(is_told(7));
  EXPECT_TRUE(is_told(8));
}

/// Three partitions that rest, and what moves them.
class RestingPartitionsTest : public FetchSessionsTest {
 protected:
  void TearDown() override { session.reset(); }  // before what it listens to
  void open_as(const FetchReader& reader) {
    request.reader = reader;
    ask(many(3));
    while (!session->due().empty()) rest(session->due().front());
  }
  void rest(SessionPartition& one) {
    logs[static_cast<std::size_t>(one.asked.key.partition.value())].add(one);
    session->rest(one);
  }
  std::vector<std::int32_t> moved() {
    std::vector<std::int32_t> partitions;
    for (const SessionPartition* one : session->take_moved()) {
      partitions.push_back(one->asked.key.partition.value());
    }
    return partitions;
  }

  struct Waiting : FetchListener {
    void on_move() override { ++woken; }
    void on_prompt() override { ++prompted; }
    int woken = 0, prompted = 0;
  } waiting;

  std::array<FetchWatchers, 3> logs;
};

TEST_F(RestingPartitionsTest, are_due_once_they_are_asked_for_or_move) {
  open_as(a_follower);
  ask();
  EXPECT_TRUE(session->due().empty());
  EXPECT_EQ(session->size(), 3u);
  logs[2].on_move(Moved::log_end);
  ask({asked(0, 9)});
  EXPECT_EQ(due(*session), (std::vector{2, 0}));
  rest(session->due().front());
  ask();
  EXPECT_EQ(due(*session), std::vector{0}) << "until it is answered";
}

TEST_F(RestingPartitionsTest, wake_a_follower_when_the_log_grows_only) {
  open_as(a_follower);
  session->set_listener(&waiting);
  logs[0].on_move(Moved::high_watermark);
  logs[1].on_move(Moved::told_later);
  EXPECT_EQ(waiting.woken, 0);
  logs[2].on_move(Moved::log_end);
  EXPECT_EQ(waiting.woken, 1);
  EXPECT_EQ(moved(), (std::vector{0, 1, 2}));
  logs[2].on_move(Moved::state);
  EXPECT_EQ(waiting.woken, 2);
  EXPECT_EQ(moved(), std::vector{2});
  EXPECT_EQ(due(*session), (std::vector{0, 1, 2}));
}

TEST_F(RestingPartitionsTest, prompt_the_follower_that_is_named_and_stay_at_rest) {
  open_as(a_follower);
  session->set_listener(&waiting);
  logs[0].prompt(BrokerId(a_follower.replica.value() + 1));
  EXPECT_EQ(waiting.prompted, 0);
  logs[0].prompt(a_follower.replica);
  EXPECT_EQ(waiting.prompted, 1);
  EXPECT_TRUE(session->due().empty());
}

TEST_F(RestingPartitionsTest, wake_a_consumer_when_records_are_committed) {
  open_as({});
  session->set_listener(&waiting);
  logs[0].on_move(Moved::log_end);
  EXPECT_TRUE(session->due().empty());
  logs[0].on_move(Moved::high_watermark);
  EXPECT_EQ(waiting.woken, 1);
  EXPECT_EQ(due(*session), std::vector{0});
}

TEST_F(RestingPartitionsTest, are_due_to_another_incarnation_of_the_follower) {
  open_as(a_follower);
  request.reader.replica_epoch = BrokerEpoch(8);
  ask();
  EXPECT_EQ(due(*session).size(), 3u);
}

TEST_F(RestingPartitionsTest, are_due_when_their_log_goes) {
  open_as(a_follower);
  logs[1].release();
  EXPECT_EQ(due(*session), std::vector{1});
  logs[1].on_move(Moved::log_end);
  EXPECT_EQ(moved(), std::vector{1});
  EXPECT_TRUE(moved().empty());
}

TEST_F(RestingPartitionsTest, may_be_forgotten_after_they_have_moved) {
  open_as(a_follower);
  logs[1].on_move(Moved::log_end);
  ask({}, {FetchKey{{}, "topic", PartitionIndex(1)}, FetchKey{{}, "topic", PartitionIndex(0)}});
  EXPECT_TRUE(session->due().empty());
  EXPECT_TRUE(moved().empty());
  logs[1].on_move(Moved::log_end);
  EXPECT_EQ(session->size(), 1u);
}

TEST_F(RestingPartitionsTest, were_asked_for_by_each_request_of_a_follower) {
  open_as(a_follower);
  request.answer_before = opened_at + 500ms;
  ask();
  std::vector<std::tuple<BrokerId, Instant, Instant>> asked;
  const auto note = [&](BrokerId follower, Instant at, Instant answer_before) {
    asked.emplace_back(follower, at, answer_before);
  };
  logs[0].for_each_resting_follower(note);
  EXPECT_EQ(asked, (std::vector{std::tuple(BrokerId(2), opened_at + 1s, opened_at + 500ms)}));
  logs[0].on_move(Moved::log_end);
  logs[0].for_each_resting_follower(note);
  EXPECT_EQ(asked.size(), 1u);
}

TEST_F(RestingPartitionsTest, are_kept_once_though_they_were_named_twice) {
  ask({asked(0), asked(0), asked(1)});
  EXPECT_EQ(due(*session), (std::vector{0, 1}));
}

}  // namespace
}  // namespace cairn::replication
