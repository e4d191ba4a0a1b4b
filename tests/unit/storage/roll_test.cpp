// SPDX-License-Identifier: Apache-2.0
// What a roll leaves behind: a name that must be flushed, no file when there was no room, indexes
// that are flushed no later than what they index.
#include <set>

#include "stage.hpp"

namespace cairn::storage::testing::roll {
namespace {

TEST(Roll, is_flushed_by_a_clean_stop_though_nothing_was_written_L28) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Stage stage(seed);
    ASSERT_TRUE(stage.open());
    ASSERT_TRUE(stage.append(make_batch({})));
    stage.reopen();
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    stage.reopen();
    ASSERT_TRUE(stage.append(make_batch({})));
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open(Offset(1)));
    EXPECT_EQ(stage.log()->log_end(), Offset(2)) << "seed " << seed;
  }
}

TEST(Roll, leaves_no_file_when_the_disk_is_full) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.machine().faults().space = stage.machine().used();
  EXPECT_FALSE(stage.run(stage.log()->roll()));
  stage.machine().faults().space.reset();
  EXPECT_TRUE(stage.log()->healthy());
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(2)));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

/// Neither a clean stop nor the verifier may come upon half a snapshot.
TEST(Roll, leaves_no_half_snapshot_when_the_disk_is_full) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 3})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.machine().faults().space = stage.machine().used();
  EXPECT_FALSE(stage.run(stage.log()->close()));
  EXPECT_FALSE(stage.exists("00000000000000000003.snapshot"));
}

TEST(Recovery, removes_half_a_snapshot_that_a_stop_has_left) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 3})));
  ASSERT_TRUE(stage.run(stage.log()->close()));
  const std::string name = "00000000000000000003.snapshot";
  ASSERT_TRUE(stage.exists(name));
  stage.kill();
  stage.machine().damage(std::string(testing::data_directory) + "/topic-0/" + name, Bytes{});
  stage.boot();
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->log_end(), Offset(3));
  EXPECT_FALSE(stage.exists(name));
}

TEST(Roll, of_an_unflushed_segment_without_timestamps_can_be_flushed) {
  Stage stage(1);
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.timestamp = no_timestamp})));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.append(make_batch({})));
  EXPECT_TRUE(stage.run(stage.log()->flush()));
}

