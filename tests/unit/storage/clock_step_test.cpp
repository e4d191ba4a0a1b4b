// SPDX-License-Identifier: Apache-2.0
// A wall clock that steps, or that differs from those of other brokers, expires no data early.
#include "cleaner_stage.hpp"

namespace cairn::storage::testing::clock_step_test {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds month = std::chrono::days(30);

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
  /// As a broker that starts in a cluster.
  void restart_at(std::chrono::milliseconds skew) {
    Environment& environment = stage.environment();
    step_to(skew);
    environment.retention_clock = {environment.clock.now(), environment.clock.wall()};
    environment.retention_clock.await_other_clocks(environment.clock.now());
  }
  /// The other brokers' clocks are so far ahead of this one's.
  void compare_with(std::initializer_list<std::chrono::milliseconds> leads) {
    std::vector<WallTime> clocks;
    for (const auto lead : leads) clocks.push_back(stage.environment().clock.wall() + lead);
    stage.environment().compare_clocks(clocks);
  }
  std::chrono::milliseconds lead_of_stamps() {
    Environment& environment = stage.environment();
    return std::chrono::milliseconds(environment.stamp_time_ms() - environment.now_ms());
  }
  /// Appends a tombstone, compacts the log, and returns the number of records that remain.
  std::uint64_t kept_after_tombstone(std::string_view key) {
    record::BatchBuilder builder;
    builder.append(1'000, as_bytes(key), std::nullopt);
    EXPECT_TRUE(stage.append(builder.build()));
    EXPECT_TRUE(stage.run(stage.log()->roll()));
    EXPECT_TRUE(stage.run(stage.log()->flush()));
    stage.log()->set_high_watermark(stage.log()->log_end());
    return stage.run(clean_now(stage.environment(), stage.log())).value().counts.records_kept;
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

TEST_F(ClockStep, before_the_start_deletes_nothing_until_it_is_confirmed_CLK1) {
  start(168h);
  restart_at(month);
  EXPECT_EQ(deleted_after(23h), 0U);
  compare_with({-month, 1s});
  EXPECT_EQ(deleted_after(1s), 1U);
}

TEST_F(ClockStep, before_the_start_counts_after_a_day_without_other_brokers) {
  start(168h);
  restart_at(month);
  EXPECT_EQ(deleted_after(24h), 1U);
}

TEST_F(ClockStep, before_the_start_counts_if_no_broker_can_report_its_clock) {
  start(168h);
  restart_at(month);
  compare_with({});
  EXPECT_EQ(deleted_after(1s), 1U);
}

TEST_F(ClockStep, that_other_brokers_contradict_never_counts_CLK2) {
  start(168h);
  restart_at(month);
  for (int hours = 12; hours < 168; hours += 12) {
    compare_with({-month, -month, 0s});
    EXPECT_EQ(deleted_after(12h), 0U);
  }
  compare_with({-month});
  EXPECT_EQ(deleted_after(13h), 1U);
}

TEST_F(ClockStep, of_all_brokers_is_still_ignored_X7) {
  start(168h);
  compare_with({0s, 0s});
  compare_with({month, month});
  step_to(month);
  compare_with({0s, 0s});
  EXPECT_EQ(deleted_after(1h), 0U);
}

TEST_F(ClockStep, of_one_other_broker_does_not_change_the_expiry) {
  start(1h);
  compare_with({month, 0s});
  EXPECT_EQ(lead_of_stamps(), 0s);
  compare_with({month});
  EXPECT_EQ(deleted_after(59min), 0U);
  compare_with({-month, 0s});
  EXPECT_EQ(deleted_after(2min), 1U);
}

TEST_F(ClockStep, that_corrects_the_time_of_the_start_counts_at_once) {
  ASSERT_TRUE(stage.open());
  for (const auto skew : {month, -month}) {
    restart_at(skew);
    compare_with({-skew, -skew});
    step_to(0s);
    EXPECT_FALSE(stage.environment().read_retention_clock().doubt);
  }
}

TEST_F(ClockStep, expires_no_producer_CLK2) {
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.timestamp = stage.environment().now_ms(),
                                       .producer = ProducerId(1),
                                       .epoch = ProducerEpoch(0),
                                       .sequence = 0})));
  restart_at(month);
  compare_with({-month});
  EXPECT_EQ(stage.log()->expire_producers(), 0U);
  compare_with({0s});
  EXPECT_EQ(stage.log()->expire_producers(), 1U);
}

TEST_F(ClockStep, back_before_the_start_does_not_age_new_records_CLK3) {
  stage.options.rules.timestamp_type = record::TimestampType::log_append_time;
  restart_at(-month);
  compare_with({month, month});
  start(168h);
  step_to(0s);
  compare_with({0s, 0s});
  EXPECT_EQ(deleted_after(167h), 0U);
  EXPECT_EQ(deleted_after(2h), 1U);
}

TEST_F(ClockStep, back_that_the_only_other_broker_contradicts_does_not_age_new_records_CLK8) {
  stage.options.rules.timestamp_type = record::TimestampType::log_append_time;
  restart_at(-month);
  compare_with({month});
  start(168h);
  step_to(0s);
  compare_with({0s});
  EXPECT_FALSE(stage.environment().read_retention_clock().doubt) << "the step is a correction";
  EXPECT_EQ(deleted_after(167h), 0U);
  EXPECT_EQ(deleted_after(2h), 1U);
}

TEST_F(ClockStep, that_other_brokers_contradict_rejects_no_correct_timestamp) {
  stage.options.rules.timestamp_before_max_ms = 3'600'000;
  ASSERT_TRUE(stage.open());
  const std::int64_t now = stage.environment().now_ms();
  for (const auto skew : {month, -month}) {
    restart_at(skew);
    compare_with({-skew, -skew});
    EXPECT_TRUE(stage.append(make_batch({.timestamp = now})));
    EXPECT_FALSE(stage.append(make_batch({.timestamp = now + 2 * month.count()})));
    EXPECT_FALSE(stage.append(make_batch({.timestamp = now - 2 * month.count()})));
  }
}

TEST_F(ClockStep, back_does_not_age_new_records_CLK4) {
  stage.options.rules.timestamp_type = record::TimestampType::log_append_time;
  stage.environment().retention_time_ms();
  step_to(-month);
  start(168h);
  step_to(0s);
  EXPECT_EQ(deleted_after(167h), 0U);
  EXPECT_EQ(deleted_after(2h), 1U);
}

TEST_F(ClockStep, back_does_not_age_tombstones_CLK4) {
  stage.options = compacted();
  ASSERT_TRUE(stage.open());
  step_to(-month);
  EXPECT_EQ(kept_after_tombstone("a"), 1U);
  step_to(0s);
  EXPECT_EQ(kept_after_tombstone("b"), 2U);
  stage.world().run_for(25h);
  EXPECT_EQ(kept_after_tombstone("c"), 1U);
}

TEST_F(ClockStep, back_counts_after_a_day) {
  ASSERT_TRUE(stage.open());
  step_to(-month);
  EXPECT_GT(lead_of_stamps(), month - 1s);
  stage.world().run_for(24h);
  EXPECT_EQ(lead_of_stamps(), 0s);
}

}  // namespace cairn::storage::testing::clock_step_test
