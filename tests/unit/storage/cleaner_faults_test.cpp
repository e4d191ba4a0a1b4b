// SPDX-License-Identifier: Apache-2.0
// Compaction, and the recovery of an interrupted one, on a disk that fails.
#include <cairn/storage/verify.hpp>

#include "cleaner_stage.hpp"
#include "directories_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::cleaner_faults_test {

using damaged::folder;

/// Three closed segments with the keys a and b. The last value of a is aborted.
struct DirtyLog {
  explicit DirtyLog(std::uint64_t seed) : stage(seed) {
    stage.options = compacted();
    EXPECT_TRUE(stage.open());
    add(keyed_batch({{"a", "1"}, {"b", "1"}}));
    roll();
    record::BatchBuilder aborted({.producer_id = ProducerId(5),
                                  .producer_epoch = ProducerEpoch(0),
                                  .base_sequence = 0,
                                  .transactional = true});
    aborted.append(1'000, as_bytes("a"), as_bytes("aborted"));
    add(keyed_batch({{"a", "2"}}));
    add(aborted.build());
    add(record::build_marker_batch({record::ControlType::abort, 1}, ProducerId(5), ProducerEpoch(0),
                                   1'000),
        record::Origin::coordinator);
    roll();
    add(keyed_batch({{"b", "2"}}));
    roll();
    EXPECT_TRUE(stage.run(stage.log()->flush()));
    stage.log()->set_high_watermark(end);
  }
  void add(Bytes batch, record::Origin origin = record::Origin::client) {
    EXPECT_TRUE(stage.append(std::move(batch), Epoch(1), origin));
  }
  void roll() { EXPECT_TRUE(stage.run(stage.log()->roll())); }
  runtime::Task<Result<CleaningReport>> clean() {
    return clean_now(stage.environment(), stage.log());
  }
  /// What a read_committed consumer gets.
  std::string committed() {
    const auto aborted = stage.run(stage.log()->aborted_transactions(Offset(0), end)).value();
    std::string text;
    for (Offset at(0); at < end;) {
      const LogSlice slice = stage.read(at).value();
      for (record::BatchIterator all(slice.records.view()); const auto batch = all.next();) {
        if (batch->is_control() || (batch->is_transactional() && !aborted.empty())) continue;
        EXPECT_TRUE(record::for_each_record(*batch, {}, [&](const record::RecordView& one) {
          text += fmt::format("{}:{}={} ", one.offset, as_text(one.key.value()),
                              as_text(one.value.value()));
        }));
      }
      at = std::max(slice.next_offset, at + 1);
    }
    return text;
  }
  void expect_recovered() {
    ASSERT_TRUE(stage.open(end));
    ASSERT_EQ(stage.log()->log_end(), end);
    stage.log()->set_high_watermark(end);
    EXPECT_TRUE(committed() == dirty || committed() == cleaned) << committed();
    EXPECT_FALSE(stage.log()->damage().loss());
    EXPECT_TRUE(stage.log()->damage().removed().ranges.empty());
    for (const char* leftover : {".cleaned", ".swap", ".deleted", ".missing"}) {
      EXPECT_TRUE(files_with(stage, folder, leftover).empty()) << leftover;
    }
    EXPECT_TRUE(stage.run(clean()));
    EXPECT_EQ(committed(), cleaned);
  }

  static constexpr Offset end{6};
  static constexpr std::string_view dirty = "0:a=1 1:b=1 2:a=2 5:b=2 ", cleaned = "2:a=2 5:b=2 ";
  Stage stage;
};

TEST(CleanerFaults, lose_no_record_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    DirtyLog log(call.seed());
    const bool is_cleaned = call.run(log.stage, log.clean()).has_value();
    if (!is_cleaned && call.is_fatal()) EXPECT_FALSE(log.stage.health().online());
    if (is_cleaned && log.stage.health().online()) EXPECT_EQ(log.committed(), DirtyLog::cleaned);
    call.restart(log.stage);
    log.expect_recovered();
  });
}

/// Kills the process before its rename of that number. False: the cleaning has fewer renames.
bool interrupt_swap(DirtyLog& log, int renames) {
  log.stage.machine().faults().fails = [&renames](std::string_view operation, const std::string&) {
    if (operation == "rename") --renames;
    return renames < 0;
  };
  const bool is_interrupted = !log.stage.run(log.clean());
  log.stage.machine().faults().fails = nullptr;
  log.stage.kill();
  log.stage.boot();
  return is_interrupted;
}

TEST(CleanerFaults, lose_no_record_whichever_call_of_the_recovery_fails) {
  bool is_interrupted = true;
  for (int renames = 0; is_interrupted && !HasFailure(); renames += 2) {
    SCOPED_TRACE(renames);
    for_each_failing_call([&](FailingCall& call) {
      DirtyLog log(call.seed());
      is_interrupted = interrupt_swap(log, renames);
      call.arm(log.stage);
      (void)log.stage.open(DirtyLog::end);
      FailingCall::disarm(log.stage);
      call.restart(log.stage);
      log.expect_recovered();
    });
  }
}

