// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/partition.hpp>

#include "../storage/stage.hpp"

namespace cairn::partition {
namespace {

using namespace std::chrono_literals;
using storage::ReadBound;
using storage::testing::make_batch;
using storage::testing::Stage;

const BrokerId this_broker(1);

/// A partition that leads on a Stage.
class PartitionTest : public ::testing::Test {
 protected:
  void SetUp() override { open(); }
  void TearDown() override {
    if (partition) stage.run(partition->stop());
  }

  void open() {
    ASSERT_TRUE(stage.open());
    partition = std::make_shared<Partition>(stage.process().shard(), Uuid{77, 78}, stage.log());
    partition->configure(stage.options, 1);
    lead(Epoch(1));
  }
  void lead(Epoch epoch) {
    ASSERT_TRUE(stage.run(partition->lead({.self = this_broker,
                                           .leader_epoch = epoch,
                                           .replicas = {this_broker},
                                           .isr = {this_broker}})));
  }
  static runtime::Task<Result<PartitionAppended>> append_owned(std::shared_ptr<Partition> to,
                                                               Bytes batch, RequiredAcks acks) {
    PartitionAppend append{.batches = batch, .acks = acks};
    co_return co_await to->append(append);
  }
  Result<PartitionAppended> append(RequiredAcks acks = RequiredAcks::all) {
    return stage.run(append_owned(partition, make_batch({.records = 2}), acks));
  }
  auto wait_for(const PartitionAppended& appended, Duration patience = 10s) {
    return stage.start(partition->wait_committed(appended.last_offset, appended.leader_epoch,
                                                 stage.world().now() + patience));
  }

