// SPDX-License-Identifier: Apache-2.0
// Retention of a compacted log waits for the cleaner only while records that arrived in bulk are
// dirty, and only while it would keep some of them.
#include "cleaner_stage.hpp"

namespace cairn::storage::testing::backlog_test {

/// Each segment has one record, and retention.bytes is the size of two. The key - is a tombstone.
class Backlog : public ::testing::Test {
 protected:
  void SetUp() override {
    stage.options.cleaning.compact = stage.options.rules.compacted = true;
    const auto segment_size = std::ssize(keyed_batch({{"a", "1"}}));
    stage.options.retention = {.retention_ms = -1, .retention_bytes = 2 * segment_size};
    start();
  }
  void start() {
    ASSERT_TRUE(stage.open());
    stage.log()->set_high_watermark(stage.log()->log_end());
  }
  void crash() {
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    stage.crash();
    stage.boot();
    start();
  }

  void produce(std::string_view keys) {
    for (const char& key : keys) {
      ASSERT_TRUE(stage.run(append_keyed(stage.log(), keyed_batch({{{&key, 1}, "1"}}))));
      roll();
    }
  }
  void replicate(std::string_view keys, Offset committed) {
    for (const char& key : keys) {
      const Bytes batch = batch_at_end({&key, 1});
      ASSERT_TRUE(stage.run(stage.log()->append_as_follower(batch, committed)));
      roll();
    }
  }
  void restore(std::string_view keys) {
    set_importing(true);
    for (const char& key : keys) {
      import_record({&key, 1});
      roll();
    }
    set_importing(false);
  }
  void import_record(std::string_view key) {
    Bytes batch = batch_at_end(key);
    const LeaderAppend append{.batches = batch, .leader_epoch = Epoch(1), .is_import = true};
    ASSERT_TRUE(stage.run(stage.log()->append_as_leader(append)));
  }
  Bytes batch_at_end(std::string_view key) {
    record::BatchBuilder builder({.base_offset = stage.log()->log_end(), .leader_epoch = Epoch(1)});
    builder.append(1'000, as_bytes(key), key == "-" ? record::OptionalBytes() : as_bytes("1"));
    return builder.build();
  }
  void set_importing(bool is_importing) {
    stage.options.is_importing = is_importing;
    stage.options.cleaning.compact = stage.options.deletes_by_policy = !is_importing;
    stage.log()->configure(stage.options);
  }
  void roll() {
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    stage.log()->set_high_watermark(stage.log()->log_end());
  }
  void clean() {
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    ASSERT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  }
  bool retention_deletes() { return stage.run(stage.log()->delete_old_segments()).value() > 0; }

  Stage stage;
};

TEST_F(Backlog, has_no_records_of_producers_even_after_a_restart) {
  produce("aaa");
  crash();
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_compacted_before_retention_applies_RST1) {
  restore("baaa");
  EXPECT_FALSE(retention_deletes());
  EXPECT_TRUE(stage.log()->files().describe_cleanup().has_backlog);
  crash();
  produce("a");
  EXPECT_FALSE(retention_deletes());
  clean();
  EXPECT_FALSE(retention_deletes());
  EXPECT_FALSE(stage.exists("cairn-backlog"));
  produce("aa");
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_compacted_to_its_end_if_one_pass_was_not_enough_RST10) {
  restore("abcd");
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.log()->set_clean_point(Offset(3));
  EXPECT_FALSE(retention_deletes());
  EXPECT_TRUE(stage.run(cleaning_range_of(stage.log())).value().is_due(stage.options.cleaning));
  clean();
  produce("ef");
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_deleted_once_later_records_fill_the_limit_RST13) {
  restore("aaaa");
  produce("b");
  EXPECT_FALSE(retention_deletes());
  produce("c");
  EXPECT_TRUE(retention_deletes());
  EXPECT_EQ(stage.log()->log_start(), Offset(4));
  produce("d");
  EXPECT_TRUE(retention_deletes());
  EXPECT_FALSE(stage.exists("cairn-backlog"));
}

TEST_F(Backlog, has_tombstones_that_do_not_count_until_they_expire_RST15) {
  stage.options.cleaning.delete_retention_ms = 0;
  stage.options.roll.segment_bytes = 100;  // the cleaner merges no segments
  restore("ab-");
  produce("b");
  clean();
  crash();
  stage.log()->set_clean_point(Offset(4));
  stage.options.retention.retention_bytes += 1;
  stage.log()->configure(stage.options);
  EXPECT_FALSE(retention_deletes());
  produce("b");
  clean();
  EXPECT_FALSE(retention_deletes());
  EXPECT_FALSE(stage.exists("cairn-backlog"));
}

TEST_F(Backlog, keeps_its_offsets_if_compaction_empties_its_first_segments_K16) {
  stage.options.roll.segment_bytes = 100;  // the cleaner merges no segments
  const std::int64_t age_ms = stage.environment().retention_time_ms() - 1'000;
  stage.options.retention = {.retention_ms = age_ms + 500, .retention_bytes = -1};
  restore("aaa");
  clean();
  ASSERT_EQ(stage.log()->files().describe_cleanup().oldest_size, 0);
  EXPECT_FALSE(retention_deletes());
  stage.world().run_for(std::chrono::seconds(1));
  EXPECT_TRUE(retention_deletes());
  EXPECT_EQ(stage.log()->log_start(), Offset(3));
}

TEST_F(Backlog, delays_retention_on_a_full_disk_only_until_it_has_later_records) {
  restore("aaaa");
  stage.health().refuse_clients(stage.process().clock().now());
  EXPECT_FALSE(retention_deletes());
  replicate("b", Offset(4));
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, is_not_needed_to_spare_the_tombstones_of_a_replica_that_is_behind) {
  stage.environment().has_replica_behind = [](const PartitionLog&) { return true; };
  stage.options.cleaning.delete_retention_ms = 0;
  stage.options.roll.segment_bytes = 100;
  stage.options.retention.retention_bytes += 1;
  stage.log()->configure(stage.options);
  produce("a");
  replicate("-", Offset(0));
  clean();
  produce("b");
  clean();
  EXPECT_FALSE(retention_deletes());
}

TEST_F(Backlog, delays_retention_until_it_is_old_enough_for_the_cleaner) {
  stage.options.cleaning.min_lag_ms = stage.environment().retention_time_ms();
  restore("baaa");
  EXPECT_FALSE(retention_deletes());
}

TEST_F(Backlog, is_deleted_with_its_active_segment_if_all_has_expired) {
  stage.options.retention.retention_bytes = 0;
  set_importing(true);
  import_record("a");
  set_importing(false);
  stage.log()->set_high_watermark(stage.log()->log_end());
  EXPECT_TRUE(retention_deletes());
  EXPECT_EQ(stage.log()->segment_count(), 1U);
  EXPECT_EQ(stage.log()->log_start(), Offset(1));
}

TEST_F(Backlog, is_open_if_its_file_is_invalid) {
  for (const char* text : {"", "7", "7 x", "-1 0\n"})
    EXPECT_EQ(log::Backlog::decode(text).end(), Offset(INT64_MAX)) << text;
  EXPECT_EQ(log::Backlog::decode("7 12\n").encode(), "7 12\n");
}

TEST_F(Backlog, is_the_first_copy_of_a_replica_RST11) {
  replicate("aaa", Offset(4));
  EXPECT_FALSE(retention_deletes());
  crash();
  EXPECT_FALSE(retention_deletes());
}

TEST_F(Backlog, includes_the_end_of_an_import_that_a_follower_missed) {
  set_importing(true);
  replicate("a", Offset(0));
  set_importing(false);
  replicate("aaaa", Offset(5));
  EXPECT_FALSE(retention_deletes());
}

TEST_F(Backlog, does_not_grow_while_a_follower_lags) {
  replicate("aaa", Offset(3));
  replicate("aa", Offset(100));
  EXPECT_TRUE(retention_deletes());
  replicate("a", Offset(200));
  EXPECT_TRUE(retention_deletes());
}

TEST_F(Backlog, does_not_delay_deletions_below_the_log_start) {
  restore("aaaaa");
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(1))));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 1U);
}

TEST_F(Backlog, leaves_the_active_segment_if_that_exceeds_the_limit_RST14) {
  restore("b");
  clean();
  set_importing(true);
  for (int i = 0; i < 3; ++i) import_record("a");
  set_importing(false);
  stage.log()->set_high_watermark(stage.log()->log_end());
  EXPECT_FALSE(retention_deletes());
  clean();
  EXPECT_EQ(stage.log()->files().describe_cleanup().size, stage.options.retention.retention_bytes);
  EXPECT_FALSE(retention_deletes());
}

TEST_F(Backlog, does_not_delay_retention_if_the_settings_rule_out_a_cleaning) {
  stage.options.cleaning.min_dirty_ratio = 1;
  restore("aaa");
  EXPECT_TRUE(retention_deletes());
}

}  // namespace cairn::storage::testing::backlog_test
