// SPDX-License-Identifier: Apache-2.0
// A wall clock that steps forward expires no records until the step has lasted.
#include "cleaner_stage.hpp"

namespace cairn::storage::testing::clock_step_test {

using namespace std::chrono_literals;

class ClockStep : public ::testing::Test {
 protected:
  /// A committed segment with a record of this moment.
  void append_segment() {
    ASSERT_TRUE(stage.append(make_batch({.timestamp = stage.environment().now_ms()})));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    stage.log()->set_high_watermark(stage.log()->log_end());
  }
  void start(std::chrono::milliseconds retention) {
    stage.options.retention.retention_ms = retention.count();
    ASSERT_TRUE(stage.open());
    append_segment();
  }
  void step_to(std::chrono::milliseconds skew) { stage.process().clock().set_wall_skew(skew); }
  std::size_t deleted_after(Duration time) {
    stage.world().run_for(time);
    return stage.run(stage.log()->delete_old_segments()).value();
  }

  Stage stage;
};

TEST_F(ClockStep, that_is_corrected_deletes_nothing_X7) {
  start(168h);
  step_to(std::chrono::years(1));
  EXPECT_EQ(deleted_after(1min), 0U);
  EXPECT_EQ(deleted_after(23h), 0U);
  step_to(0h);
  EXPECT_EQ(deleted_after(1min), 0U);
  EXPECT_EQ(deleted_after(24h), 0U);
}

TEST_F(ClockStep, counts_after_a_day) {
  start(168h);
  step_to(std::chrono::years(1));
  EXPECT_EQ(deleted_after(1min), 0U);
  EXPECT_EQ(deleted_after(24h), 1U);
}

TEST_F(ClockStep, does_not_stop_retention) {
  start(1h);
  step_to(std::chrono::years(1));
  EXPECT_EQ(deleted_after(59min), 0U);
  EXPECT_EQ(deleted_after(2min), 1U);
}

TEST_F(ClockStep, of_a_few_minutes_counts_at_once) {
  start(2min);
  step_to(3min);
  EXPECT_EQ(deleted_after(1s), 1U);
}

TEST_F(ClockStep, that_undoes_backward_steps_counts_at_once_W1) {
  start(1h);
  for (const auto skew : {-6min, -12min, -18min, -1440min, -600min}) {
    step_to(skew);
    EXPECT_EQ(deleted_after(1min), 0U);
  }
  step_to(0h);
  EXPECT_EQ(deleted_after(56min), 1U);
}

TEST_F(ClockStep, beyond_the_time_before_a_backward_step_is_ignored_X7) {
  start(168h);
  step_to(-24h);
  EXPECT_EQ(deleted_after(1min), 0U);
  step_to(std::chrono::years(1));
  EXPECT_EQ(deleted_after(1min), 0U);
}

TEST_F(ClockStep, back_to_a_time_that_was_corrected_a_day_ago_is_ignored_X7) {
  ASSERT_TRUE(stage.open());
  step_to(-std::chrono::years(1));
  stage.environment().retention_time_ms();
  stage.world().run_for(25h);
  const std::int64_t corrected = stage.environment().retention_time_ms();
  step_to(0h);
  EXPECT_EQ(stage.environment().retention_time_ms(), corrected);
}

TEST_F(ClockStep, does_not_end_the_compaction_lag_X7) {
  stage.options = compacted();
  stage.options.cleaning.min_lag_ms = 3'600'000;
  start(168h);
  append_segment();
  step_to(std::chrono::years(1));
  EXPECT_EQ(stage.run(clean_now(stage.environment(), stage.log())).value().to, Offset(0));
}

}  // namespace cairn::storage::testing::clock_step_test