TEST(CleanerFaults, are_no_loss_to_an_offline_repair) {
  bool is_interrupted = true;
  for (int renames = 0; is_interrupted; ++renames) {
    SCOPED_TRACE(renames);
    const damaged::Errors quiet;
    DirtyLog log(1);
    is_interrupted = interrupt_swap(log, renames);
    Environment& environment = log.stage.environment();
    const auto found = log.stage.run(verify_partition(environment, folder)).value();
    EXPECT_FALSE(found.incomplete);
    EXPECT_TRUE(log.stage.run(repair_partition(environment, found, {}))->complete);
    log.expect_recovered();
  }
}

TEST(CleanerFaults, do_not_drop_the_batches_after_a_corrupt_length) {
  DirtyLog log(1);
  const std::string segment = folder + "/00000000000000000002.log";
  log.stage.machine().flip_bit(segment, 9, 0);
  const Bytes before = log.stage.machine().content(segment).value();
  const damaged::Errors errors;
  EXPECT_EQ(code_of(log.stage.run(log.clean())), ErrorCode::corrupt_message);
  EXPECT_TRUE(errors.say("log cleaner cannot read a segment: file=" + segment)) << errors.text();
  EXPECT_EQ(log.stage.machine().content(segment), before);
  EXPECT_TRUE(log.stage.log()->damage().range_at(Offset(2)));
  EXPECT_TRUE(log.stage.health().online());
}

TEST(CleanerFaults, let_no_batch_with_a_raised_offset_replace_later_records) {
  for (const std::int64_t base : {0, 5}) {  // the last batches of the first and the last segment
    for (const Offset clean_point : {Offset(0), Offset(2)}) {
      SCOPED_TRACE(fmt::format("segment {}, clean point {}", base, clean_point));
      const damaged::Errors quiet;
      DirtyLog log(1);
      log.stage.log()->set_clean_point(clean_point);
      const std::string file = folder + "/" + log::file_name(Offset(base), log::FileKind::segment);
      log.stage.machine().flip_bit(file, 6, 0);
      ASSERT_EQ(code_of(log.stage.run(log.clean())), ErrorCode::corrupt_message);
      EXPECT_TRUE(log.stage.log()->damage().range_at(Offset(base)));
      log.stage.machine().flip_bit(file, 6, 0);  // as a patch from another replica would
      log.stage.kill();
      log.stage.boot();
      log.expect_recovered();
    }
  }
}

TEST(CleanerFaults, do_not_hide_an_overdue_log_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    DirtyLog log(1);
    log.stage.options.cleaning.min_lag_ms = 1;
    log.stage.options.cleaning.max_lag_ms = 2;
    log.stage.reopen();
    log.stage.log()->set_high_watermark(DirtyLog::end);
    const auto range = call.run(log.stage, cleaning_range_of(log.stage.log()));
    EXPECT_EQ(range.has_value(), log.stage.health().online());
    if (range) EXPECT_GT(range->overdue_ms, 0);
  });
}

TEST(CleanerFaults, are_reported_with_what_each_log_waits_for) {
  const damaged::Errors quiet;
  Directories node;
  Stage& stage = node.stage;
  ASSERT_TRUE(node.start());
  const auto dirty_log = [&](int index) {
    const PartitionIndex number(index);
    auto log = node->create({key.topic, number}, {"topic", number}, compacted()).value();
    fill(stage, log);
    return log;
  };
  const auto corrupt = dirty_log(0), postponed = dirty_log(1);
  stage.machine().flip_bit("/a/topic-0/00000000000000000002.log", 70, 0);
  stage.machine().faults().space = 1;
  while (stage.run(node->cleaner().clean_one())) continue;
  auto skipped = node->cleaner().skipped_logs();
  ASSERT_EQ(skipped.size(), 2U);
  std::ranges::sort(skipped, {}, &status::SkippedLog::awaits);
  EXPECT_EQ(skipped[0].partition, corrupt->partition());
  EXPECT_EQ(skipped[0].awaits, "repair");
  EXPECT_EQ(skipped[1].awaits, "space");
  EXPECT_GT(skipped[1].retry_ms, 0);
  stage.machine().faults().space.reset();
  stage.world().run_for(std::chrono::minutes(6));
  stage.run(node->cleaner().clean_one());
  EXPECT_EQ(postponed->clean_point(), Offset(6));
  EXPECT_EQ(node->cleaner().skipped_logs().size(), 1U);
}

}  // namespace cairn::storage::testing::cleaner_faults_test
