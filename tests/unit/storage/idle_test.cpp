// SPDX-License-Identifier: Apache-2.0
// What a log holds of the machine when nobody uses it: no memory for indexes, no disk space that
// was allocated ahead.
#include <cairn/log/index.hpp>

#include "directories_stage.hpp"

namespace cairn::storage::testing::idle {
namespace {

/// Counts the reads of files whose names end so.
class Reads {
 public:
  Reads(Stage& stage, std::string_view ending) {
    stage.machine().faults().fails = [this, ending](std::string_view operation,
                                                    const std::string& path) {
      count_ += operation == "read" && path.ends_with(ending);
      return false;
    };
  }
  int take() { return std::exchange(count_, 0); }

 private:
  int count_ = 0;
};

void append_segments(Stage& stage, int count) {
  for (int i = 0; i < count; ++i) {
    for (int batch = 0; batch < 4; ++batch) {
      const std::int64_t timestamp = 1'000 * (i + 1) + batch;
      ASSERT_TRUE(stage.append(make_batch({.value_size = 5'000, .timestamp = timestamp})));
    }
    ASSERT_TRUE(stage.run(stage.log()->roll()));
  }
}

TEST(Idle, segments_tell_retention_their_age_without_their_indexes) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  append_segments(stage, 3);
  stage.reopen();
  stage.log()->set_high_watermark(stage.log()->log_end());
  Reads reads(stage, ".index");
  const std::int64_t now = stage.environment().now_ms();
  stage.options.retention.retention_ms = now - 1'500;  // the second segment is young enough
  stage.log()->configure(stage.options);
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 1u);
  EXPECT_EQ(reads.take(), 2) << "of the one that goes: for its age, and for its last batches";
  EXPECT_FALSE(stage.log()->spill_due());
}

/// Kafka 4.3 leaves such files behind a truncation (KAFKA-20979).
TEST(Idle, segments_with_a_time_index_cut_short_do_not_pass_for_older_than_they_are) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  for (std::int64_t batch = 0; batch < 4; ++batch) {
    const std::int64_t timestamp = 10'000 * batch;
    ASSERT_TRUE(stage.append(make_batch({.value_size = 5'000, .timestamp = timestamp})));
  }
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.reopen();
  const std::string file = std::string(data_directory) + "/topic-0/00000000000000000000.timeindex";
  const Bytes whole = *stage.machine().content(file);
  ASSERT_GT(whole.size(), log::TimeIndex::entry_size);
  stage.machine().damage(file, Bytes(whole.begin(), whole.begin() + log::TimeIndex::entry_size));
  stage.log()->set_high_watermark(stage.log()->log_end());
  stage.options.retention.retention_ms = stage.environment().now_ms() - 20'000;
  stage.log()->configure(stage.options);
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 0u);
  const auto hit = stage.run(stage.log()->offset_for_timestamp(30'000, ReadBound::log_end));
  ASSERT_TRUE(hit && *hit);
  EXPECT_EQ((*hit)->offset, Offset(3));
}

TEST(Idle, segments_with_a_damaged_time_index_tell_their_age_all_the_same) {
  for (const std::size_t size : {0, 7, 12, 30}) {
    Stage stage;
    ASSERT_TRUE(stage.open());
    append_segments(stage, 1);
    stage.reopen();
    stage.machine().damage(std::string(data_directory) + "/topic-0/00000000000000000000.timeindex",
                           Bytes(size));
    const auto hit = stage.run(stage.log()->offset_of_max_timestamp());
    ASSERT_TRUE(hit && *hit);
    EXPECT_EQ((*hit)->timestamp, 1'003) << size;
  }
}

TEST(Idle, segments_with_an_ordered_time_index_of_garbage_expire_on_time_D16) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  append_segments(stage, 2);
  stage.reopen();
  stage.machine().damage(std::string(data_directory) + "/topic-0/00000000000000000000.timeindex",
                         Bytes(log::TimeIndex::entry_size, std::byte{0x55}));
  stage.log()->set_high_watermark(stage.log()->log_end());
  stage.options.retention.retention_ms = stage.environment().now_ms() - 1'500;
  stage.log()->configure(stage.options);
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 1U);
}

TEST(Idle, logs_drop_the_indexes_that_a_reader_has_loaded) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  append_segments(stage, 1);
  stage.reopen();
  Reads reads(stage, ".index");
  ASSERT_TRUE(stage.read(Offset(3)));
  EXPECT_GT(reads.take(), 0);
  EXPECT_TRUE(stage.log()->spill_due());
  ASSERT_TRUE(stage.run(stage.log()->spill_indexes()));
  EXPECT_FALSE(stage.log()->spill_due());
  ASSERT_TRUE(stage.read(Offset(2)));
  EXPECT_GT(reads.take(), 0);
}

TEST(Idle, logs_give_back_what_they_had_allocated_ahead) {
  Directories node;
  ASSERT_TRUE(node.start());
  const auto log = node.create();
  node.append(log);
  node.stage.run(node->write_checkpoints());
  EXPECT_GT(log->headroom(), 0u) << "it was written to a moment ago";
  node.stage.run(node->write_checkpoints());
  EXPECT_EQ(log->headroom(), 0u);
  EXPECT_FALSE(log->spill_due());
  EXPECT_EQ(node.append(log), 1);
  EXPECT_GT(log->headroom(), 0u);
}

TEST(Idle, logs_of_a_killed_process_give_back_what_it_had_allocated_ahead) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  for (const std::size_t size : {12'000, 500}) {
    ASSERT_TRUE(stage.append(make_batch({.value_size = size})));
  }
  ASSERT_GT(stage.log()->headroom(), 10'000u);
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open());
  EXPECT_LT(stage.machine().used(), 14'000u);
}

TEST(Idle, logs_with_little_in_them_hold_one_block) {
  int truncations = 0;
  Stage stage;
  ASSERT_TRUE(stage.open());
  stage.machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    truncations += operation == "truncate" && path.ends_with(".log");
    return false;
  };
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(stage.append(make_batch({})));
    EXPECT_LE(stage.log()->headroom() + stage.log()->size(), 4096u);
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    for (int round = 0; round < 2; ++round) ASSERT_TRUE(stage.run(stage.log()->spill_indexes()));
    EXPECT_EQ(stage.log()->headroom(), 0u);
  }
  EXPECT_EQ(truncations, 0) << "there was no block to give back";
}

}  // namespace
}  // namespace cairn::storage::testing::idle
