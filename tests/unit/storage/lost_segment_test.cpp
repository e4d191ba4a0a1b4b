// SPDX-License-Identifier: Apache-2.0
// A lost segment is not taken for retention or compaction, and neither is taken for a loss.
#include "src/storage/log/lost_segment.hpp"

#include <bit>

#include <cairn/log/index.hpp>
#include <cairn/storage/log_tiers.hpp>

#include "cleaner_stage.hpp"
#include "corruption_stage.hpp"
#include "damaged_log.hpp"
#include "src/storage/log/segment.hpp"

namespace cairn::storage::testing::lost_segment_test {

using log::FileKind;
using Ranges = std::vector<CorruptRange>;

const std::string list_file = "/data/topic-0/cairn-segments";

class LostSegment : public ::testing::Test, protected CorruptibleLog {
 protected:
  void TearDown() override { stage.machine().faults() = {}; }

  void fill_compacted() {
    stage.options = compacted();
    fill();
  }
  /// The first segment is due for deletion.
  void fill_beyond_retention() {
    stage.options.retention.retention_ms = -1;
    stage.options.retention.retention_bytes = static_cast<std::int64_t>(8 * batch_size());
    fill();
  }
  void remove(const std::string& path) { ASSERT_TRUE(stage.run(disk().remove(path))); }
  void remove_all_of(int batch) {
    for (const FileKind kind : {FileKind::segment, FileKind::offset_index, FileKind::time_index}) {
      remove(file_of(batch, kind));
    }
  }
  void restart(Offset log_start = Offset(0)) {
    stage.kill();
    stage.boot();
    ASSERT_TRUE(stage.open(Offset(0), log_start));
    log().set_high_watermark(log().log_end());
  }
  /// The range survives the scrub and a power loss, and the later records stay.
  void expect_lost(std::int64_t first, std::int64_t next) {
    for (int life = 0; life < 2; ++life) {
      restart();
      EXPECT_EQ(log().damage().first_corrupt(), Offset(first));
      EXPECT_EQ(scrub(), Ranges{lost_range(Offset(first), Offset(next))});
      EXPECT_EQ(log().log_start(), Offset(0));
      EXPECT_EQ(log().log_end(), Offset(24));
      EXPECT_FALSE(
          stage.run(log().read({.offset = Offset(first), .missing = MissingOffsets::fail})));
      stage.crash();
      stage.boot();
    }
    restart();
  }
  runtime::Disk& disk() { return stage.process().disk(); }
};

TEST_F(LostSegment, at_the_start_is_found_after_a_crash_without_its_indexes_SEG1) {
  fill();
  remove_all_of(0);
  expect_lost(0, 8);
}

TEST_F(LostSegment, of_a_compacted_log_is_found_by_its_indexes_SEG3) {
  fill_compacted();
  remove(list_file);
  remove(file_of(4));
  expect_lost(8, 16);
}

TEST_F(LostSegment, that_was_emptied_is_found_by_its_indexes_SEG3) {
  fill_compacted();
  remove(list_file);
  stage.machine().damage(file_of(4), {});
  expect_lost(8, 16);
}

TEST_F(LostSegment, that_was_shortened_is_found_by_its_indexes_SEG3) {
  fill_compacted();
  stage.machine().damage(file_of(4), batches(4, 7));
  expect_lost(14, 16);
}

TEST_F(LostSegment, that_was_shortened_is_found_without_the_list) {
  fill_compacted();
  remove(list_file);
  stage.machine().damage(file_of(4), batches(4, 7));
  expect_lost(14, 16);
}

// If timestamps do not rise, no index has an entry for the last batches.
TEST_F(LostSegment, that_was_shortened_behind_its_index_entries_is_found_by_the_list) {
  fill_compacted();
  stage.machine().damage(file_of(4), batches(4, 7));
  stage.machine().damage(file_of(4, FileKind::offset_index), Bytes());
  stage.machine().damage(file_of(4, FileKind::time_index), Bytes());
  expect_lost(14, 16);
}

TEST_F(LostSegment, that_is_its_own_version_from_before_a_merge_is_found_by_the_list) {
  fill_compacted();
  remove_all_of(4);
  const log::SegmentList merged{no_offset, {{Offset(0), 2 * batch_size()}}};
  stage.machine().damage(list_file, log::encode_segment_list(merged));
  expect_lost(8, 16);
}

// The directory is a copy from before the first roll, and the journal has the last segment.
TEST_F(LostSegment, before_one_that_only_the_journal_has_restored_is_found) {
  fill_compacted();
  stage.kill();
  for (const std::string& path : stage.machine().files_below("/data/topic-0/")) {
    const auto file = log::parse_file_name(path.substr(path.rfind('/') + 1));
    if (path == list_file || (file && file->offset > Offset(0) && path != file_of(8)))
      stage.machine().damage(path, std::nullopt);
  }
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(24)));
  expect_lost(8, 16);
}

