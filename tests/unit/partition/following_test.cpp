// SPDX-License-Identifier: Apache-2.0
// What a partition takes as a follower.
#include "../record/batches.hpp"
#include "../record/golden_java.hpp"
#include "replicas_stage.hpp"

namespace cairn::partition {
namespace following_test {

using namespace testing;

Bytes batch_at(std::int64_t offset, std::int32_t epoch, int records = 2) {
  Bytes batch = make_batch({.records = records});
  record::stamp_base_offset(batch, Offset(offset));
  record::stamp_leader_epoch(batch, Epoch(epoch));
  return batch;
}
Bytes joined(const Bytes& a, const Bytes& b) {
  Bytes both = a;
  both.insert(both.end(), b.begin(), b.end());
  return both;
}

TEST_F(ReplicasTest, takes_what_its_leader_has_and_its_high_watermark) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(take(joined(batch_at(0, 3), batch_at(2, 5)), 0, 3));
  EXPECT_EQ(stage.log()->log_end(), Offset(4));
  EXPECT_EQ(partition->high_watermark(), Offset(3));
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(5));
  ASSERT_TRUE(take({}, 4, 4));
  EXPECT_EQ(partition->high_watermark(), Offset(4));
  ASSERT_TRUE(take({}, 4, 2));  // a new leader may know less
  EXPECT_EQ(partition->high_watermark(), Offset(4));
}

TEST_F(ReplicasTest, takes_whole_batches_only) {
  partition->follow(other, Epoch(5));
  Bytes cut = joined(batch_at(0, 5), batch_at(2, 5));
  cut.resize(cut.size() - 3);
  ASSERT_TRUE(take(cut, 0, 4));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
  EXPECT_EQ(partition->high_watermark(), Offset(2));
}

TEST_F(ReplicasTest, takes_nothing_of_a_later_epoch_than_it_asked_in) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(take(joined(batch_at(0, 5), batch_at(2, 6)), 0, 4));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

TEST_F(ReplicasTest, takes_nothing_that_was_asked_at_another_end_or_epoch) {
  partition->follow(other, Epoch(5));
  EXPECT_FALSE(take(batch_at(2, 5), 2, 4));
  EXPECT_EQ(code_of(take(batch_at(0, 4), 0, 2, 4)), ErrorCode::not_leader_or_follower);
  lead(6, {self});
  EXPECT_EQ(code_of(take(batch_at(0, 6), 0, 2, 6)), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(stage.log()->log_end(), Offset(0));
}

TEST_F(ReplicasTest, begins_its_epoch_behind_what_it_still_receives_L32) {
  partition->follow(other, Epoch(5));
  stage.machine().slowest_operation() = 50ms;
  const Bytes batch = batch_at(0, 5);
  const auto taking = stage.start(partition->take_fetched({.epoch = Epoch(5),
                                                           .at = Offset(0),
                                                           .records = batch,
                                                           .leader_high_watermark = Offset(0),
                                                           .leader_log_start = Offset(0)}));
  stage.world().run_ready();
  lead(6, {self, other});
  EXPECT_TRUE(taking->has_value());
  EXPECT_EQ(partition->leader_state()->epoch_start(), Offset(2));
  EXPECT_EQ(stage.log()->epochs().latest()->start_offset, Offset(2));
}

/// One that is being cut for a leader, when another begins to lead that was not cut yet.
class CutLogTest : public ReplicasTest {
 protected:
  void SetUp() override {
    ReplicasTest::SetUp();
    lead(4, {self, other});
    ASSERT_TRUE(append());
    ASSERT_TRUE(append());
    stage.world().run_for(100ms);  // flushes
    ASSERT_EQ(partition->high_watermark(), Offset(0)) << "committed records would be saved first";
    partition->follow(other, Epoch(5));
    stage.log()->note_checkpointed(Offset(4));  // so that a lower recovery point is saved first
    stage.health().save_recovery_points = [this] { return save(); };
    cut = stage.start(partition->cut_as_follower(Epoch(5), Offset(2), no_offset));
    stage.world().run_for(50ms);  // until it saves
    ASSERT_FALSE(cut->has_value());
    ASSERT_EQ(stage.log()->log_end(), Offset(4)) << "it still says so";
  }
  Task<Result<>> save() {
    co_await stage.process().clock().sleep_for(100ms);
    co_return Result<>();
  }
  void await_cut() {
    ASSERT_TRUE(stage.world().run_until([&] { return cut->has_value(); }));
    ASSERT_EQ(stage.log()->log_end(), Offset(2));
  }

  std::shared_ptr<std::optional<Result<>>> cut;
};

TEST_F(CutLogTest, takes_nothing_that_would_leave_a_hole_L32) {
  partition->follow(third, Epoch(6));
  EXPECT_EQ(code_of(take(batch_at(4, 6), 4, 6, 6)), ErrorCode::offset_not_available);
  await_cut();
  ASSERT_TRUE(take(joined(batch_at(2, 4), batch_at(4, 6)), 2, 6, 6));
  EXPECT_EQ(stage.log()->log_end(), Offset(6));
}

TEST_F(CutLogTest, tells_no_leader_that_it_has_what_goes_L32) {
  partition->follow(third, Epoch(6));
  while (!cut->has_value()) {
    EXPECT_EQ(metric("kafka_server_fetcherstats_requests_total"), 0);
    stage.world().run_for(1ms);
  }
  stage.world().run_for(10s);
  EXPECT_GT(metric("kafka_server_fetcherstats_requests_total"), 0);
}

TEST_F(ReplicasTest, starts_inside_a_batch_of_its_leaders) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(stage.run(partition->restart_as_follower(Epoch(5), Offset(11))));
  ASSERT_TRUE(take(batch_at(10, 5), 11, 12, 5, 11));
  EXPECT_EQ(stage.log()->log_end(), Offset(12));
  EXPECT_EQ(stage.log()->log_start(), Offset(11));
}

