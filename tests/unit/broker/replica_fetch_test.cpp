// SPDX-License-Identifier: Apache-2.0
// Consumers that read from followers (KIP-392), and how they get there.
#include "data_stage.hpp"

namespace cairn::broker {
namespace replica_fetch_test {

using namespace std::chrono_literals;
using protocol::FetchRequest;
using storage::testing::make_batch;

/// It follows broker 2, which is the test.
class FollowerFetchTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders", {2, 1});
    start();
  }

  /// Two records and what their leader has committed.
  void take(std::int64_t at, std::int64_t high_watermark) {
    Bytes batch = make_batch({.records = 2});
    record::stamp_base_offset(batch, Offset(at));
    record::stamp_leader_epoch(batch, Epoch(0));
    hear(at, high_watermark, batch);
  }
  void hear(std::int64_t at, std::int64_t high_watermark, BytesView records = {}) {
    ASSERT_TRUE(node.stage().run(
        node.find("orders")->take_fetched({.epoch = Epoch(0),
                                           .at = Offset(at),
                                           .records = records,
                                           .leader_high_watermark = Offset(high_watermark),
                                           .leader_log_start = Offset(0)})));
  }
};

TEST_F(FollowerFetchTest, gives_a_consumer_what_is_committed_as_far_as_it_knows) {
  take(0, 2);
  take(2, 2);
  const auto answer = answer_to(ask(question(0)));
  EXPECT_EQ(answer.error_code, ErrorCode::none);
  EXPECT_EQ(answer.high_watermark, 2);
  EXPECT_EQ(answer.records->size(), make_batch({.records = 2}).size());
}

TEST_F(FollowerFetchTest, lets_a_consumer_wait_for_its_high_watermark) {
  take(0, 0);
  const auto asked = ask(question(0));
  run_for(100ms);
  EXPECT_FALSE(asked->has_value());
  hear(2, 2);
  run_for(100ms);
  ASSERT_TRUE(asked->has_value());
  EXPECT_FALSE(answer_to(asked).records->empty());
}

TEST_F(FollowerFetchTest, refuses_what_lies_beyond_its_log) {
  take(0, 2);
  EXPECT_EQ(answer_to(ask(question(3))).error_code, ErrorCode::offset_out_of_range);
}