TEST_F(LostSegment, is_not_reported_by_any_start_after_retention_on_a_full_disk) {
  fill_beyond_retention();
  const std::string epochs = "/data/topic-0/leader-epoch-checkpoint";
  stage.machine().faults().intercepts = [&](std::string_view operation, const std::string& path) {
    const bool is_refused = operation == "write" && path.starts_with(epochs);
    return is_refused ? world::CallFault::no_space : world::CallFault::none;
  };
  ASSERT_EQ(stage.run(log().delete_old_segments()).value(), 1U);
  stage.machine().faults() = {};
  for (int life = 0; life < 2; ++life) {
    restart();
    EXPECT_FALSE(log().damage().first_corrupt()) << life;
    EXPECT_EQ(served(), batches(4, 12)) << life;
  }
}

TEST_F(LostSegment, is_not_reported_after_a_start_that_could_not_save_the_epochs_either) {
  fill_beyond_retention();
  const std::string epochs = "/data/topic-0/leader-epoch-checkpoint";
  world::CallFault fault = world::CallFault::no_space;
  stage.machine().faults().intercepts = [&](std::string_view operation, const std::string& path) {
    return operation == "write" && path.starts_with(epochs) ? fault : world::CallFault::none;
  };
  ASSERT_EQ(stage.run(log().delete_old_segments()).value(), 1U);
  fault = world::CallFault::io_error;
  stage.kill();
  stage.boot();
  ASSERT_FALSE(stage.open());
  for (const auto next : {world::CallFault::no_space, world::CallFault::none}) {
    fault = next;
    restart();
    EXPECT_FALSE(log().damage().first_corrupt());
    EXPECT_EQ(served(), batches(4, 12));
    EXPECT_EQ(stage.exists("00000000000000000000.log.deleted"), next != world::CallFault::none);
  }
}

TEST_F(LostSegment, at_the_start_is_not_explained_by_an_earlier_retention) {
  fill_beyond_retention();
  ASSERT_EQ(stage.run(log().delete_old_segments()).value(), 1U);
  ASSERT_TRUE(stage.exists("00000000000000000000.log.deleted"));
  remove_all_of(4);
  restart();
  EXPECT_EQ(log().damage().first_corrupt(), Offset(8));
}

TEST_F(LostSegment, of_a_compacted_only_copy_is_reported) {
  fill_compacted();
  is_only_copy = true;
  const damaged::Errors errors;
  shorten_first_segment();
  EXPECT_TRUE(errors.say("held offset 6 is missing or truncated")) << errors.text();
  EXPECT_EQ(served().size(), 11 * batch_size());
}

TEST_F(LostSegment, without_any_file_is_found_by_the_list_SEG4) {
  fill_compacted();
  remove_all_of(4);
  expect_lost(8, 16);
}

TEST_F(LostSegment, of_an_upgraded_log_is_found_by_the_list_SEG4) {
  fill_compacted();
  remove(list_file);
  restart();
  remove_all_of(4);
  expect_lost(8, 16);
}

TEST_F(LostSegment, holds_back_the_cleaner_SEG7) {
  fill_compacted();
  remove_all_of(4);
  restart();
  ASSERT_TRUE(stage.run(log().flush()));
  EXPECT_FALSE(stage.run(clean_now(stage.environment(), stage.log())));
  expect_lost(8, 16);
}

TEST_F(LostSegment, is_forgotten_after_a_rebuild) {
  fill_compacted();
  remove_all_of(4);
  restart();
  ASSERT_TRUE(stage.run(log().discard_from(Offset(0))));
  EXPECT_FALSE(stage.exists(missing_marker_name(Offset(8))));
  restart();
  EXPECT_FALSE(log().damage().first_corrupt());
}

