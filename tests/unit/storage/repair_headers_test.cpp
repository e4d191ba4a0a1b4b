// SPDX-License-Identifier: Apache-2.0
// No checksum covers a batch's base offset and leader epoch. `cairn log repair` must remove the
// batch in which one of them is corrupt, and not the valid batches that seem to contradict it.
#include <cairn/storage/verify.hpp>

#include "corruption_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::repair_headers_test {

using damaged::folder;

struct StoppedLog : CorruptibleLog {
  StoppedLog() {
    fill();
    EXPECT_TRUE(stage.run(log().close()));
    stage.kill();
    stage.boot();
    put_file(stage, "/data/recovery-point-offset-checkpoint", to_bytes("0\n1\ntopic 0 24\n"));
  }
  PartitionFindings verify() {
    return stage.run(verify_partition(stage.environment(), folder)).value();
  }
  /// Returns the batches with records that the log has afterwards.
  Bytes repair() {
    const RepairOptions options{.extent = CutExtent::batch};
    EXPECT_TRUE(stage.run(repair_partition(stage.environment(), verify(), options))->complete);
    const PartitionFindings after = verify();
    EXPECT_FALSE(after.damaged());
    EXPECT_TRUE(stage.open(after.log_end));
    const Bytes all = served();
    Bytes filled;
    for (record::BatchIterator each(all); const auto one = each.next();) {
      if (one->record_count() > 0) append(filled, one->bytes());
    }
    return filled;
  }
  static Bytes all_but(int first, int end) {
    Bytes rest = batches(0, first);
    append(rest, batches(end, 12));
    return rest;
  }
};

void expect_only_its_batch_removed(int number, std::size_t byte, unsigned bit) {
  SCOPED_TRACE(fmt::format("batch {}, byte {}, bit {}", number, byte, bit));
  const damaged::Errors quiet;
  StoppedLog stopped;
  stopped.flip(number, byte, bit);
  const PartitionFindings found = stopped.verify();
  ASSERT_EQ(found.losses.size(), 1U);
  ASSERT_EQ(found.losses[0].first, Offset(2 * number));
  ASSERT_TRUE(stopped.repair() == StoppedLog::all_but(number, number + 1));
  const LogDamage& damage = stopped.log().damage();
  EXPECT_TRUE(damage.loss() || !damage.removed().ranges.empty()) << "the loss is not recorded";
}

TEST(RepairHeaders, a_corrupt_base_offset_costs_only_its_batch) {
  for (int number = 0; number < 12; ++number) {
    for (const std::size_t byte : {0U, 5U, 7U}) {
      for (const unsigned bit : {0U, 1U, 3U, 7U}) expect_only_its_batch_removed(number, byte, bit);
    }
  }
}

TEST(RepairHeaders, a_raised_leader_epoch_costs_only_its_batch) {
  for (int number = 0; number < 12; ++number) {
    expect_only_its_batch_removed(number, 13, 0);
    // From 2 to 3, which is below the last epoch. In batch 5, that could be a valid election.
    if (number != 5) expect_only_its_batch_removed(number, 15, 0);
  }
}

TEST(RepairHeaders, a_raised_offset_after_a_corrupt_batch_is_part_of_the_same_loss) {
  StoppedLog stopped;
  stopped.flip(8);
  stopped.flip(9, 6);
  EXPECT_EQ(stopped.verify().losses.size(), 1U);
  EXPECT_TRUE(stopped.repair() == StoppedLog::all_but(8, 10));
}

TEST(RepairHeaders, an_old_checkpoint_does_not_contradict_a_last_batch_after_a_corrupt_one) {
  StoppedLog stopped;
  put_file(stopped.stage, "/data/recovery-point-offset-checkpoint", to_bytes("0\n1\ntopic 0 22\n"));
  stopped.stage.machine().damage(folder + "/00000000000000000024.snapshot", std::nullopt);
  stopped.flip(10);
  EXPECT_TRUE(stopped.repair() == StoppedLog::all_but(10, 11));
}

TEST(RepairHeaders, an_epoch_that_only_the_checkpoint_lacks_costs_no_batch) {
  StoppedLog stopped;
  put_file(stopped.stage, folder + "/leader-epoch-checkpoint", to_bytes("0\n1\n2 0\n"));
  EXPECT_TRUE(stopped.repair() == StoppedLog::batches(0, 12));
  EXPECT_EQ(stopped.log().epochs().epoch_of(Offset(12)), Epoch(4));
}

TEST(RepairHeaders, a_gap_before_the_last_batch_is_valid_if_nothing_contradicts_it) {
  StoppedLog stopped;
  Bytes last = StoppedLog::batches(8, 10);
  append(last, StoppedLog::batch(11));
  put_file(stopped.stage, StoppedLog::file_of(8), last);
  EXPECT_TRUE(stopped.repair() == StoppedLog::all_but(10, 11));
}

// Batch 6 may have been raised from offset 8, or batch 7 lowered to offset 10.
TEST(RepairHeaders, both_of_two_overlapping_batches_are_removed_from_a_compacted_log) {
  StoppedLog stopped;
  put_file(stopped.stage, "/data/cleaner-offset-checkpoint", to_bytes("0\n1\ntopic 0 16\n"));
  put_file(stopped.stage, StoppedLog::file_of(4), StoppedLog::batches(6, 8));
  stopped.stage.machine().flip_bit(StoppedLog::file_of(4), StoppedLog::batch_size() + 7, 2);
  EXPECT_TRUE(stopped.repair() == StoppedLog::all_but(4, 8));
}

}  // namespace cairn::storage::testing::repair_headers_test