TEST_F(FollowerFetchTest, knows_other_leader_epochs) {
  node.elect_again("orders", 2);
  node.apply();
  FetchRequest request = question(0);
  request.topics[0].partitions[0].current_leader_epoch = 0;
  const auto answer = answer_to(ask(request));
  EXPECT_EQ(answer.error_code, ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(answer.current_leader.leader_epoch, 1);
  request.topics[0].partitions[0].current_leader_epoch = 2;
  EXPECT_EQ(answer_to(ask(request)).error_code, ErrorCode::unknown_leader_epoch);
}

TEST_F(FollowerFetchTest, sends_other_followers_and_old_consumers_to_the_leader) {
  FetchRequest request = question(0);
  request.replica_state.replica_id = 3;
  EXPECT_EQ(answer_to(ask(request)).error_code, ErrorCode::not_leader_or_follower);
  context.version = 10;
  EXPECT_EQ(answer_to(ask(question(0))).error_code, ErrorCode::not_leader_or_follower);
}

/// It leads, far from its followers 2 and 3, which are near each other.
class NearReplicaTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.metadata().server = config::testing::server(
        {{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"}});
    node.metadata().add_broker(1, "far");
    node.metadata().add_broker(2, "near");
    node.metadata().add_broker(3, "near");
    node.create_topic("orders", {1, 2, 3});
    start();
    ASSERT_EQ(node.append("orders"), 0);
  }

  void fetch_as(std::int32_t follower, std::int64_t offset) {
    FetchRequest request = question(offset);
    request.replica_state.replica_id = follower;
    request.max_wait_ms = 0;
    answer_to(ask(std::move(request)));
  }
  /// Both followers fetch a moment later, each with an answer that this leader has just sent.
  void be_followed() {
    run_for(100ms);
    context.answer_before = broker->now();
    for (const std::int32_t follower : {2, 3}) fetch_as(follower, 2);
  }
  std::int32_t sent_to(const std::string& rack, std::int64_t offset = 0) {
    FetchRequest request = question(offset);
    request.rack_id = rack;
    return answer_to(ask(std::move(request))).preferred_read_replica;
  }
};

TEST_F(NearReplicaTest, sends_a_consumer_to_who_has_most_in_its_rack) {
  EXPECT_EQ(sent_to("near"), -1) << "nobody knows yet what they have";
  fetch_as(2, 0);
  EXPECT_EQ(sent_to("near"), 2);
  fetch_as(3, 2);
  EXPECT_EQ(sent_to("near"), 3);
  EXPECT_EQ(sent_to("near", 2), 3);
  fetch_as(2, 2);
  EXPECT_EQ(sent_to("near", 3), -1) << "nobody has it";
}

TEST_F(NearReplicaTest, sends_nobody_away_who_is_not_nearer_to_another) {
  fetch_as(2, 2);
  EXPECT_EQ(sent_to("far"), -1);
  EXPECT_EQ(sent_to("elsewhere"), -1);
  EXPECT_EQ(sent_to(""), -1);
  context.version = 10;
  EXPECT_EQ(sent_to("near"), -1);
}

TEST_F(NearReplicaTest, sends_nobody_to_a_replica_out_of_sync) {
  fetch_as(2, 2);
  protocol::PartitionChangeRecord change;
  change.topic_id = node.id_of("orders");
  change.partition_id = 0;
  change.isr = {1, 3};
  node.metadata().apply_all({{std::move(change), 0}});
  node.apply();
  EXPECT_EQ(sent_to("near"), -1);
}

/// A leader that was replaced without hearing of it: its successor may have the offset.
TEST_F(NearReplicaTest, calls_an_offset_out_of_range_only_while_a_leader_is_followed) {
  const auto confirmed = ask(question(9));
  be_followed();
  EXPECT_EQ(answer_to(confirmed).error_code, ErrorCode::offset_out_of_range);
  const auto asked = ask(question(9));
  run_for(10s);
  EXPECT_EQ(answer_to(asked).error_code, ErrorCode::not_leader_or_follower);
}

/// The same with what it wrote in vain: the epoch of the successor is what it lacks.
TEST_F(NearReplicaTest, denies_an_epoch_only_while_a_leader_is_followed) {
  FetchRequest fetch = question(1);
  fetch.topics[0].partitions[0].last_fetched_epoch = 1;
  protocol::OffsetForLeaderEpochRequest where;
  where.topics.emplace_back().topic = "orders";
  where.topics[0].partitions.push_back({.current_leader_epoch = -1, .leader_epoch = 1});
  const auto end_of = [this](auto asked) {
    run_for(10s);
    return response_to(std::move(asked)).topics.at(0).partitions.at(0);
  };
  const auto fetched_first = ask(fetch);
  const auto asked_first = ask(where);
  be_followed();
  EXPECT_EQ(answer_to(fetched_first).error_code, ErrorCode::offset_out_of_range);
  const auto denied = end_of(asked_first);
  EXPECT_EQ(denied.error_code, ErrorCode::none);
  EXPECT_EQ(denied.end_offset, -1);
  const auto fetched = ask(fetch);
  run_for(10s);
  EXPECT_EQ(answer_to(fetched).error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(end_of(ask(where)).error_code, ErrorCode::not_leader_or_follower);
}

/// The controller takes it out of the ISR, too, but a leader may hear of that later.
TEST_F(NearReplicaTest, sends_nobody_to_a_fenced_broker_L11) {
  fetch_as(2, 2);
  ASSERT_EQ(sent_to("near"), 2);
  node.metadata().fence(2);
  node.apply();
  EXPECT_EQ(sent_to("near"), -1);
}

TEST_F(NearReplicaTest, tells_a_session_each_time) {
  fetch_as(2, 2);
  FetchRequest request = question(0);
  request.rack_id = "near";
  request.session_epoch = 0;
  const auto opened = response_to(ask(request));
  ASSERT_NE(opened.session_id, 0);
  FetchRequest next;
  next.rack_id = "near";
  next.session_id = opened.session_id;
  next.session_epoch = 1;
  EXPECT_EQ(answer_to(ask(std::move(next))).preferred_read_replica, 2);
}

TEST(ReplicaSelector, is_the_one_that_goes_by_racks_or_none) {
  const auto problems =
      config::testing::problems_of({{"replica.selector.class", "org.example.Mine"}});
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_NE(problems[0].find("RackAwareReplicaSelector"), std::string::npos) << problems[0];
}

}  // namespace replica_fetch_test
}  // namespace cairn::broker
