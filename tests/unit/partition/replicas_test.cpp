// SPDX-License-Identifier: Apache-2.0
// A partition as a leader of followers.
#include <cairn/replication/fetch_session.hpp>

#include "replicas_stage.hpp"

namespace cairn::partition {
namespace replicas_test {

using namespace testing;

TEST_F(ReplicasTest, flushes_again_once_a_full_disk_has_room) {
  lead(3, {self});
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  ASSERT_EQ(partition->high_watermark(), Offset(2));
  stage.machine().faults().space = stage.machine().used();  // none for the epochs' checkpoint
  lead(4, {self});
  ASSERT_TRUE(append());
  stage.world().run_for(2s);
  EXPECT_EQ(partition->high_watermark(), Offset(2));
  stage.machine().faults().space.reset();
  stage.world().run_for(1s);
  EXPECT_EQ(partition->high_watermark(), Offset(4));
}

TEST_F(ReplicasTest, commits_what_another_task_has_flushed_while_it_waited_for_room) {
  lead(3, {self});
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  stage.machine().faults().space = stage.machine().used();
  lead(4, {self});
  ASSERT_TRUE(append());
  stage.world().run_for(100ms);
  stage.machine().faults().space.reset();
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.world().run_for(1s);
  EXPECT_EQ(partition->high_watermark(), Offset(4));
}

TEST_F(ReplicasTest, commits_what_all_in_sync_have_flushed) {
  lead(3, {self, other});
  const auto appended = append();
  stage.world().run_for(1s);
  EXPECT_EQ(partition->high_watermark(), Offset(0));
  EXPECT_FALSE(partition->is_acknowledged(appended->last_offset, Epoch(3)));
  ASSERT_TRUE(fetched_by(other, 2));
  EXPECT_EQ(partition->high_watermark(), Offset(2));
  EXPECT_TRUE(partition->is_acknowledged(appended->last_offset, Epoch(3)));
  EXPECT_FALSE(partition->is_acknowledged(appended->last_offset, Epoch(2)));
  EXPECT_EQ(code_of(fetched_by(BrokerId(9), 2)), ErrorCode::unknown_leader_epoch);
  EXPECT_EQ(code_of(fetched_by(other, 2, 0)), ErrorCode::not_leader_or_follower);
}

/// A frozen broker wakes up and does not know yet that another has taken records since.
Task<ErrorCode> append_sequence(std::shared_ptr<Partition> to, int producer, int sequence) {
  Bytes batch = make_batch(
      {.producer = ProducerId(producer), .epoch = ProducerEpoch(0), .sequence = sequence});
  const PartitionAppend append{.batches = batch};
  co_return code_of(co_await to->append(append));
}

/// librdkafka's request to a frozen leader has timed out; its next batch reaches the new one first.
TEST_F(ReplicasTest, gives_a_producer_time_to_close_a_gap_after_a_change_of_leaders) {
  lead(5, {self});
  for (const int producer : {8, 9}) {
    ASSERT_EQ(stage.run(append_sequence(partition, producer, 0)), ErrorCode::none);
  }
  lead(7, {self});
  stage.world().run_for(30s);
  EXPECT_EQ(stage.run(append_sequence(partition, 8, 2)), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(stage.run(append_sequence(partition, 8, 1)), ErrorCode::none);
  EXPECT_EQ(stage.run(append_sequence(partition, 8, 2)), ErrorCode::none);
  EXPECT_EQ(stage.run(append_sequence(partition, 8, 9)), ErrorCode::out_of_order_sequence_number)
      << "it has written to this leader";

  stage.world().run_for(30s);
  EXPECT_EQ(stage.run(append_sequence(partition, 9, 4)), ErrorCode::not_leader_or_follower);
  stage.world().run_for(2s);
  EXPECT_EQ(stage.run(append_sequence(partition, 9, 4)), ErrorCode::out_of_order_sequence_number)
      << "what is missing is lost";
}

TEST_F(ReplicasTest, tells_of_a_gap_in_a_sequence_only_while_it_is_followed) {
  auto append_gap = [producer = 0](std::shared_ptr<Partition> to) mutable -> Task<ErrorCode> {
    static_cast<void>(co_await append_sequence(to, ++producer, 0));
    co_return co_await append_sequence(to, producer, 7);
  };
  lead(5, {self});
  EXPECT_EQ(stage.run(append_gap(partition)), ErrorCode::out_of_order_sequence_number)
      << "nobody else can lead";
  lead(6, {self, other});
  controller->lost = 1'000;  // else it lets the silent follower go, and confirms the leader so
  EXPECT_EQ(stage.run(append_gap(partition)), ErrorCode::not_leader_or_follower);
  const auto fetch_later = [this]() -> Task<> {
    co_await stage.process().clock().sleep_for(100ms);
    static_cast<void>(fetched_by(other, 0));
  };
  runtime::TaskGroup followers(stage.process().shard().context());
  followers.spawn(fetch_later());
  EXPECT_EQ(stage.run(append_gap(partition)), ErrorCode::out_of_order_sequence_number);
  stage.run(followers.join());
}

TEST_F(ReplicasTest, lets_a_follower_in_once_it_has_everything) {
  lead(3, {self, other});
  ASSERT_TRUE(append());
  ASSERT_TRUE(fetched_by(other, 2));
  stage.world().run_for(1s);
  ASSERT_TRUE(fetched_by(third, 1));
  stage.world().run_for(100ms);
  EXPECT_TRUE(controller->requests.empty());
  ASSERT_TRUE(fetched_by(third, 2));
  stage.world().run_for(100ms);
  ASSERT_EQ(controller->requests.size(), 1u);
  const auto& asked = controller->requests[0].topics.at(0).partitions.at(0);
  EXPECT_EQ(asked.leader_epoch, 3);
  EXPECT_EQ(asked.partition_epoch, 1);
  EXPECT_EQ(asked.new_isr_with_epochs.size(), 3u);
  EXPECT_EQ(asked.new_isr_with_epochs.back().broker_epoch, 1);
  EXPECT_EQ(partition->leader_state()->isr_size(), 3u);
}

Task<> wait_deleted(std::shared_ptr<Partition> partition, Instant deadline,
                    std::optional<Result<Offset>>& low) {
  low = co_await partition->wait_deleted(Offset(2), deadline);
}

TEST_F(ReplicasTest, has_deleted_once_every_replica_that_lives_has) {
  lead(3, {self, other});
  ASSERT_TRUE(append());
  stage.world().run_for(100ms);
  ASSERT_TRUE(fetched_by(other, 2));
  ASSERT_TRUE(fetched_by(third, 1));
  ASSERT_EQ(stage.run(partition->delete_records(Offset(2))).value(), Offset(2));
  std::optional<Result<Offset>> low, late;
  runtime::TaskGroup waiting(stage.process().shard().context());
  waiting.spawn(wait_deleted(partition, stage.world().now() + 10s, low));
  waiting.spawn(wait_deleted(partition, stage.world().now() + 1s, late));
  ASSERT_TRUE(fetched_by(other, 2, 1, 2));
  stage.world().run_for(2s);
  EXPECT_FALSE(low);
  ASSERT_TRUE(late);
  EXPECT_EQ(code_of(*late), ErrorCode::request_timed_out);
  ASSERT_TRUE(fetched_by(third, 2, 1, 2));
  stage.world().run_for(100ms);
  ASSERT_TRUE(low && *low);
  EXPECT_EQ(**low, Offset(2));
}

TEST_F(ReplicasTest, asks_again_while_answers_are_lost_one_request_at_a_time) {
  controller->lost = 3;
  lead(3, {self, other});
  ASSERT_TRUE(fetched_by(third, 0));
  stage.world().run_for(400ms);
  EXPECT_EQ(controller->requests.size(), 4u);
  EXPECT_EQ(controller->most_at_once, 1);
  EXPECT_EQ(partition->leader_state()->isr_size(), 3u);
}

TEST_F(ReplicasTest, stops_asking_when_the_metadata_has_moved_on_L12) {
  controller->lost = 1000;
  lead(3, {self, other});
  ASSERT_TRUE(fetched_by(third, 0));
  stage.world().run_for(100ms);
  lead(3, {self, other, third}, 2);
  stage.world().run_for(2s);
  const std::size_t asked = controller->requests.size();
  stage.world().run_for(10s);
  EXPECT_LE(controller->requests.size(), asked + 12);  // shrinking goes on, joining does not
  EXPECT_FALSE(partition->proposes({.leader_epoch = Epoch(3), .partition_epoch = 1}));
}

TEST_F(ReplicasTest, drops_who_has_not_kept_up) {
  lead(3, {self, other, third});
  ASSERT_TRUE(append());
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(fetched_by(other, 2));
    stage.world().run_for(100ms);
  }
  EXPECT_EQ(partition->leader_state()->leadership().isr, (std::vector{self, other}));
  EXPECT_EQ(partition->high_watermark(), Offset(2));
}

/// Its session asks for the partition without naming it.
TEST_F(ReplicasTest, keeps_who_had_everything_and_asked_until_the_log_grew) {
  lead(3, {self, other});
  ASSERT_TRUE(fetched_by(other, 0));
  replication::FetchSession session;
  ASSERT_TRUE(session.begin({.number = 1, .reader = {.replica = other}, .at = stage.world().now()},
                            {replication::FetchPartition{}}, {}));
  partition->watchers().add(session.due().front());
  session.rest(session.due().front());
  stage.world().run_for(10s);
  ASSERT_TRUE(session.begin({.number = 2, .reader = {.replica = other}, .at = stage.world().now()},
                            {}, {}));
  ASSERT_TRUE(append());
  stage.world().run_for(900ms);
  EXPECT_EQ(partition->leader_state()->isr_size(), 2u);
  stage.world().run_for(1s);
  EXPECT_EQ(partition->leader_state()->isr_size(), 1u);
}

// The follower was refused, so that it is waited for and in no ISR; then it dies.
TEST_F(ReplicasTest, commits_without_who_has_fallen_behind_before_it_joined) {
  controller->error = ErrorCode::ineligible_replica;
  lead(3, {self});
  stage.world().run_for(300ms);
  ASSERT_TRUE(fetched_by(other, 0));
  stage.world().run_for(100ms);
  const Bytes batch = make_batch(
      {.records = 2, .producer = ProducerId(8), .epoch = ProducerEpoch(0), .sequence = 0});
  ASSERT_TRUE(stage.run(append_owned(partition, batch)));
  stage.world().run_for(950ms);
  EXPECT_EQ(partition->high_watermark(), Offset(0));
  const auto again = stage.run(append_owned(partition, batch));
  ASSERT_TRUE(again && again->duplicate);
  EXPECT_EQ(partition->high_watermark(), Offset(2)) << "whoever tries again is answered";
  ASSERT_TRUE(fetched_by(other, 2));
  ASSERT_TRUE(append());
  stage.world().run_for(2s);
  EXPECT_EQ(partition->high_watermark(), Offset(4)) << "though nobody does";
}

TEST_F(ReplicasTest, counts_a_change_of_the_isr_once_whoever_tells_of_it_first) {
  lead(3, {self, other});
  ASSERT_TRUE(fetched_by(third, 0));
  lead(3, {self, other, third}, 2);  // the answer is on its way
  EXPECT_EQ(counted("expands"), 1);
  ASSERT_TRUE(append());
  stage.world().run_for(100ms);
  ASSERT_EQ(controller->requests.size(), 1u);
  EXPECT_EQ(counted("expands"), 1);
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(fetched_by(other, 2));
    stage.world().run_for(100ms);
  }
  EXPECT_EQ(counted("shrinks"), 1);
  lead(3, {self, other}, 3);  // the metadata is late
  EXPECT_EQ(counted("shrinks"), 1);
  lead(3, {self}, 4);  // nobody here asked for that
  EXPECT_EQ(counted("shrinks"), 1);
}

TEST_F(ReplicasTest, holds_back_who_catches_up_faster_than_throttled_replicas_may) {
  config::ReplicaConfig rates{};
  rates.leader_throttled_rate = 1'000;
  replication->configure(rates);
  lead(3, {self, other});
  partition->count_sent(BrokerId(2), 500);
  EXPECT_FALSE(partition->holds_back(third)) << "the topic does not name it";
  partition->configure(stage.options, 1, {.leader = true});
  EXPECT_FALSE(partition->holds_back(third)) << "what was sent before does not count";
  partition->count_sent(BrokerId(2), 500);
  EXPECT_TRUE(partition->holds_back(third));
  EXPECT_FALSE(partition->holds_back(other)) << "is in sync";
  stage.world().run_for(501ms);
  EXPECT_FALSE(partition->holds_back(third));
}

TEST_F(ReplicasTest, never_throttles_a_follower_for_which_the_high_watermark_waits) {
  config::ReplicaConfig rates{};
  rates.leader_throttled_rate = 1'000;
  replication->configure(rates);
  partition->configure(stage.options, 1, {.leader = true});
  lead(3, {self, other});
  const auto commit_two = [this](std::int64_t end) {
    ASSERT_TRUE(append());
    stage.world().run_for(50ms);
    ASSERT_TRUE(fetched_by(other, end));
  };
  commit_two(2);
  ASSERT_TRUE(fetched_by(third, 0));
  partition->count_sent(third, 1'000'000);
  commit_two(4);
  EXPECT_TRUE(partition->holds_back(third));
  ASSERT_TRUE(fetched_by(third, 2));
  commit_two(6);
  EXPECT_EQ(partition->high_watermark(), Offset(4)) << "the follower has kept up";
  EXPECT_FALSE(partition->holds_back(third));
}

TEST_F(ReplicasTest, counts_what_other_shards_replicate_against_the_same_throttles) {
  config::ReplicaConfig rates{};
  rates.leader_throttled_rate = 1'000;
  rates.follower_throttled_rate = 2'000;
  replication->configure(rates);
  lead(3, {self, other});
  partition->configure(stage.options, 1, {.leader = true});
  const Instant now = stage.process().clock().now();
  throttles->leader.take(500, now);
  EXPECT_EQ(throttles->follower.take(500, now), 250ms);
  EXPECT_TRUE(partition->holds_back(third));
  stage.world().run_for(501ms);
  EXPECT_FALSE(partition->holds_back(third)) << "one shard may use the whole rate";
}

TEST_F(ReplicasTest, has_no_timer_where_it_has_no_followers) {
  ASSERT_TRUE(stage.run(partition->lead(
      {.self = self, .leader_epoch = Epoch(3), .replicas = {self}, .isr = {self}})));
  stage.world().run_for(10s);
  EXPECT_EQ(stage.process().clock().timer_count(), 0u);
}

}  // namespace replicas_test
}  // namespace cairn::partition
