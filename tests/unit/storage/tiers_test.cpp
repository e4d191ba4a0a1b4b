// SPDX-License-Identifier: Apache-2.0
// A tiered log's local retention, its recovery, and its restart behind the remote records.
#include <cairn/storage/log_tiers.hpp>

#include "stage.hpp"

namespace cairn::storage::testing::tiers {
namespace {

void open_tiered(Stage& stage) {
  stage.options.roll.segment_bytes = 4'000;
  stage.options.tiering = {.is_enabled = true, .local_retention_bytes = 1};
  ASSERT_TRUE(stage.open());
}

TEST(TieredLog, deletes_only_uploaded_segments_and_keeps_its_log_start) {
  Stage stage;
  open_tiered(stage);
  for (int i = 0; i < 14; ++i)
    ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 900})));
  stage.log()->set_high_watermark(Offset(14));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()), 0U);
  PartitionLog::Tiers tiers(*stage.log());
  EXPECT_EQ(stage.run(tiers.expired_end()), Offset(12));
  EXPECT_EQ(stage.run(tiers.delete_verified(Offset(9), stage.log()->generation() + 1)), 0U);
  EXPECT_EQ(stage.run(tiers.delete_verified(Offset(9), stage.log()->generation())), 2U);
  EXPECT_EQ(stage.log()->log_start(), Offset(8));
  EXPECT_EQ(stage.log()->earliest(), Offset(0));
  stage.kill();
  stage.boot();
  open_tiered(stage);
  EXPECT_EQ(stage.log()->log_start(), Offset(8));
  EXPECT_EQ(stage.log()->earliest(), Offset(0));
  EXPECT_EQ(stage.log()->epochs().epoch_of(Offset(0)), Epoch(0));
}

TEST(TieredLog, without_uploads_expires_local_segments_only_after_the_remote_ones_X10) {
  Stage stage;
  open_tiered(stage);
  for (int i = 0; i < 14; ++i)
    ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 900})));
  stage.log()->set_high_watermark(Offset(14));
  PartitionLog::Tiers tiers(*stage.log());
  ASSERT_EQ(stage.run(tiers.delete_verified(Offset(4), stage.log()->generation())), 1U);
  stage.options.tiering.is_copy_disabled = true;
  stage.options.retention.retention_bytes = 1;
  stage.log()->configure(stage.options);
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()), 0U);
  EXPECT_EQ(stage.log()->earliest(), Offset(0));
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(4))));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()), 3U);
}

/// Makes the log tiered at that disk operation of a retention pass. Returns its start at that
/// moment, or nothing if the pass has fewer operations.
std::optional<Offset> become_tiered_during_retention(Stage& stage, int operation) {
  std::optional<Offset> start;
  stage.options.tiering.is_enabled = true;
  stage.machine().faults().fails = [&](std::string_view, const std::string&) {
    if (operation-- != 0) return false;
    stage.log()->configure(stage.options);
    start = stage.log()->log_start();
    return false;
  };
  EXPECT_TRUE(stage.run(stage.log()->delete_old_segments()));
  stage.machine().faults().fails = nullptr;
  return start;
}

TEST(TieredLog, keeps_its_segments_if_it_becomes_tiered_during_a_retention_pass) {
  for (int operation = 0;; ++operation) {
    Stage stage;
    stage.options.roll.segment_bytes = 4'000;
    stage.options.retention.retention_bytes = 1;
    ASSERT_TRUE(stage.open());
    for (int i = 0; i < 14; ++i)
      ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 900})));
    stage.log()->set_high_watermark(Offset(14));
    const std::optional<Offset> start = become_tiered_during_retention(stage, operation);
    if (!start) {
      EXPECT_GT(operation, 0);
      EXPECT_GT(stage.log()->log_start(), Offset(0)) << "without a change, the pass deletes";
      break;
    }
    ASSERT_EQ(stage.log()->log_start(), start) << "at operation " << operation;
  }
}

/// Returns whether the restart finished within that many disk operations.
bool restart_and_crash(Stage& stage, int operations) {
  EarlierRecords earlier{.start = Offset(0)};
  earlier.epochs.assign(Epoch(3), Offset(0));
  earlier.producers.push_back({.id = ProducerId(7),
                               .epoch = ProducerEpoch(0),
                               .last_timestamp = stage.environment().now_ms(),
                               .transaction_first_offset = Offset(40),
                               .batch_count = 0,
                               .batches = {}});
  stage.machine().faults().fails = [&operations](std::string_view, const std::string&) {
    return --operations < 0;
  };
  PartitionLog::Tiers tiers(*stage.log());
  (void)stage.run(tiers.restart_at(Offset(50), earlier));
  stage.machine().faults().fails = nullptr;
  stage.crash();
  stage.boot();
  return operations >= 0;
}

TEST(TieredLog, never_restarts_without_the_state_of_the_remote_records) {
  bool has_finished = false;
  for (int operations = 0; !has_finished; ++operations) {
    Stage stage;
    open_tiered(stage);
    has_finished = restart_and_crash(stage, operations);
    open_tiered(stage);
    if (!has_finished && stage.log()->log_end() != Offset(50)) continue;
    EXPECT_EQ(stage.log()->log_end(), Offset(50));
    EXPECT_EQ(stage.log()->producers().entries().size(), 1U) << operations;
    EXPECT_EQ(stage.log()->epochs().epoch_of(Offset(10)), Epoch(3)) << operations;
  }
}

}  // namespace
}  // namespace cairn::storage::testing::tiers
