// SPDX-License-Identifier: Apache-2.0
// A log remembers that it may lack records, and keeps the committed bytes that it truncates.
#include <cairn/record/control.hpp>

#include "corruption_stage.hpp"

namespace cairn::storage::testing::loss_marker_test {

class LossMarkerTest : public ::testing::Test, protected CorruptibleLog {
 protected:
  void TearDown() override { stage.machine().faults() = {}; }

  /// As after a crash with these offsets in the checkpoints.
  OpenLog checkpointed(std::int64_t offset) const {
    OpenLog request = stage.request();
    request.recovery_point = request.high_watermark = Offset(offset);
    return request;
  }
  void restart(OpenLog request) {
    stage.crash();
    stage.boot();
    stage.log() =
        stage.run(PartitionLog::open(stage.environment(), stage.health(), std::move(request)))
            .value();
  }
  std::optional<Bytes> content(const std::string& path) { return stage.machine().content(path); }
};

TEST_F(LossMarkerTest, a_log_that_ends_early_has_a_loss_until_it_is_cleared_D8) {
  fill();
  flip(11);
  restart(checkpointed(24));
  EXPECT_EQ(log().log_end(), Offset(22));
  EXPECT_EQ(log().damage().loss(), Offset(24));
  restart(checkpointed(22));
  EXPECT_EQ(log().damage().loss(), Offset(24));
  ASSERT_TRUE(stage.run(log().clear_loss()));
  restart(checkpointed(22));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
}

TEST_F(LossMarkerTest, corruption_before_valid_batches_is_a_loss_without_a_checkpoint_D8) {
  fill();
  flip(9);
  restart(checkpointed(0));
  EXPECT_EQ(log().damage().loss(), Offset(0));
}

TEST_F(LossMarkerTest, a_corrupt_log_start_checkpoint_deletes_no_records_D13) {
  fill();
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(3))));
  for (const std::int64_t start : {3, 7, 30}) {
    OpenLog request = checkpointed(24);
    request.log_start = Offset(start);
    restart(std::move(request));
    EXPECT_EQ(log().log_start(), Offset(3)) << start;
    EXPECT_EQ(log().log_end(), Offset(24)) << start;
  }
}

TEST_F(LossMarkerTest, a_corrupt_log_start_checkpoint_deletes_no_records_of_an_only_copy_X4) {
  fill();
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(3))));
  for (const std::int64_t start : {3, 7, 30}) {
    OpenLog request = checkpointed(24);
    request.only_copy = true;
    request.log_start = Offset(start);
    restart(std::move(request));
    EXPECT_EQ(log().log_start(), Offset(3)) << start;
    EXPECT_EQ(log().log_end(), Offset(24)) << start;
  }
}

TEST_F(LossMarkerTest, a_torn_tail_is_no_loss) {
  fill();
  Bytes torn = batches(8, 13);
  torn.resize(torn.size() - 50);
  stage.machine().damage(file_of(8), torn);
  restart(checkpointed(24));
  EXPECT_EQ(log().log_end(), Offset(24));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
}

TEST_F(LossMarkerTest, a_corrupt_journal_marks_a_loss_except_for_an_only_copy_or_the_metadata_D8) {
  fill();
  OpenLog request = checkpointed(24);
  request.journal_corrupt = true;
  OpenLog only_copy = request, metadata = request;
  only_copy.only_copy = true;
  metadata.partition.topic = log::metadata_topic_name;
  restart(only_copy);
  EXPECT_EQ(log().damage().loss(), Offset(24)) << "for the diagnosis";
  restart(metadata);
  EXPECT_EQ(log().damage().loss(), std::nullopt) << "the only copy has left no marker";
  restart(request);
  EXPECT_EQ(log().damage().loss(), Offset(24));
}

// Otherwise the log would look more complete than those of the other replicas.
TEST_F(LossMarkerTest, recovery_does_not_accept_a_raised_offset_or_epoch) {
  fill();
  for (const int number : {9, 11}) {
    for (const std::size_t byte :
         {record::layout::base_offset + 6, record::layout::leader_epoch + 2}) {
      SCOPED_TRACE(fmt::format("batch {}, byte {}", number, byte));
      flip(number, byte);
      restart(checkpointed(24));
      ASSERT_EQ(log().log_end(), Offset(2 * number));
      EXPECT_EQ(log().epochs().latest()->epoch, Epoch(4));
      EXPECT_EQ(log().damage().loss(), Offset(24));
      const Bytes rest = batches(number, 12);
      ASSERT_TRUE(stage.run(log().append_as_follower(rest)));
      ASSERT_TRUE(stage.run(log().flush()));
      ASSERT_TRUE(stage.run(log().clear_loss()));
    }
  }
}