TEST_F(LostSegment, is_forgotten_if_its_file_is_restored) {
  fill_compacted();
  remove(file_of(4));
  restart();
  stage.machine().damage(file_of(4), batches(4, 8));
  restart();
  EXPECT_EQ(scrub(), Ranges());
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(LostSegment, is_found_by_the_scrub_while_its_file_is_open_SEG9) {
  fill();
  ASSERT_EQ(served(), batches(0, 12));
  remove(file_of(4));
  EXPECT_EQ(scrub(), Ranges{lost_range(Offset(8), Offset(16))});
  expect_lost(8, 16);
}

TEST_F(LostSegment, that_is_active_takes_the_directory_offline_SEG9) {
  fill();
  remove(file_of(8));
  EXPECT_FALSE(stage.run(verify_batches(log(), Offset(16), 1'000)));
  EXPECT_FALSE(stage.health().online());
}

TEST_F(LostSegment, leader_epochs_leave_the_checkpointed_log_start_unconfirmed_SEG8) {
  fill();
  remove("/data/topic-0/leader-epoch-checkpoint");
  restart(Offset(20));
  EXPECT_EQ(log().log_start(), Offset(0));
}

TEST_F(LostSegment, leader_epochs_do_not_undo_a_deletion_of_records) {
  fill();
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(3))));
  remove("/data/topic-0/leader-epoch-checkpoint");
  restart(Offset(20));
  EXPECT_EQ(log().log_start(), Offset(3));
}

TEST_F(LostSegment, a_lowered_log_start_checkpoint_does_not_undo_a_deletion_of_records) {
  fill();
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(3))));
  restart(Offset(1));
  EXPECT_EQ(log().log_start(), Offset(3));
}

TEST_F(LostSegment, that_vanishes_from_an_open_log_is_found_by_the_first_read) {
  fill();
  restart();
  log().files().segments()[1]->close_file();
  remove(file_of(4));
  const LogRead request{.offset = Offset(8), .missing = MissingOffsets::fail};
  EXPECT_EQ(code_of(stage.run(log().read(request))), ErrorCode::corrupt_message);
  EXPECT_EQ(log().damage().first_corrupt(), Offset(8));
}

/// Deletes the offsets below 22, and then loses the last two batches, at 20 and 22.
class LostEnd : public LostSegment {
 protected:
  void restart_shortened(bool is_clean) {
    fill();
    ASSERT_TRUE(stage.run(log().advance_log_start(Offset(22))));
    ASSERT_TRUE(stage.run(log().close()));
    stage.kill();
    stage.machine().damage(file_of(8), batches(8, 10));
    stage.boot();
    ASSERT_TRUE(stage.open(Offset(24), Offset(22), is_clean));
  }
  void expect_no_deleted_record() {
    EXPECT_EQ(log().log_start(), Offset(22));
    EXPECT_EQ(log().log_end(), Offset(22));
    EXPECT_TRUE(log().damage().loss());
    EXPECT_EQ(code_of(stage.read(Offset(16))), ErrorCode::offset_out_of_range);
    const Bytes lost = batch(11);
    EXPECT_TRUE(stage.run(log().append_as_follower(lost)));
  }
};

TEST_F(LostEnd, below_the_log_start_brings_no_deleted_record_back_after_a_crash) {
  restart_shortened(false);
  expect_no_deleted_record();
}

TEST_F(LostEnd, below_the_log_start_brings_no_deleted_record_back_after_a_clean_stop) {
  restart_shortened(true);
  expect_no_deleted_record();
}

TEST(TimeIndex, with_a_lowered_last_timestamp_expires_no_segment_SEG10) {
  Stage stage;
  stage.options.index_interval_bytes = 1;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_TRUE(stage.open());
  for (const std::int64_t time : {stage.environment().now_ms(), std::int64_t{5}, std::int64_t{5}}) {
    ASSERT_TRUE(stage.append(make_batch({.timestamp = time})));
  }
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.reopen();
  const std::string index = "/data/topic-0/00000000000000000000.timeindex";
  Bytes content = stage.machine().content(index).value();
  ASSERT_EQ(content.size(), log::TimeIndex::entry_size);
  const auto timestamp = load_big_endian<std::uint64_t>(content.data());
  store_big_endian(content.data(), timestamp ^ std::bit_floor(timestamp));
  stage.machine().damage(index, content);
  stage.log()->set_high_watermark(Offset(3));
  // Local retention of a tiered log decides by this, without the scan that precedes a deletion.
  EXPECT_EQ(stage.run(PartitionLog::Tiers(*stage.log()).expired_end()), Offset(0));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
}