TEST_F(ReplicasTest, takes_messages_of_old_formats_as_batches) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(stage.run(partition->restart_as_follower(Epoch(5), Offset(51))));
  const Bytes wrapper = record::testing::from_hex(record::golden::magic1_gzip);  // 50 to 52
  ASSERT_TRUE(take(wrapper, 51, 53, 5, 51));
  EXPECT_EQ(stage.log()->log_start(), Offset(51));
  EXPECT_EQ(stage.log()->log_end(), Offset(53));
  const auto slice = stage.read(Offset(51));
  ASSERT_TRUE(slice);
  const auto batch = record::BatchView::parse(slice->records.view());
  ASSERT_TRUE(batch);
  EXPECT_EQ(batch->base_offset(), Offset(50));
  EXPECT_EQ(batch->codec(), record::Codec::gzip);
}

TEST_F(ReplicasTest, takes_messages_of_old_formats_between_batches) {
  partition->follow(other, Epoch(5));
  const Bytes wrapper = record::testing::from_hex(record::golden::magic1_gzip);  // 50 to 52
  ASSERT_TRUE(take(joined(joined(batch_at(48, 5), wrapper), batch_at(53, 5)), 0, 55));
  EXPECT_EQ(stage.log()->log_end(), Offset(55));
}

TEST_F(ReplicasTest, fails_where_nothing_of_what_came_can_be_taken) {
  partition->follow(other, Epoch(5));
  Bytes damaged = record::testing::from_hex(record::golden::magic1_none);
  damaged[20] ^= std::byte{1};
  EXPECT_EQ(code_of(take(damaged, 0, 53)), ErrorCode::corrupt_message);
  EXPECT_EQ(code_of(take(batch_at(0, 6), 0, 2)), ErrorCode::corrupt_message);
}

TEST_F(ReplicasTest, follows_the_leaders_log_start) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(take(joined(batch_at(0, 5), batch_at(2, 5)), 0, 3, 5, 2));
  EXPECT_EQ(stage.log()->log_start(), Offset(2));
}

TEST_F(ReplicasTest, gives_up_an_epoch_without_records) {
  lead(3, {self});
  ASSERT_TRUE(append());
  lead(4, {self});
  stage.world().run_for(100ms);  // flushes
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(stage.run(partition->cut_as_follower(Epoch(5), Offset(2), no_offset)));
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(3));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

TEST_F(ReplicasTest, does_not_truncate_at_a_batch_whose_base_offset_is_corrupt) {
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(take(joined(joined(batch_at(0, 5), batch_at(2, 5)), batch_at(4, 5)), 0, 0));
  stage.world().run_for(2s);
  const std::string file = stage.log()->directory() + "/00000000000000000000.log";
  stage.machine().flip_bit(file, record::layout::base_offset + 6, 0);
  ASSERT_TRUE(stage.run(partition->cut_as_follower(Epoch(5), Offset(4), no_offset)));
  EXPECT_EQ(stage.log()->log_end(), Offset(4));
  EXPECT_EQ(stage.log()->files().size(), 2 * batch_at(0, 5).size());
  EXPECT_EQ(stage.log()->damage().first_corrupt(), Offset(0));
}

TEST_F(ReplicasTest, moves_no_high_watermark_with_a_cut_L4) {
  lead(3, {self, other});
  ASSERT_TRUE(append());
  ASSERT_TRUE(append());
  stage.world().run_for(100ms);  // flushes
  partition->follow(other, Epoch(5));
  const Offset leader_high_watermark(4);
  ASSERT_TRUE(stage.run(partition->cut_as_follower(Epoch(5), Offset(2), leader_high_watermark)));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
  EXPECT_EQ(partition->high_watermark(), Offset(0))
      << "what it has from its leader tells it, later";
}

TEST_F(ReplicasTest, follows_nobody_without_a_log) {
  partition->follow(other, Epoch(5));
  stage.world().run_for(10ms);
  const ReplicaFetchers& fetchers = replication->fetchers();
  ASSERT_EQ(fetchers.size(), 1u);
  stage.health().fail({ErrorCode::kafka_storage_error, "broken"}, "the test");
  directory_failed.set();
  stage.world().run_for(10ms);
  EXPECT_EQ(fetchers.size(), 0u) << "its leader would take it for alive";
  EXPECT_EQ(failed(), 1);
  partition->follow(other, Epoch(6));
  EXPECT_EQ(fetchers.size(), 0u);
  EXPECT_EQ(failed(), 1);
}

}  // namespace following_test
}  // namespace cairn::partition