TEST_F(LossMarkerTest, recovery_does_not_accept_a_raised_last_batch_of_a_compacted_log) {
  stage.options.cleaning.compact = true;
  fill();
  flip(11, record::layout::base_offset + 6, 6);
  OpenLog request = checkpointed(24);
  request.clean_shutdown = true;
  restart(request);
  EXPECT_EQ(log().log_end(), Offset(22));
  EXPECT_EQ(log().damage().loss(), Offset(24));
}

TEST_F(LossMarkerTest, a_truncation_keeps_no_hole_of_a_raised_batch_that_recovery_has_accepted) {
  stage.options.cleaning.compact = true;
  fill();
  flip(11, record::layout::base_offset + 6, 6);
  restart(checkpointed(4));
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(24))));
  EXPECT_EQ(log().log_end(), Offset(22));
}

TEST_F(LossMarkerTest, a_clean_start_takes_the_last_epoch_from_the_batches_if_its_file_lacks_it) {
  fill();
  for (const char* epochs : {"0\n0\n", "0\n1\n2 0\n"}) {
    restart_with("/data/topic-0/leader-epoch-checkpoint", to_bytes(epochs));
    EXPECT_EQ(log().epochs().latest().value().epoch, Epoch(4)) << epochs;
    EXPECT_EQ(log().log_end(), Offset(24));
  }
}

TEST_F(LossMarkerTest, recovery_does_not_accept_a_raised_last_batch_beyond_the_checkpoints) {
  fill();
  flip(11, record::layout::base_offset + 7, 3);
  restart(checkpointed(4));
  EXPECT_EQ(log().log_end(), Offset(22));
  EXPECT_EQ(log().damage().loss(), Offset(4));
}

TEST_F(LossMarkerTest, the_next_segment_contradicts_a_raised_last_batch_of_a_segment) {
  fill();
  flip(7, record::layout::base_offset + 7, 4);
  restart(checkpointed(4));
  EXPECT_EQ(log().log_end(), Offset(14));
  EXPECT_EQ(log().damage().loss(), Offset(4));
}

TEST_F(LossMarkerTest, its_successor_contradicts_a_raised_batch_of_a_compacted_log) {
  stage.options.cleaning.compact = true;
  fill();
  flip(9, record::layout::base_offset + 6);
  restart(checkpointed(4));
  EXPECT_EQ(log().log_end(), Offset(18));
  EXPECT_EQ(log().damage().loss(), Offset(4));
}

TEST_F(LossMarkerTest, a_clean_shutdown_does_not_vouch_for_a_raised_last_batch) {
  fill();
  Bytes raised = batch(11);
  record::stamp_base_offset(raised, Offset(30));
  Bytes segment = batches(8, 11);
  append(segment, raised);
  restart_with(file_of(11), segment);
  EXPECT_EQ(log().log_end(), Offset(22));
  EXPECT_TRUE(log().damage().loss());
}

// As the leader, this replica would make its followers truncate the records of the last epoch.
TEST_F(LossMarkerTest, a_clean_shutdown_does_not_vouch_for_a_wrong_last_epoch) {
  fill();
  const std::string checkpoint = "/data/topic-0/leader-epoch-checkpoint";
  restart_with(checkpoint, to_bytes("0\n2\n2 0\n4 12\n"));
  EXPECT_FALSE(log().damage().loss());
  restart_with(checkpoint, to_bytes("0\n2\n2 0\n5 12\n"));
  EXPECT_EQ(log().log_end(), Offset(24));
  EXPECT_TRUE(log().damage().loss());
}

// As a follower, this replica would keep the records that its leader has replaced.
TEST_F(LossMarkerTest, a_clean_start_takes_the_last_epoch_from_the_batches_if_its_file_raises_it) {
  fill();
  for (const char* epochs : {"0\n2\n2 0\n5 12\n", "0\n3\n2 0\n4 12\n5 22\n", "0\n1\n5 0\n"}) {
    restart_with("/data/topic-0/leader-epoch-checkpoint", to_bytes(epochs));
    EXPECT_EQ(log().epochs().latest(), (log::EpochEntry{Epoch(4), Offset(12)})) << epochs;
    EXPECT_EQ(served(), batches(0, 12));
  }
}