TEST(Roll, of_a_flushed_segment_flushes_its_indexes_L30) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Stage stage(seed);
    ASSERT_TRUE(stage.open());
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(stage.append(make_batch({.timestamp = 1'000 + i})));
    ASSERT_TRUE(stage.run(stage.log()->spill_indexes()));
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(stage.append(make_batch({.timestamp = 2'000 + i})));
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.append(make_batch({.timestamp = 3'000})));
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open(Offset(9)));
    const auto hit = stage.run(stage.log()->offset_for_timestamp(2'003, ReadBound::log_end));
    ASSERT_TRUE(hit);
    ASSERT_TRUE(*hit);
    EXPECT_EQ((*hit)->offset, Offset(7)) << "seed " << seed;
  }
}

// The reader has read what the roll then adds to. Were that kept, the next spill would cut the time
// index short, and the segment would pass for older than it is.
TEST(Roll, beside_a_reader_of_its_indexes_keeps_their_end_L30) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Stage stage(seed);
    stage.options.index_interval_bytes = 1'000;  // there is an entry for the fifth batch only
    ASSERT_TRUE(stage.open());
    for (int i = 0; i < 6; ++i) {
      ASSERT_TRUE(stage.append(make_batch({.value_size = 250, .timestamp = 1'000 + i})));
    }
    while (stage.log()->spill_due()) ASSERT_TRUE(stage.run(stage.log()->spill_indexes()));
    stage.machine().slowest_operation() = std::chrono::milliseconds(100);
    const auto reading =
        stage.start(stage.log()->read({.offset = Offset(2), .bound = ReadBound::log_end}));
    stage.world().run_for(std::chrono::microseconds(1));
    stage.machine().slowest_operation() = Duration::zero();
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.world().run_until([&] { return reading->has_value(); }));
    ASSERT_TRUE(stage.run(stage.log()->spill_indexes()));
    stage.reopen();
    const auto hit = stage.run(stage.log()->offset_for_timestamp(1'005, ReadBound::log_end));
    ASSERT_TRUE(hit && *hit) << "seed " << seed;
    EXPECT_EQ((*hit)->offset, Offset(5));
  }
}

// A coordinator that loses its partition cancels what it appends. An error would end the directory.
TEST(Roll, that_waits_for_a_flush_goes_on_in_a_cancelled_task) {
  Stage stage;
  stage.options.cleaning.compact = true;
  stage.options.roll.segment_bytes = 1'000;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.value_size = 800})));
  const int at_once = stage.limits.flushes_per_directory;
  for (int i = 0; i < at_once; ++i) ASSERT_TRUE(stage.run(stage.health().begin_flush()));
  const auto flush = stage.start(stage.log()->flush());
  runtime::Canceller canceller;
  bool appended = false;
  const auto append = [&]() -> runtime::Task<> {
    const auto done = co_await Stage::append_owned(stage.log(), make_batch({.value_size = 800}),
                                                   Epoch(0), record::Origin::coordinator);
    appended = done.has_value();
  };
  stage.process().shard().tasks().spawn(append(), canceller);
  stage.world().run_for(std::chrono::seconds(1));
  ASSERT_TRUE(canceller.running());
  canceller.cancel();
  stage.world().run_for(std::chrono::seconds(1));
  for (int i = 0; i < at_once; ++i) stage.health().end_flush();
  EXPECT_TRUE(stage.world().run_until([&] { return flush->has_value() && appended; }));
  EXPECT_TRUE(stage.log()->healthy());
}

// What is missing before a segment of a compacted log is taken for the cleaner's work.
TEST(Roll, of_a_compacted_log_lets_no_power_loss_make_a_hole_L33) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Stage stage(seed);
    stage.options.cleaning.compact = true;
    ASSERT_TRUE(stage.open());
    ASSERT_TRUE(stage.append(make_batch({})));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.append(make_batch({})));
    stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open());
    if (stage.log()->log_end() == Offset(0)) continue;  // nobody was promised any of it
    const auto slice = stage.read(Offset(0));
    ASSERT_TRUE(slice);
    ASSERT_FALSE(slice->records.view().empty()) << seed;
    EXPECT_EQ(record::BatchView::trusted(slice->records.view()).base_offset(), Offset(0)) << seed;
  }
}

// Nothing was flushed. The first segment's name must not be lost while the second's is kept: the
// log would begin in its middle, and a follower would fetch on from its end.
TEST(Roll, keeps_the_name_of_the_first_segment) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Stage stage(seed);
    stage.options.roll.segment_bytes = 2'000;
    ASSERT_TRUE(stage.open());
    for (int i = 0; i < 5; ++i) {
      ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 900})));
    }
    stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open());
    EXPECT_EQ(stage.log()->log_start(), Offset(0)) << "seed " << seed;
  }
}

/// A batch as a leader has it, too large to go without an index entry.
Bytes batch_at(Offset offset) {
  Bytes batch = make_batch({.value_size = 5'000});
  record::stamp_base_offset(batch, offset);
  record::stamp_leader_epoch(batch, Epoch(1));
  return batch;
}

// The copy of a compacted log whose policy is another by now.
TEST(Roll, begins_behind_a_gap_that_no_segment_spans) {
  const Offset far(std::int64_t{1} << 31), further(std::int64_t{5} << 31);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Stage stage(seed);
    ASSERT_TRUE(stage.open());
    Bytes batches;
    for (const Offset offset : {Offset(0), Offset(7), far, far + 3, further}) {
      const Bytes batch = batch_at(offset);
      batches.insert(batches.end(), batch.begin(), batch.end());
    }
    ASSERT_TRUE(stage.run(stage.log()->append_as_follower(batches)));
    EXPECT_EQ(stage.log()->segment_bases(), (std::vector{Offset(0), Offset(8), further}));
    EXPECT_EQ(stage.log()->log_end(), further + 1);
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    seed % 2 == 0 ? stage.kill() : stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open());
    EXPECT_EQ(stage.log()->log_end(), further + 1) << "seed " << seed;
    EXPECT_EQ(stage.read(Offset(8))->next_offset, far + 4);
    EXPECT_EQ(stage.read(far + 4)->next_offset, further + 1);
  }
}

// Its first segment is empty then.
TEST(Roll, begins_behind_a_gap_at_the_start_of_a_copy) {
  const Offset first(std::int64_t{3} << 31);
  Stage stage;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(stage.run(stage.log()->append_as_follower(batch_at(first + i))));
  }
  EXPECT_EQ(stage.log()->segment_bases(), (std::vector{Offset(0), first}));
  stage.reopen();
  EXPECT_EQ(stage.log()->log_end(), first + 3);
  EXPECT_EQ(stage.read(Offset(0))->next_offset, first + 3);
}

TEST(Roll, keeps_its_jitter_over_a_restart_and_a_new_beginning) {
  Stage stage;
  stage.options.roll.segment_ms = stage.options.roll.segment_jitter_ms = 1'000'000;
  ASSERT_TRUE(stage.open());
  const auto rolls_early = [&] {
    const std::size_t before = stage.log()->segment_count();
    EXPECT_TRUE(stage.append(make_batch({.timestamp = 1'000})));
    EXPECT_TRUE(stage.append(make_batch({.timestamp = 1'001'000})));
    return stage.log()->segment_count() > before;
  };
  stage.reopen();
  EXPECT_TRUE(rolls_early());
  ASSERT_TRUE(stage.run(stage.log()->truncate_fully_and_start_at(Offset(90))));
  EXPECT_TRUE(rolls_early());
}

// The roll finds no room, and what is older is to make some.
TEST(Retention, on_a_full_disk_leaves_the_active_segment_only) {
  Stage stage;
  stage.options.retention.retention_ms = 1'000;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.append(make_batch({})));
  }
  stage.log()->set_high_watermark(Offset(3));
  stage.machine().faults().space = stage.machine().used();
  const auto deleted = stage.run(stage.log()->delete_old_segments());
  ASSERT_TRUE(deleted);
  EXPECT_EQ(*deleted, 2u);
  EXPECT_EQ(stage.log()->segment_bases(), std::vector{Offset(2)});
  stage.machine().faults().space.reset();
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 1u);
}

// Of many segments on a cold disk, while appends wait.
TEST(Retention, looks_at_no_segment_behind_the_first_that_stays) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_TRUE(stage.open());
  const std::int64_t now = stage.environment().now_ms();
  for (const std::int64_t timestamp : {std::int64_t{1}, now, now, now, now}) {
    ASSERT_TRUE(stage.append(make_batch({.timestamp = timestamp})));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
  }
  stage.reopen();
  stage.log()->set_high_watermark(Offset(5));
  std::set<std::string> opened;
  stage.machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    if (operation == "open" && path.ends_with(".timeindex")) opened.insert(path);
    return false;
  };
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 1u);
  stage.machine().faults().fails = nullptr;
  EXPECT_EQ(opened.size(), 2u);
}

}  // namespace
}  // namespace cairn::storage::testing::roll
