// SPDX-License-Identifier: Apache-2.0
// Reads and the scrub find the exact corrupt ranges of a log, and a patch restores them.
#include <cairn/storage/log_patch.hpp>

#include "cleaner_stage.hpp"
#include "corruption_stage.hpp"
#include "src/storage/directories/log_move.hpp"

namespace cairn::storage::testing::corruption_test {

using namespace std::chrono_literals;

class CorruptionTest : public ::testing::Test, protected CorruptibleLog {
 protected:
  Result<> patch_with(const Bytes& fetched) {
    PartitionLog::Patch patch(log(), log().damage().ranges().front());
    TRY(stage.run(patch.add(fetched)));
    EXPECT_TRUE(patch.is_complete());
    return stage.run(patch.apply());
  }
  Result<> move_log() {
    OpenLog request = stage.request();
    request.directory += "-copy";
    LogMove move(
        stage.log(),
        stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value());
    IoThrottle throttle(stage.process().clock(), 1e9);
    TRY(stage.run(move.catch_up(throttle)));
    const auto nothing = []() -> runtime::Task<Result<>> { co_return Result<>(); };
    return stage.run(move.take_over({.live = "/data/moved-0", .deleted = "/data/old-0"}, nothing));
  }
};

TEST_F(CorruptionTest, no_flipped_header_bit_is_served_and_each_is_patched_D9) {
  fill();
  int reports = 0;
  stage.environment().on_corruption = [&](PartitionLog&) { ++reports; };
  // The first, a middle and the last batch of a segment, at a new epoch, and in the active segment.
  for (const int number : {0, 2, 3, 5, 6, 9, 11}) {
    for (std::size_t byte = 0; byte <= record::batch_header_size; ++byte) {
      for (const unsigned bit : {0U, 1U, 7U}) {
        SCOPED_TRACE(fmt::format("batch {}, byte {}, bit {}", number, byte, bit));
        reports = 0;
        flip(number, byte, bit);
        ASSERT_EQ(served(), batches(0, number));
        ASSERT_EQ(log().damage().first_corrupt(), Offset(2 * number));
        ASSERT_EQ(code_of(stage.read(Offset(2 * number))), ErrorCode::corrupt_message);
        ASSERT_EQ(reports, 1);
        ASSERT_TRUE(patch_with(batches(number, 12)));
        ASSERT_EQ(log().damage().first_corrupt(), std::nullopt);
        ASSERT_EQ(served(), batches(0, 12));
      }
    }
  }
}

TEST_F(CorruptionTest, batches_behind_a_corrupt_length_are_served) {
  fill();
  flip(0, record::layout::length + 2, 6);
  EXPECT_EQ(to_bytes(stage.read(Offset(2)).value().records.view()), batches(1, 4));
  EXPECT_EQ(log().damage().first_corrupt(), Offset(0));
}

TEST_F(CorruptionTest, bytes_are_sent_from_the_file_only_briefly_after_their_check_D9) {
  fill();
  stage.environment().limits.smallest_zero_copy = 500;
  const LogRead request{.offset = Offset(16), .may_stay_in_file = true};
  EXPECT_EQ(stage.run(log().read(request)).value().records.file(), nullptr);
  EXPECT_NE(stage.run(log().read(request)).value().records.file(), nullptr);
  flip(8);
  stage.world().run_for(2s);
  EXPECT_EQ(code_of(stage.run(log().read(request))), ErrorCode::corrupt_message);
}

TEST_F(CorruptionTest, the_scrub_finds_every_range_and_forgets_valid_ones) {
  fill();
  EXPECT_TRUE(scrub().empty());
  for (const int number : {1, 2, 7, 10}) flip(number);
  const std::size_t size = batch_size();
  const std::vector<CorruptRange> expected{
      {Offset(0), size, 3 * size, Offset(2), Offset(6)},
      {Offset(8), 3 * size, 4 * size, Offset(14), Offset(16)},
      {Offset(16), 2 * size, 3 * size, Offset(20), Offset(22)}};
  EXPECT_EQ(scrub(), expected);
  EXPECT_EQ(scrub(), expected);
  EXPECT_EQ(log().damage().take_new_count(), 3U);
  for (const int number : {1, 2, 7, 10}) flip(number);
  EXPECT_TRUE(scrub().empty());
}

TEST_F(CorruptionTest, retention_and_truncation_forget_the_ranges_that_they_remove) {
  fill();
  flip(1);
  flip(9, record::layout::magic);
  ASSERT_EQ(scrub().size(), 2U);
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(4))));
  EXPECT_EQ(log().damage().first_corrupt(), Offset(18));
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(19))));
  EXPECT_EQ(log().log_end(), Offset(18));
  EXPECT_EQ(stage.machine().content(file_of(8)), batches(8, 9));
  EXPECT_EQ(log().damage().first_corrupt(), std::nullopt);
}

TEST_F(CorruptionTest, missing_offsets_fail_a_read_that_must_not_skip_them) {
  fill();
  shorten_first_segment();
  const LogRead strict{.offset = Offset(6), .missing = MissingOffsets::fail};
  EXPECT_EQ(code_of(stage.run(log().read(strict))), ErrorCode::corrupt_message);
  EXPECT_TRUE(log().damage().range_at(Offset(7)).value().is_missing());
  EXPECT_EQ(stage.read(Offset(6)).value().next_offset, Offset(16));
}

