// SPDX-License-Identifier: Apache-2.0
// Retention of a compacted log waits for the cleaner only while records that arrived in bulk are
// dirty.
#include "cleaner_stage.hpp"

namespace cairn::storage::testing::backlog_test {

class Backlog : public ::testing::Test {
 protected:
  void SetUp() override {
    stage.options.cleaning.compact = true;
    stage.options.retention = {.retention_ms = -1, .retention_bytes = 0};
    stage.environment().has_cleaner = [this](const PartitionLog&) { return has_cleaner; };
    ASSERT_TRUE(stage.open());
  }

  void add_segment(std::string_view key) {
    ASSERT_TRUE(stage.run(append_keyed(stage.log(), keyed_batch({{key, "1"}}))));
    roll();
  }
  void replicate_segment(Offset committed) {
    record::BatchBuilder builder({.base_offset = stage.log()->log_end(), .leader_epoch = Epoch(1)});
    builder.append(1'000, as_bytes("a"), as_bytes("1"));
    const Bytes batch = builder.build();
    ASSERT_TRUE(stage.run(stage.log()->append_as_follower(batch, committed)));
    roll();
  }
  void roll() {
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    stage.log()->set_high_watermark(stage.log()->log_end());
  }
  void reopen() {
    stage.reopen();
    stage.log()->set_high_watermark(stage.log()->log_end());
  }
  void clean() {
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    ASSERT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  }
  bool retention_deletes() { return stage.run(stage.log()->delete_old_segments()).value() > 0; }

  Stage stage;
  bool has_cleaner = true;
};

TEST_F(Backlog, has_no_records_of_producers) {
  add_segment("a");
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_compacted_before_retention_applies_after_a_restart_RST1) {
  add_segment("a");
  reopen();
  EXPECT_FALSE(retention_deletes());
  clean();
  add_segment("a");
  add_segment("a");
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_compacted_to_its_end_if_one_pass_was_not_enough_RST10) {
  for (const char* key : {"a", "b", "c", "d"}) add_segment(key);
  reopen();
  stage.log()->set_clean_point(Offset(3));
  EXPECT_FALSE(retention_deletes());
  EXPECT_TRUE(stage.run(cleaning_range_of(stage.log())).value().is_due(stage.options.cleaning));
  clean();
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, has_the_records_with_which_a_follower_catches_up_RST11) {
  replicate_segment(Offset(0));
  EXPECT_TRUE(retention_deletes());
  replicate_segment(Offset(3));
  EXPECT_FALSE(retention_deletes());
  clean();
  replicate_segment(Offset(3));
  EXPECT_FALSE(retention_deletes());
  clean();
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, does_not_delay_retention_without_a_working_cleaner) {
  add_segment("a");
  reopen();
  has_cleaner = false;
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, does_not_delay_retention_if_the_settings_rule_out_a_cleaning) {
  stage.options.cleaning.min_dirty_ratio = 1;
  add_segment("a");
  reopen();
  EXPECT_TRUE(retention_deletes());
}

}  // namespace cairn::storage::testing::backlog_test