TEST(TimeIndex, without_its_last_entry_expires_no_segment_that_ends_with_old_records) {
  for (const bool is_closed : {true, false}) {
    Stage stage;
    stage.options.index_interval_bytes = 1;
    stage.options.retention.retention_ms = 3'600'000;
    stage.options.roll.segment_ms = INT64_MAX / 2;
    ASSERT_TRUE(stage.open());
    const std::int64_t times[] = {5, 6, stage.environment().now_ms(), 5, 5};
    for (const std::int64_t time : times)
      ASSERT_TRUE(stage.append(make_batch({.timestamp = time})));
    ASSERT_TRUE(!is_closed || stage.run(stage.log()->roll()));
    stage.reopen();
    const std::string index = "/data/topic-0/00000000000000000000.timeindex";
    Bytes content = stage.machine().content(index).value();
    ASSERT_EQ(content.size(), 2 * log::TimeIndex::entry_size);
    content.resize(log::TimeIndex::entry_size);
    stage.machine().damage(index, content);
    stage.reopen();
    stage.log()->set_high_watermark(Offset(5));
    EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U) << is_closed;
  }
}

/// Stops `operation` at each of its disk operations in turn, by a kill and by a power loss.
template <class Prepare, class Operation>
void expect_no_loss_after_any_crash(Prepare prepare, Operation operation) {
  bool is_done = false;
  for (int step = 0; !is_done; ++step) {
    Stage stage(static_cast<std::uint64_t>(step) + 1);
    prepare(stage);
    ASSERT_TRUE(stage.open());
    fill(stage, stage.log());
    int left = step / 2;
    stage.machine().faults().fails = [&](std::string_view, const std::string&) {
      return left-- <= 0;
    };
    is_done = stage.run(operation(stage)).has_value() && step % 2 == 1;
    step % 2 == 0 ? stage.kill() : stage.crash();
    stage.machine().faults() = {};
    for (int life = 0; life < 2; ++life) {
      stage.boot();
      ASSERT_TRUE(stage.open());
      EXPECT_FALSE(stage.log()->damage().first_corrupt()) << "step " << step;
      stage.crash();
    }
  }
}

TEST(NoLostSegment, after_a_crash_of_retention_SEG2) {
  expect_no_loss_after_any_crash([](Stage& stage) { stage.options.retention.retention_ms = 1; },
                                 [](Stage& stage) { return stage.log()->delete_old_segments(); });
}

// Once the *.deleted files are gone, only the leader epochs show that retention took the segments.
TEST(NoLostSegment, after_a_crash_that_follows_the_removal_of_expired_files_SEG2) {
  Stage stage;
  stage.options.retention.retention_ms = 1;
  stage.options.file_delete_delay = std::chrono::milliseconds(0);
  ASSERT_TRUE(stage.open());
  fill(stage, stage.log());
  ASSERT_GT(stage.run(stage.log()->delete_old_segments()).value(), 0U);
  const Offset start = stage.log()->log_start();
  stage.run(stage.environment().deletes.remove_due());
  ASSERT_FALSE(stage.machine().content("/data/topic-0/00000000000000000000.log.deleted"));
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open());
  EXPECT_FALSE(stage.log()->damage().first_corrupt());
  EXPECT_EQ(stage.log()->log_start(), start);
}

TEST(NoLostSegment, after_a_crash_of_the_cleaner_SEG6) {
  // The first two segments become an empty one.
  expect_no_loss_after_any_crash(
      [](Stage& stage) {
        stage.options = compacted();
        stage.options.roll.segment_bytes = 200;
      },
      [](Stage& stage) { return clean_now(stage.environment(), stage.log()); });
}

TEST(NoLostSegment, after_a_crash_of_a_restart_at_a_higher_offset) {
  expect_no_loss_after_any_crash(
      [](Stage& stage) { stage.options = compacted(); },
      [](Stage& stage) { return stage.log()->truncate_fully_and_start_at(Offset(100)); });
}

}  // namespace cairn::storage::testing::lost_segment_test