TEST_F(CorruptionTest, the_gaps_of_an_earlier_compaction_are_not_corruption) {
  ASSERT_TRUE(stage.open());
  Bytes all;
  for (const int number : {0, 2, 3, 5}) append(all, batch(number));
  ASSERT_TRUE(stage.run(log().append_as_follower(all)));
  stage.world().run_for(2s);
  EXPECT_EQ(served(), all);
  EXPECT_TRUE(scrub().empty());
  EXPECT_TRUE(log().files().may_have_gaps());
}

TEST_F(CorruptionTest, a_wrong_epoch_checkpoint_does_not_make_valid_batches_corrupt) {
  fill();
  ASSERT_TRUE(stage.run(log().close()));
  stage.kill();
  stage.machine().damage("/data/topic-0/leader-epoch-checkpoint", to_bytes("0\n2\n3 0\n4 12\n"));
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(24), Offset(0), true));
  EXPECT_EQ(served(), batches(0, 12));
  EXPECT_TRUE(scrub().empty());
}

TEST_F(CorruptionTest, an_only_copy_serves_a_batch_that_contradicts_only_the_epoch_checkpoint) {
  fill();
  is_only_copy = true;
  shift_epoch_checkpoint();
  EXPECT_EQ(served(), batches(0, 12));
  EXPECT_TRUE(scrub().empty());
}

TEST_F(CorruptionTest, a_replica_with_missing_offsets_is_not_moved) {
  fill();
  shorten_first_segment();
  EXPECT_EQ(code_of(move_log()), ErrorCode::corrupt_message);
  EXPECT_EQ(log().directory(), "/data/topic-0");
  EXPECT_EQ(log().damage().first_corrupt(), Offset(6));
}

TEST_F(CorruptionTest, an_only_copy_is_moved_without_its_missing_offsets) {
  fill();
  is_only_copy = true;
  shorten_first_segment();
  ASSERT_TRUE(move_log());
  EXPECT_EQ(log().directory(), "/data/moved-0");
  Bytes expected = batches(0, 3);
  append(expected, batches(4, 12));
  EXPECT_EQ(served(), expected);
}

TEST_F(CorruptionTest, a_patch_renews_indexes_that_were_rebuilt_from_corrupt_bytes) {
  fill();
  ASSERT_TRUE(stage.run(log().close()));
  stage.kill();
  flip(1, record::layout::magic, 6);
  stage.machine().damage(file_of(0, log::FileKind::time_index), std::nullopt);
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(24), Offset(0), true));
  const auto lookup = [&] {
    return stage.run(log().offset_for_timestamp(1'030, ReadBound::log_end));
  };
  EXPECT_EQ(code_of(lookup()), ErrorCode::corrupt_message);
  ASSERT_EQ(log().damage().first_corrupt(), Offset(2));
  ASSERT_TRUE(patch_with(batches(1, 4)));
  EXPECT_EQ(lookup().value().value().offset, Offset(6));
}

TEST_F(CorruptionTest, a_patch_combines_replicas_and_survives_a_power_loss) {
  fill();
  flip(1);
  flip(2);
  {  // a patch must not outlive the log's environment
    PartitionLog::Patch patch(log(), scrub().at(0));
    const Bytes first = batch(1), second = batches(2, 4);
    ASSERT_TRUE(stage.run(patch.add(first)));
    EXPECT_FALSE(patch.is_ready());
    ASSERT_TRUE(stage.run(patch.add(second)));
    ASSERT_TRUE(stage.run(patch.apply()));
  }
  stage.crash();
  EXPECT_EQ(stage.machine().content(file_of(0)), batches(0, 4));
}

TEST_F(CorruptionTest, a_patch_rejects_another_epoch_offset_or_size_D7) {
  fill();
  flip(1);
  ASSERT_EQ(scrub().size(), 1U);
  Bytes other_epoch = batch(1, 'x');
  record::stamp_leader_epoch(other_epoch, Epoch(3));
  Bytes shorter = make_batch({.records = 2});
  record::stamp_base_offset(shorter, Offset(2));
  record::stamp_leader_epoch(shorter, Epoch(2));
  for (const Bytes& fetched : {other_epoch, shorter, batch(2)}) {
    ASSERT_EQ(code_of(patch_with(fetched)), ErrorCode::invalid_record);
  }
  EXPECT_EQ(log().damage().first_corrupt(), Offset(2));
}

TEST_F(CorruptionTest, a_patch_of_a_compacted_log_needs_a_matching_checksum_D7) {
  stage.options = compacted();
  fill();
  for (const std::size_t byte : {in_records, record::layout::crc}) {
    flip(1, byte);
    ASSERT_EQ(scrub().size(), 1U);
    ASSERT_EQ(code_of(patch_with(batch(1, 'x'))), ErrorCode::invalid_record);
    ASSERT_TRUE(patch_with(batch(1)));
    EXPECT_EQ(served(), batches(0, 12));
  }
}

TEST_F(CorruptionTest, a_patch_is_not_written_after_a_truncation) {
  fill();
  flip(9);
  PartitionLog::Patch patch(log(), scrub().at(0));
  const Bytes fetched = batch(9);
  ASSERT_TRUE(stage.run(patch.add(fetched)));
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(16))));
  EXPECT_EQ(code_of(stage.run(patch.apply())), ErrorCode::offset_not_available);
  EXPECT_EQ(stage.machine().content(file_of(8)), Bytes());
}

}  // namespace cairn::storage::testing::corruption_test
