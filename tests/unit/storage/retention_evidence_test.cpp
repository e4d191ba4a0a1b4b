// SPDX-License-Identifier: Apache-2.0
// Retention deletes no records by the age or size of a corrupt segment, or by outdated settings.
#include "cleaner_stage.hpp"
#include "corruption_stage.hpp"

namespace cairn::storage::testing::retention_evidence_test {

class RetentionEvidence : public ::testing::Test, protected CorruptibleLog {
 protected:
  void SetUp() override { fill(); }

  /// The log start offset after a pass that expires the batches before `first_kept`.
  Offset start_after_expiry(int first_kept) {
    const std::int64_t kept_from = 1'000 + 10 * first_kept;
    return start_after({.retention_ms = stage.environment().now_ms() - kept_from + 5});
  }
  Offset start_after(log::RetentionLimits limits) {
    LogOptions options = stage.options;
    options.retention = limits;
    log().configure(options);
    EXPECT_TRUE(stage.run(log().delete_old_segments()));
    return log().log_start();
  }
};

TEST_F(RetentionEvidence, intact_segments_expire_after_a_restart) {
  restart_with(file_of(0), batches(0, 4));
  EXPECT_EQ(start_after_expiry(2), Offset(0));
  EXPECT_EQ(start_after_expiry(5), Offset(8));
  EXPECT_FALSE(log().damage().first_corrupt());
}

TEST_F(RetentionEvidence, an_emptied_segment_is_repaired_instead_of_deleted_SEG12) {
  restart_with(file_of(0), {});
  EXPECT_EQ(start_after_expiry(0), Offset(0));
  EXPECT_EQ(log().damage().first_corrupt(), Offset(0));
  EXPECT_EQ(start_after_expiry(9), Offset(16));
}

TEST_F(RetentionEvidence, a_shortened_segment_expires_with_its_successor_SEG13) {
  stage.machine().damage(file_of(0, log::FileKind::time_index), {});
  restart_with(file_of(0), batches(0, 1));
  EXPECT_EQ(start_after_expiry(2), Offset(0));
  EXPECT_EQ(log().damage().first_corrupt(), Offset(2));
  EXPECT_EQ(start_after_expiry(9), Offset(16));
}

TEST_F(RetentionEvidence, an_index_that_was_rebuilt_from_corrupt_batches_gives_no_age_SEG13) {
  Bytes content = batches(0, 4);
  std::ranges::fill(MutableBytes(content).subspan(batch_size(), 100), std::byte{0});
  restart_with(file_of(0), std::move(content));
  stage.machine().damage(file_of(0, log::FileKind::time_index), {});
  EXPECT_EQ(start_after_expiry(2), Offset(0));
  EXPECT_EQ(start_after_expiry(9), Offset(16));
}

TEST_F(RetentionEvidence, a_segment_with_removed_records_expires_with_its_successor_SEG13) {
  log().damage().removed().ranges.insert({Offset(2), Offset(8)});
  EXPECT_EQ(start_after_expiry(5), Offset(0));
  EXPECT_EQ(start_after_expiry(9), Offset(16));
}

TEST_F(RetentionEvidence, bytes_behind_the_last_batch_do_not_count_for_the_size_SEG12) {
  const auto size_of = [](int count) { return count * static_cast<std::int64_t>(batch_size()); };
  Bytes content = batches(4, 8);
  content.resize(100 * batch_size());
  restart_with(file_of(4), std::move(content));
  EXPECT_EQ(start_after({.retention_ms = -1, .retention_bytes = size_of(12)}), Offset(0));
  EXPECT_EQ(start_after({.retention_ms = -1, .retention_bytes = size_of(8)}), Offset(8));
}

runtime::Task<bool> respond(bool is_current) { co_return is_current; }

TEST_F(RetentionEvidence, nothing_expires_until_the_settings_are_confirmed_X9) {
  stage.environment().confirm_metadata = [] { return respond(false); };
  EXPECT_EQ(start_after_expiry(5), Offset(0));
  stage.environment().confirm_metadata = [this] {
    log().configure(stage.options);  // a change that the broker had missed
    return respond(true);
  };
  stage.options.retention.retention_ms = -1;
  EXPECT_EQ(start_after_expiry(5), Offset(0));
  stage.environment().confirm_metadata = [] { return respond(true); };
  EXPECT_EQ(start_after_expiry(5), Offset(8));
}

TEST_F(RetentionEvidence, nothing_is_compacted_until_the_settings_are_confirmed_X9) {
  log().configure(compacted());
  stage.environment().confirm_metadata = [] { return respond(false); };
  EXPECT_FALSE(stage.run(clean_now(stage.environment(), stage.log())));
  EXPECT_EQ(served(), batches(0, 12));
  stage.environment().confirm_metadata = [] { return respond(true); };
  EXPECT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
}

}  // namespace cairn::storage::testing::retention_evidence_test
