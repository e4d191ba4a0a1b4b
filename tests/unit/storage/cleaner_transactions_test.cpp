// SPDX-License-Identifier: Apache-2.0
// What the cleaner leaves of transactions, and what readers of committed records see then.
#include "cleaner_stage.hpp"

namespace cairn::storage::testing {
namespace {

constexpr ProducerId transactional_writer{3};

Bytes data_of_transaction(std::int32_t sequence) {
  record::BatchBuilder builder({.producer_id = transactional_writer,
                                .producer_epoch = ProducerEpoch(0),
                                .base_sequence = sequence,
                                .transactional = true});
  builder.append(1'000, as_bytes("key"), as_bytes("value"));
  return builder.build();
}

void abort_it(Stage& stage) {
  ASSERT_TRUE(
      stage.append(record::build_marker_batch({}, transactional_writer, ProducerEpoch(0), 1'000),
                   Epoch(0), record::Origin::coordinator));
}

// The snapshot at the log start shows a transaction as open, and the cleaner has removed its
// marker. A recovery that scans both places must not confuse the next transaction with it (storage
// seed 627).
TEST(Cleaner, holds_no_reader_back_by_a_marker_that_it_took_I8) {
  Stage stage;
  stage.options = compacted();
  stage.options.cleaning.delete_retention_ms = 0;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(data_of_transaction(0)));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  abort_it(stage);
  ASSERT_TRUE(stage.append(data_of_transaction(1)));
  abort_it(stage);
  for (int cleaning = 0; cleaning < 2; ++cleaning) {
    fill(stage, stage.log());
    ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(1))));
    ASSERT_TRUE(stage.run(stage.log()->delete_old_segments()));
    ASSERT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  }
  const auto left = stage.read(Offset(1));
  ASSERT_TRUE(left);
  ASSERT_EQ(record::BatchIterator(left->records.view()).next()->base_offset(), Offset(2));
  stage.crash();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(1), Offset(1)));
  stage.log()->set_high_watermark(Offset(3));
  EXPECT_GE(stage.log()->last_stable(), Offset(2));
}

/// Whether a read_committed consumer would see a record of the transactional writer as committed.
bool shows_aborted_data(Stage& stage) {
  const Offset end = stage.log()->log_end();
  const auto aborted = stage.run(stage.log()->aborted_transactions(Offset(0), end)).value();
  for (Offset at{0}; at < end;) {
    const LogSlice slice = stage.read(at).value();
    record::BatchIterator batches(slice.records.view());
    while (const auto batch = batches.next()) {
      if (!batch->is_transactional() || batch->is_control() || batch->record_count() == 0) continue;
      const auto covers = [offset = batch->base_offset()](const log::AbortedTransaction& one) {
        return one.first_offset <= offset && offset <= one.last_offset;
      };
      if (std::ranges::none_of(aborted, covers)) return true;
    }
    at = slice.next_offset;
  }
  return false;
}

TEST(Cleaner, knows_an_aborted_transaction_in_every_group_of_segments_S12) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  for (std::int32_t sequence = 0; sequence < 3; ++sequence) {
    ASSERT_TRUE(stage.append(data_of_transaction(sequence)));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
  }
  abort_it(stage);
  fill(stage, stage.log());
  stage.options.roll.segment_bytes = 100;  // no two segments fit into one
  stage.log()->configure(stage.options);
  const auto report = stage.run(clean_now(stage.environment(), stage.log()));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->counts.records_kept, 3) << "the marker, a and b";
  EXPECT_FALSE(shows_aborted_data(stage));
}

TEST(Cleaner, keeps_what_is_aborted_behind_a_map_that_fills_in_a_segment_S13) {
  Stage stage;
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  for (const std::string_view key : {"x", "y", "z"}) {
    ASSERT_TRUE(stage.append(keyed_batch({{key, "1"}})));
  }
  ASSERT_TRUE(stage.append(data_of_transaction(0)));
  abort_it(stage);
  fill(stage, stage.log());
  const auto report = stage.run(clean_now(stage.environment(), stage.log(), {.load_factor = 0}));
  ASSERT_TRUE(report);
  ASSERT_LT(report->to, Offset(3)) << "the transaction is in the rest of the segment";
  EXPECT_FALSE(shows_aborted_data(stage));
}

}  // namespace
}  // namespace cairn::storage::testing