TEST_F(LossMarkerTest, a_clean_start_keeps_the_epochs_if_only_the_last_batch_has_a_lower_one) {
  fill();
  for (const int epoch : {0, 3}) {
    Bytes lowered = batch(11), segment = batches(8, 11);
    record::stamp_leader_epoch(lowered, Epoch(epoch));
    append(segment, lowered);
    restart_with(file_of(11), segment);
    EXPECT_EQ(log().epochs().latest(), (log::EpochEntry{Epoch(4), Offset(12)})) << epoch;
    EXPECT_TRUE(log().damage().loss());
  }
}

TEST_F(LossMarkerTest, a_truncation_behind_unread_corruption_ends_the_log_before_it) {
  fill();
  flip(9, record::layout::length, 6);
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(20))));
  EXPECT_EQ(log().log_end(), Offset(18));
  const Bytes rest = batches(9, 12);
  ASSERT_TRUE(stage.run(log().append_as_follower(rest)));
  EXPECT_EQ(served(), batches(0, 12));
}

// The topic was compacted under an earlier cleanup policy.
TEST_F(LossMarkerTest, a_gap_that_a_follower_has_copied_before_a_crash_is_no_loss) {
  fill();
  OpenLog request = checkpointed(24);
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  stage.health().save_clean_points = [&]() -> runtime::Task<Result<>> {
    EXPECT_EQ(log().log_end(), Offset(24));
    request.clean_point = log().clean_point();
    co_return Result<>();
  };
  const Bytes after_gap = batch(15);
  ASSERT_TRUE(stage.run(log().append_as_follower(after_gap)));
  ASSERT_TRUE(stage.run(log().flush()));
  restart(request);
  EXPECT_EQ(log().log_end(), Offset(32));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
}

TEST_F(LossMarkerTest, a_copy_for_a_move_takes_over_the_loss) {
  fill();
  ASSERT_TRUE(stage.run(log().discard_from(Offset(0))));
  OpenLog beside = stage.request();
  beside.directory = "/data/copy";
  const auto copy =
      stage.run(PartitionLog::open(stage.environment(), stage.health(), beside)).value();
  ASSERT_TRUE(stage.run(copy->become_copy_of(log())));
  EXPECT_TRUE(content("/data/copy/00000000000000000024.loss"));
}

TEST_F(LossMarkerTest, discarded_bytes_are_kept_until_the_loss_is_cleared) {
  fill();
  flip(5, record::layout::magic, 6);
  const Bytes corrupt = content(file_of(5)).value();
  const std::string tail = fmt::format("{}.discarded-at-{}", file_of(5), batch_size());
  ASSERT_TRUE(stage.run(log().discard_from(Offset(10))));
  EXPECT_EQ(log().damage().first_corrupt(), std::nullopt);
  restart(checkpointed(0));
  EXPECT_EQ(log().damage().loss(), Offset(24));
  EXPECT_EQ(served(), batches(0, 5));
  EXPECT_EQ(content(tail), to_bytes(BytesView(corrupt).subspan(batch_size())));
  EXPECT_EQ(content(file_of(8) + ".discarded"), batches(8, 12));
  const Bytes rest = batches(5, 12);
  ASSERT_TRUE(stage.run(log().append_as_follower(rest)));
  ASSERT_TRUE(stage.run(log().clear_loss()));
  EXPECT_FALSE(content(tail));
  EXPECT_FALSE(content(file_of(8) + ".discarded"));
  EXPECT_FALSE(content(file_of(8) + ".damaged"));
}

TEST_F(LossMarkerTest, discarded_bytes_that_were_not_fetched_again_are_saved) {
  fill();
  ASSERT_TRUE(stage.run(log().discard_from(Offset(10))));
  ASSERT_TRUE(stage.run(log().clear_loss()));
  restart(checkpointed(0));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
  EXPECT_EQ(content(fmt::format("{}.damaged-at-{}", file_of(5), batch_size())), batches(5, 8));
  EXPECT_EQ(content(file_of(8) + ".damaged"), batches(8, 12));
  EXPECT_FALSE(content(file_of(8) + ".discarded"));
}