  Stage stage;
  std::shared_ptr<Partition> partition;
};

TEST_F(PartitionTest, commits_what_is_flushed_and_nothing_else_L9) {
  const auto appended = append();
  ASSERT_TRUE(appended);
  EXPECT_LE(partition->high_watermark(), stage.log()->flushed());
  const auto done = wait_for(*appended);
  ASSERT_TRUE(stage.world().run_until([&] { return done->has_value(); }));
  EXPECT_TRUE(**done);
  EXPECT_GE(stage.log()->flushed(), Offset(2));
  EXPECT_EQ(partition->high_watermark(), Offset(2));
}

TEST_F(PartitionTest, commits_at_once_where_kafka_would) {
  stage.options.flush.flush_messages = INT64_MAX;
  partition->configure(stage.options, 1);
  ASSERT_TRUE(append());
  EXPECT_EQ(partition->high_watermark(), Offset(2));
  EXPECT_EQ(stage.log()->flushed(), Offset(0));
}

TEST_F(PartitionTest, flushes_in_time_when_flush_ms_says_so) {
  stage.options.flush.flush_messages = INT64_MAX;
  stage.options.flush.flush_ms = 2'000;
  partition->configure(stage.options, 1);
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  EXPECT_EQ(stage.log()->flushed(), Offset(0));
  stage.world().run_for(2s);
  EXPECT_EQ(stage.log()->flushed(), Offset(2));
}

TEST_F(PartitionTest, flushes_also_what_was_due_while_a_flush_ran) {
  stage.options.flush.flush_messages = INT64_MAX;
  stage.options.flush.flush_ms = 2'000;
  partition->configure(stage.options, 1);
  ASSERT_TRUE(append());
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.machine().slowest_operation() = 1min;
  ASSERT_TRUE(append());  // the old segment is flushed, and flush.ms passes meanwhile
  EXPECT_TRUE(stage.world().run_until([&] { return stage.log()->flushed() == Offset(4); }));
}

TEST_F(PartitionTest, flushes_what_was_rolled_in_any_case) {
  stage.options.flush.flush_messages = INT64_MAX;
  partition->configure(stage.options, 1);
  ASSERT_TRUE(append());
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  EXPECT_EQ(stage.log()->flushed(), Offset(2));
}

// Only what its leader may count is flushed before the next fetch: a crash would cost the rest.
TEST_F(PartitionTest, flushes_what_was_rolled_while_it_catches_up) {
  partition->follow(BrokerId(2), Epoch(2));
  const auto take = [&](std::int64_t at) {
    Bytes batch = make_batch({.records = 2});
    record::stamp_base_offset(batch, Offset(at));
    ASSERT_TRUE(stage.run(partition->take_fetched({.epoch = Epoch(2),
                                                   .at = Offset(at),
                                                   .records = batch,
                                                   .leader_high_watermark = Offset(100),
                                                   .leader_log_start = Offset(0)})));
  };
  take(0);
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  take(2);
  stage.world().run_for(1s);
  EXPECT_EQ(stage.log()->flushed(), Offset(2));
}

TEST_F(PartitionTest, one_flush_commits_all_who_wait) {
  std::vector<std::shared_ptr<std::optional<Result<>>>> waiting;
  for (int i = 0; i < 20; ++i) waiting.push_back(wait_for(*append(), 1min));
  stage.world().run_for(1s);
  for (const auto& one : waiting) {
    ASSERT_TRUE(one->has_value());
    EXPECT_TRUE(**one);
  }
}

TEST_F(PartitionTest, times_out_when_the_flush_takes_too_long) {
  const auto appended = append();
  PartitionAppended future = *appended;
  future.last_offset = Offset(99);
  const auto done = wait_for(future, 2s);
  stage.world().run_for(1s);
  EXPECT_FALSE(done->has_value());
  stage.world().run_for(2s);
  ASSERT_TRUE(done->has_value());
  EXPECT_EQ(code_of(**done), ErrorCode::request_timed_out);
}

TEST_F(PartitionTest, tells_waiters_that_leadership_has_gone) {
  PartitionAppended future = *append();
  future.last_offset = Offset(99);
  const auto done = wait_for(future);
  stage.world().run_ready();
  partition->follow(BrokerId(2), Epoch(2));
  stage.world().run_ready();
  ASSERT_TRUE(done->has_value());
  EXPECT_EQ(code_of(**done), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(code_of(append()), ErrorCode::not_leader_or_follower);
}

/// As when a reassignment ends: an error would make producers send again what is in the log.
TEST_F(PartitionTest, acknowledges_what_it_appended_in_an_older_epoch_of_its_own) {
  const auto appended = append();
  ASSERT_TRUE(appended);
  const auto done = wait_for(*appended);
  lead(Epoch(2));
  ASSERT_TRUE(stage.world().run_until([&] { return done->has_value(); }));
  EXPECT_TRUE(**done);
}

TEST_F(PartitionTest, acknowledges_nothing_of_before_another_led) {
  PartitionAppended future = *append();
  future.last_offset = Offset(99);
  const auto done = wait_for(future);
  partition->follow(BrokerId(2), Epoch(2));
  lead(Epoch(3));
  ASSERT_TRUE(stage.world().run_until([&] { return done->has_value(); }));
  EXPECT_EQ(code_of(**done), ErrorCode::not_leader_or_follower);
}

TEST_F(PartitionTest, begins_its_epoch_where_the_log_ends) {
  ASSERT_TRUE(append());
  lead(Epoch(5));
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(5));
  EXPECT_EQ(stage.log()->epochs().latest()->start_offset, Offset(2));
  lead(Epoch(5));  // the same again changes nothing (L12)
  EXPECT_EQ(partition->leader_state()->epoch_start(), Offset(2));
}

TEST_F(PartitionTest, fences_other_epochs) {
  lead(Epoch(5));
  EXPECT_TRUE(partition->check_leader(Epoch(5)));
  EXPECT_EQ(code_of(partition->check_leader(Epoch(4))), ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(code_of(partition->check_leader(Epoch(6))), ErrorCode::unknown_leader_epoch);
}

TEST_F(PartitionTest, hides_its_latest_offset_until_its_epoch_is_committed_L11) {
  const auto held = append();
  ASSERT_TRUE(held);
  lead(Epoch(5));  // begins at 2
  if (partition->high_watermark() < Offset(2)) {
    EXPECT_EQ(code_of(partition->latest_offset(ReadBound::high_watermark)),
              ErrorCode::offset_not_available);
  }
  stage.world().run_for(1s);
  EXPECT_EQ(*partition->latest_offset(ReadBound::high_watermark), Offset(2));
}

TEST_F(PartitionTest, wakes_a_fetch_when_its_bound_moves) {
  struct Waiting : replication::FetchListener {
    void on_move() override { woken = true; }
    void on_prompt() override {}
    bool woken = false;
  } waiting;
  replication::FetchSession session({}, {replication::FetchPartition{}});
  partition->watchers().add(session.due().front());
  session.set_listener(&waiting);
  stage.world().run_for(2s);
  EXPECT_FALSE(waiting.woken);
  EXPECT_TRUE(partition->idle());
  ASSERT_TRUE(append());
  ASSERT_TRUE(stage.world().run_until([&] { return waiting.woken; }));
  EXPECT_EQ(session.take_moved(), std::vector{&session.due().front()});
}

TEST_F(PartitionTest, is_idle_when_nothing_moves) {
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  EXPECT_TRUE(partition->idle());
  EXPECT_EQ(stage.process().clock().timer_count(), 0u);
}

TEST_F(PartitionTest, deletes_records_up_to_the_high_watermark) {
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  EXPECT_EQ(code_of(stage.run(partition->delete_records(Offset(3)))),
            ErrorCode::offset_out_of_range);
  EXPECT_EQ(*stage.run(partition->delete_records(Offset(1))), Offset(1));
  EXPECT_EQ(*stage.run(partition->delete_records(no_offset)), Offset(2));
}

TEST_F(PartitionTest, refuses_acks_all_below_the_minimum_isr_and_appends_nothing) {
  ASSERT_TRUE(stage.run(partition->lead({.self = this_broker,
                                         .leader_epoch = Epoch(2),
                                         .replicas = {this_broker, BrokerId(2)},
                                         .isr = {this_broker}})));
  partition->configure(stage.options, 2);
  EXPECT_EQ(code_of(append()), ErrorCode::not_enough_replicas);
  EXPECT_EQ(stage.log()->log_end(), Offset(0));
  EXPECT_TRUE(append(RequiredAcks::leader));
}

TEST_F(PartitionTest, tells_whose_records_have_too_few_copies_since_they_were_appended) {
  ASSERT_TRUE(stage.run(partition->lead({.self = this_broker,
                                         .leader_epoch = Epoch(2),
                                         .replicas = {this_broker, BrokerId(2)},
                                         .isr = {this_broker}})));
  const auto appended = append();
  ASSERT_TRUE(appended);
  stage.world().run_for(1s);
  ASSERT_TRUE(partition->is_committed(appended->last_offset));
  partition->configure(stage.options, 2);
  const auto done = wait_for(*appended);
  stage.world().run_ready();
  ASSERT_TRUE(done->has_value());
  EXPECT_EQ(code_of(**done), ErrorCode::not_enough_replicas_after_append);
}

TEST_F(PartitionTest, answers_that_its_directory_is_gone) {
  PartitionAppended future = *append();
  future.last_offset = Offset(99);
  const auto done = wait_for(future);
  stage.world().run_for(1s);
  stage.machine().faults().fails = [](std::string_view operation, const std::string&) {
    return operation == "sync";
  };
  ASSERT_TRUE(append(RequiredAcks::leader));
  stage.world().run_for(1s);
  ASSERT_TRUE(done->has_value());
  EXPECT_EQ(code_of(**done), ErrorCode::kafka_storage_error);
  EXPECT_EQ(code_of(append()), ErrorCode::kafka_storage_error);
}

TEST_F(PartitionTest, answers_that_the_topic_is_gone) {
  stage.run(partition->retire(Gone::deleted));
  EXPECT_EQ(code_of(append()), ErrorCode::unknown_topic_or_partition);
  partition.reset();
}

}  // namespace
}  // namespace cairn::partition
