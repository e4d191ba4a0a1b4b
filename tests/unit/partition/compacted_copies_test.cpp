// SPDX-License-Identifier: Apache-2.0
#include "replicas_stage.hpp"

namespace cairn::partition::compacted_copies_test {

using namespace testing;

/// This broker has copied offsets 0 and 1 of a compacted log from `other`, and is not in sync yet.
class CompactedCopy : public ReplicasTest {
 protected:
  void SetUp() override {
    ReplicasTest::SetUp();
    set_compacted(true);
    partition->follow(other, Epoch(5));
    ASSERT_TRUE(fetch(0, Offset(50)));
  }

  void set_compacted(bool is_compacted) {
    storage::LogOptions options = partition->options();
    options.cleaning.compact = is_compacted;
    partition->configure(options, 1);
  }

  /// The leader responds with two records from `base` on.
  Result<> fetch(std::int64_t base, std::optional<Offset> removal_bound) {
    stage.world().run_for(1s);  // the fetcher of a new leader epoch flushes the log first
    Bytes batch = make_batch({.records = 2});
    record::stamp_base_offset(batch, Offset(base));
    record::stamp_leader_epoch(batch, Epoch(5));
    return stage.run(partition->take_fetched({.epoch = partition->leader_epoch(),
                                              .at = end(),
                                              .records = batch,
                                              .leader_high_watermark = Offset(100),
                                              .leader_log_start = Offset(0),
                                              .leader_removal_bound = removal_bound}));
  }

  Offset end() const { return partition->log().log_end(); }
  bool has_discarded() { return stage.exists("00000000000000000000.log.discarded"); }
};

TEST_F(CompactedCopy, starts_again_at_a_gap_of_another_leader) {
  partition->follow(third, Epoch(6));
  ASSERT_TRUE(fetch(2, Offset(50)));
  EXPECT_EQ(end(), Offset(4)) << "nothing is missing so far";
  ASSERT_TRUE(fetch(10, Offset(50)));
  EXPECT_EQ(end(), Offset(0));
  EXPECT_FALSE(has_discarded());
  ASSERT_TRUE(fetch(10, Offset(50)));
  EXPECT_EQ(end(), Offset(12));
}

TEST_F(CompactedCopy, starts_again_if_it_has_not_seen_every_leader_epoch) {
  partition->follow(other, Epoch(7));
  ASSERT_TRUE(fetch(10, Offset(50)));
  EXPECT_EQ(end(), Offset(0));
}

TEST_F(CompactedCopy, continues_when_its_leader_returns) {
  partition->follow(no_broker, Epoch(6));
  partition->follow(other, Epoch(7));
  ASSERT_TRUE(fetch(10, Offset(100)));
  EXPECT_EQ(end(), Offset(12));
}

TEST_F(CompactedCopy, inherits_the_removal_bound_of_its_gaps_K8) {
  ASSERT_TRUE(fetch(10, Offset(50)));
  EXPECT_EQ(partition->log().files().removal_bound(), Offset(10));
}

/// The copy is complete, and ends at offset 52.
class CompactedReplica : public CompactedCopy {
 protected:
  void SetUp() override {
    CompactedCopy::SetUp();
    ASSERT_TRUE(fetch(50, Offset(50)));
  }
};

TEST_F(CompactedReplica, passes_gaps_that_had_no_tombstone) {
  partition->follow(third, Epoch(6));
  ASSERT_TRUE(fetch(60, Offset(52)));
  EXPECT_EQ(end(), Offset(62));
  EXPECT_EQ(partition->log().files().removal_bound(), Offset(50));
}

TEST_F(CompactedReplica, is_rebuilt_at_a_gap_below_the_bound_and_keeps_its_bytes_K5) {
  ASSERT_TRUE(fetch(60, Offset(53)));
  EXPECT_EQ(end(), Offset(0));
  EXPECT_TRUE(has_discarded());
  EXPECT_EQ(partition->log().damage().loss(), Offset(52));
}

TEST_F(CompactedReplica, assumes_the_high_watermark_if_the_leader_has_no_bound_K7) {
  ASSERT_TRUE(fetch(52, std::nullopt));
  EXPECT_EQ(end(), Offset(54));
  ASSERT_TRUE(fetch(60, std::nullopt));
  EXPECT_EQ(end(), Offset(0));
}

TEST_F(CompactedReplica, passes_the_gaps_of_a_log_that_is_not_compacted) {
  set_compacted(false);
  ASSERT_TRUE(fetch(60, std::nullopt));
  EXPECT_EQ(end(), Offset(62));
}

}  // namespace cairn::partition::compacted_copies_test