TEST(WholeRebuild, a_power_loss_at_any_step_leaves_all_records_or_none) {
  int resumed = 0;
  bool is_finished = false;
  for (int steps = 0; !is_finished; ++steps) {
    SCOPED_TRACE(steps);
    CorruptibleLog replica;
    Stage& stage = replica.stage;
    stage.options.cleaning.compact = true;
    replica.fill();
    const auto done = stage.start(replica.log().discard_from(Offset(0)));
    int taken = 0;
    stage.world().run_until([&] { return done->has_value() || taken++ >= steps; });
    is_finished = done->has_value();
    stage.crash();
    const bool was_begun = stage.exists("00000000000000000000.rebuild");
    resumed += was_begun ? 1 : 0;
    stage.boot();
    ASSERT_TRUE(stage.open());
    ASSERT_FALSE(stage.exists("00000000000000000000.rebuild"));
    if (!was_begun && !is_finished && replica.log().log_end() > Offset(0)) {
      ASSERT_EQ(replica.served(), CorruptibleLog::batches(0, 12));
      continue;
    }
    ASSERT_EQ(replica.log().log_end(), Offset(0));
    ASSERT_EQ(replica.log().damage().loss(), Offset(24));
    ASSERT_EQ(stage.machine().content(CorruptibleLog::file_of(0) + ".discarded"),
              CorruptibleLog::batches(0, 4));
  }
  EXPECT_GT(resumed, 0);
}

TEST_F(LossMarkerTest, a_discard_needs_room_to_fetch_all_discarded_bytes_again) {
  fill();
  stage.machine().faults().space = stage.machine().used() + 5 * batch_size();
  for (const int first : {0, 5}) {
    const auto discarded = stage.run(log().discard_from(Offset(2 * first)));
    ASSERT_TRUE(!discarded && runtime::is_no_space(discarded.error()));
    const std::string needed = fmt::format("{} bytes", batches(first, 12).size());
    EXPECT_TRUE(std::string_view(discarded.error().message()).contains(needed));
    EXPECT_FALSE(stage.exists("00000000000000000024.loss"));
    EXPECT_EQ(served(), batches(0, 12));
  }
}

TEST_F(LossMarkerTest, discarding_everything_restarts_the_log_at_its_start) {
  fill();
  ASSERT_TRUE(stage.run(log().advance_log_start(Offset(4))));
  ASSERT_TRUE(stage.run(log().discard_from(Offset(2))));
  EXPECT_EQ(log().log_start(), Offset(4));
  EXPECT_EQ(log().log_end(), Offset(4));
  EXPECT_EQ(content(file_of(0) + ".discarded"), batches(0, 4));
}

TEST_F(LossMarkerTest, nothing_is_discarded_or_saved_without_space) {
  fill();
  stage.machine().faults().space = stage.machine().used() + 100;
  const auto discarded = stage.run(log().discard_from(Offset(10)));
  ASSERT_TRUE(!discarded && runtime::is_no_space(discarded.error()));
  const auto saved = stage.run(log().save_from(Offset(10)));
  ASSERT_TRUE(!saved && runtime::is_no_space(saved.error()));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
  EXPECT_FALSE(stage.exists("00000000000000000024.loss"));
  EXPECT_EQ(served(), batches(0, 12));
}

TEST_F(LossMarkerTest, saved_bytes_outlive_the_truncation) {
  fill();
  const std::string first = stage.run(log().save_from(Offset(10))).value();
  EXPECT_EQ(served(), batches(0, 12));
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(10))));
  restart(checkpointed(0));
  EXPECT_EQ(content(first), batches(5, 8));
  EXPECT_EQ(content(file_of(8) + ".damaged"), batches(8, 12));
  EXPECT_EQ(log().damage().loss(), std::nullopt);
}

TEST(ReplicationReserve, replicated_records_use_half_of_it_and_markers_the_rest) {
  Stage stage;
  stage.limits = {.reserved_space = 200'000, .reserved_part = 1};
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open());
  const auto replicate = [&](Bytes batch) {
    record::stamp_base_offset(batch, stage.log()->log_end());
    record::stamp_leader_epoch(batch, Epoch(1));
    return stage.run(stage.log()->append_as_follower(batch));
  };
  stage.machine().faults().space = stage.machine().used() + 200'000;
  ASSERT_TRUE(replicate(make_batch({.value_size = 80'000})));
  const auto rejected = replicate(make_batch({.value_size = 40'000}));
  ASSERT_TRUE(!rejected && runtime::is_no_space(rejected.error()));
  EXPECT_TRUE(stage.health().refuses_clients());
  stage.machine().faults().space = stage.machine().used() + 50'000;
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(replicate(record::build_marker_batch({record::ControlType::commit, 1},
                                                     ProducerId(5), ProducerEpoch(0), 1'000)));
  }
}

}  // namespace cairn::storage::testing::loss_marker_test
