// SPDX-License-Identifier: Apache-2.0
// A deleted key or an aborted record does not return, whatever a checkpoint or an index lacks.
#include "cleaner_stage.hpp"
#include "src/storage/directories/log_move.hpp"

namespace cairn::storage::tombstones_test {

using namespace testing;

class Tombstones : public ::testing::Test {
 protected:
  void SetUp() override {
    stage.options = compacted();
    stage.options.cleaning.delete_retention_ms = 0;
    ASSERT_TRUE(stage.open());
    ASSERT_TRUE(stage.append(keyed_batch({{"key", "old"}}), Epoch(1)));
  }

  void delete_key() {
    record::BatchBuilder builder;
    builder.append(1'000, as_bytes("key"), std::nullopt);
    ASSERT_TRUE(stage.append(builder.build(), Epoch(1)));
  }
  void write_in_transaction() {
    record::BatchBuilder builder({.producer_id = ProducerId(3),
                                  .producer_epoch = ProducerEpoch(0),
                                  .base_sequence = 0,
                                  .transactional = true});
    builder.append(1'000, as_bytes("key"), as_bytes("aborted"));
    ASSERT_TRUE(stage.append(builder.build(), Epoch(1)));
  }
  void abort_transaction() {
    ASSERT_TRUE(stage.append(record::build_marker_batch({}, ProducerId(3), ProducerEpoch(0), 1'000),
                             Epoch(1), record::Origin::coordinator));
  }
  Result<CleaningReport> clean() { return stage.run(clean_now(stage.environment(), stage.log())); }
  Result<CleaningReport> fill_and_clean() {
    fill(stage, stage.log());
    return clean();
  }
  bool has(PartitionLog& log, std::string_view text) {
    for (Offset at = log.log_start(); at < log.log_end();) {
      const LogSlice slice =
          stage.run(log.read({.offset = at, .bound = ReadBound::log_end})).value();
      if (as_text(slice.records.view()).contains(text)) return true;
      at = slice.next_offset;
    }
    return false;
  }
  std::shared_ptr<PartitionLog> open_copy() {
    OpenLog request = stage.request();
    request.directory += "-copy";
    return stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
  }
  /// Each call is a new move, as after a restart.
  Result<bool> move_to(const std::shared_ptr<PartitionLog>& copy) {
    IoThrottle throttle(stage.process().clock(), 1e9);
    LogMove move(stage.log(), copy);
    return stage.run(move.catch_up(throttle));
  }
  Offset bound() { return stage.log()->files().removal_bound(); }

  Stage stage;
};

TEST_F(Tombstones, raise_the_removal_bound_when_they_expire_K10) {
  delete_key();
  ASSERT_TRUE(fill_and_clean());
  EXPECT_EQ(bound(), Offset(0)) << "only superseded records were removed";
  ASSERT_TRUE(fill_and_clean());
  EXPECT_EQ(bound(), Offset(2));
}

TEST_F(Tombstones, are_like_transaction_markers_for_the_bound_K10) {
  write_in_transaction();
  abort_transaction();
  stage.options.producers.expiration_ms = 0;
  stage.log()->configure(stage.options);
  stage.world().run_for(std::chrono::seconds(2));
  stage.log()->expire_producers();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(fill_and_clean());
  EXPECT_EQ(bound(), Offset(3));
}

TEST_F(Tombstones, may_be_missing_anywhere_in_a_log_that_was_opened_K6) {
  fill(stage, stage.log());
  stage.reopen();
  EXPECT_EQ(bound(), Offset(7));
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(3))));
  EXPECT_EQ(bound(), Offset(3));
}

TEST_F(Tombstones, stay_if_a_replica_falls_behind_during_the_cleaning_K11) {
  delete_key();
  ASSERT_TRUE(fill_and_clean());
  bool is_behind = false;
  stage.environment().has_replica_behind = [&](const PartitionLog&) {
    return std::exchange(is_behind, true);
  };
  EXPECT_FALSE(fill_and_clean());
  EXPECT_TRUE(clean());
  EXPECT_TRUE(has(*stage.log(), "key"));
}

TEST_F(Tombstones, delete_their_key_although_the_clean_point_skips_them_K12) {
  delete_key();
  fill(stage, stage.log());
  stage.log()->set_clean_point(Offset(3));
  EXPECT_FALSE(clean());
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(fill_and_clean());
  EXPECT_FALSE(has(*stage.log(), "key"));
}

TEST_F(Tombstones, are_not_missed_by_a_move_that_resumes_K9) {
  const auto copy = open_copy();
  ASSERT_TRUE(move_to(copy));
  ASSERT_TRUE(has(*copy, "old"));
  delete_key();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(fill_and_clean());
  ASSERT_TRUE(move_to(copy));
  EXPECT_EQ(copy->log_end(), stage.log()->log_end());
  EXPECT_FALSE(has(*copy, "old"));
}

TEST_F(Tombstones, restart_a_move_whose_log_starts_inside_a_batch_K9) {
  ASSERT_TRUE(stage.append(keyed_batch({{"before", "trimmed"}, {"after", "kept"}}), Epoch(1)));
  const auto copy = open_copy();
  ASSERT_TRUE(move_to(copy));
  ASSERT_TRUE(stage.append(keyed_batch({{"key", "new"}}), Epoch(1)));
  delete_key();
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(fill_and_clean());
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(2))));
  ASSERT_TRUE(move_to(copy));
  EXPECT_EQ(copy->log_end(), stage.log()->log_end());
  EXPECT_TRUE(has(*copy, "kept"));
  EXPECT_FALSE(has(*copy, "old"));
}

using AbortedRecords = Tombstones;

TEST_F(AbortedRecords, replace_no_committed_record_if_their_index_is_missing_K13) {
  write_in_transaction();
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  abort_transaction();  // in the active segment, which the cleaner does not map
  ASSERT_TRUE(stage.run(stage.log()->close()));
  const std::string index = stage.request().directory + "/00000000000000000002.txnindex";
  ASSERT_TRUE(stage.run(stage.process().disk().remove(index)));
  // As in a directory that Kafka has written, nothing shows that the index existed.
  const std::string sums = stage.request().directory + "/cairn-txnindex-sums";
  ASSERT_TRUE(stage.run(stage.process().disk().remove(sums)));
  stage.log().reset();
  ASSERT_TRUE(stage.open(Offset(3), Offset(0), true));
  stage.log()->set_high_watermark(Offset(3));
  EXPECT_FALSE(clean());
  EXPECT_TRUE(clean());
  EXPECT_TRUE(has(*stage.log(), "old"));
  EXPECT_FALSE(has(*stage.log(), "aborted"));
}

}  // namespace cairn::storage::tombstones_test
