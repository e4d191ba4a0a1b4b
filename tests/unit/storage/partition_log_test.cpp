// SPDX-License-Identifier: Apache-2.0
#include <cairn/log/index.hpp>
#include <cairn/log/names.hpp>

#include "stage.hpp"

namespace cairn::storage::testing {
namespace {

TEST(PartitionLog, assigns_offsets_and_reads_back_what_was_appended) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  const auto first = stage.append(make_batch({.records = 3}));
  const auto second = stage.append(make_batch({.records = 2}), Epoch(4));
  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->first_offset, Offset(0));
  EXPECT_EQ(first->last_offset, Offset(2));
  EXPECT_EQ(second->first_offset, Offset(3));
  EXPECT_EQ(stage.log()->log_end(), Offset(5));

  const auto slice = stage.read(Offset(1));
  ASSERT_TRUE(slice);
  EXPECT_EQ(slice->next_offset, Offset(5));
  record::BatchIterator batches(slice->records.view(), record::BatchIterator::Check::crc);
  const auto one = batches.next();
  const auto two = batches.next();
  ASSERT_TRUE(one && two && !batches.next());
  EXPECT_EQ(one->base_offset(), Offset(0));
  EXPECT_EQ(two->base_offset(), Offset(3));
  EXPECT_EQ(two->leader_epoch(), Epoch(4));
}

TEST(PartitionLog, refuses_an_append_whose_leader_epoch_has_passed) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 3}), Epoch(1)));
  ASSERT_TRUE(stage.run(stage.log()->assign_epoch(Epoch(2))));
  const auto late = stage.append(make_batch({.records = 2}), Epoch(1));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(stage.log()->epochs().epoch_of(Offset(3)), Epoch(2));
  EXPECT_TRUE(stage.append(make_batch({.records = 2}), Epoch(2)));
}

TEST(PartitionLog, reads_no_further_than_the_high_watermark) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 2})));
  ASSERT_TRUE(stage.append(make_batch({.records = 2})));
  EXPECT_TRUE(stage.read(Offset(0), ReadBound::high_watermark)->records.empty());
  stage.log()->set_high_watermark(Offset(2));
  const auto slice = stage.read(Offset(0), ReadBound::high_watermark);
  EXPECT_EQ(slice->next_offset, Offset(2));
  EXPECT_TRUE(stage.read(Offset(3), ReadBound::high_watermark)->records.empty());
}

TEST(PartitionLog, refuses_reads_outside_the_log) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 2})));
  EXPECT_TRUE(stage.read(Offset(2)));
  EXPECT_EQ(code_of(stage.read(Offset(3))), ErrorCode::offset_out_of_range);
}

TEST(PartitionLog, returns_the_first_batch_even_if_it_is_too_large) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.value_size = 5'000})));
  ASSERT_TRUE(stage.append(make_batch({.value_size = 5'000})));
  const auto always = stage.read(Offset(0), ReadBound::log_end, 100);
  EXPECT_EQ(always->next_offset, Offset(1));
  const auto fits = stage.read(Offset(0), ReadBound::log_end, 100, FirstBatch::if_it_fits);
  EXPECT_TRUE(fits->records.empty());
  EXPECT_TRUE(fits->first_batch_left_out);
}

TEST(PartitionLog, appends_that_wait_together_go_down_together) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  std::vector<std::shared_ptr<std::optional<Result<Appended>>>> waiting;
  for (int i = 0; i < 20; ++i) {
    waiting.push_back(stage.start(
        Stage::append_owned(stage.log(), make_batch({}), Epoch(0), record::Origin::client)));
  }
  ASSERT_TRUE(stage.world().run_until([&] { return waiting.back()->has_value(); }));
  std::set<Offset> offsets;
  for (const auto& one : waiting) offsets.insert(one->value().value().first_offset);
  EXPECT_EQ(offsets.size(), 20u);
  EXPECT_EQ(stage.log()->log_end(), Offset(20));
  EXPECT_EQ(stage.read(Offset(0))->next_offset, Offset(20));
}

TEST(PartitionLog, answers_a_repeated_batch_with_its_first_offsets) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  const BatchShape shape{
      .records = 2, .producer = ProducerId(5), .epoch = ProducerEpoch(0), .sequence = 0};
  ASSERT_TRUE(stage.append(make_batch(shape)));
  const auto again = stage.append(make_batch(shape));
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->duplicate);
  EXPECT_EQ(again->first_offset, Offset(0));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
  BatchShape gap = shape;
  gap.sequence = 9;
  EXPECT_EQ(code_of(stage.append(make_batch(gap))), ErrorCode::out_of_order_sequence_number);
}

TEST(PartitionLog, keeps_producers_over_a_restart) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  BatchShape shape{.records = 2,
                   .timestamp = stage.environment().now_ms(),
                   .producer = ProducerId(5),
                   .epoch = ProducerEpoch(0),
                   .sequence = 0};
  ASSERT_TRUE(stage.append(make_batch(shape)));
  stage.reopen();
  EXPECT_TRUE(stage.exists("00000000000000000002.snapshot"));
  EXPECT_TRUE(stage.append(make_batch(shape))->duplicate);
  shape.sequence = 2;
  EXPECT_FALSE(stage.append(make_batch(shape))->duplicate);
}

TEST(PartitionLog, stamps_the_append_time_where_the_topic_wants_it) {
  Stage stage;
  stage.options.rules.timestamp_type = record::TimestampType::log_append_time;
  ASSERT_TRUE(stage.open());
  const auto appended = stage.append(make_batch({.timestamp = 7}));
  ASSERT_TRUE(appended);
  EXPECT_EQ(appended->log_append_time, stage.environment().now_ms());
  const auto slice = stage.read(Offset(0));
  record::BatchIterator batches(slice->records.view(), record::BatchIterator::Check::crc);
  const auto batch = batches.next();
  ASSERT_TRUE(batch);
  EXPECT_EQ(batch->timestamp_type(), record::TimestampType::log_append_time);
  EXPECT_EQ(batch->max_timestamp(), appended->log_append_time);
}

TEST(PartitionLog, compresses_anew_beside_the_shard_and_looks_again_who_leads) {
  Stage stage;
  stage.options.rules.stored_codec = record::Codec::gzip;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({}), Epoch(1)));
  const auto slice = stage.read(Offset(0));
  ASSERT_TRUE(slice);
  EXPECT_EQ(record::BatchView::parse(slice->records.view())->codec(), record::Codec::gzip);
  const Offset end = stage.log()->log_end();
  Bytes batch = make_batch({});
  const auto late =
      stage.start(stage.log()->append_as_leader({.batches = batch, .leader_epoch = Epoch(1)}));
  EXPECT_FALSE(late->has_value());
  ASSERT_TRUE(stage.run(stage.log()->assign_epoch(Epoch(2))));
  ASSERT_TRUE(stage.world().run_until([&] { return late->has_value(); }));
  EXPECT_EQ((**late).error().code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(stage.log()->log_end(), end);
}

TEST(PartitionLog, recompresses_while_other_kinds_of_work_are_stalled) {
  Stage stage;
  stage.options.rules.stored_codec = record::Codec::gzip;
  ASSERT_TRUE(stage.open());
  for (const runtime::Work work : {runtime::Work::request, runtime::Work::transfer,
                                   runtime::Work::blocking, runtime::Work::background}) {
    stage.machine().faults().work_delays.at(static_cast<std::size_t>(work)) =
        std::chrono::seconds(30);
    stage.process().shard().tasks().spawn(stage.process().disk().compute_for(work, [] {}));
  }
  const Instant began = stage.world().now();
  ASSERT_TRUE(stage.append(make_batch({})));
  EXPECT_LT(stage.world().now() - began, std::chrono::seconds(1));
  stage.world().run_for(std::chrono::minutes(1));
}

TEST(PartitionLog, rolls_by_size_and_reads_across_segments) {
  Stage stage;
  stage.options.roll.segment_bytes = 1'000;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(stage.append(make_batch({.value_size = 300})));
  EXPECT_GT(stage.log()->segment_count(), 5u);
  Offset offset(0);
  while (offset < stage.log()->log_end()) {
    const auto slice = stage.read(offset);
    ASSERT_TRUE(slice);
    ASSERT_GT(slice->next_offset, offset);
    offset = slice->next_offset;
  }
}

TEST(PartitionLog, finds_offsets_by_time) {
  Stage stage;
  stage.options.roll.segment_bytes = 2'000;
  stage.options.index_interval_bytes = 100;
  stage.options.rules.timestamp_after_max_ms = INT64_MAX;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(stage.append(make_batch({.records = 2, .value_size = 100, .timestamp = 10 * i})));
  }
  const auto find = [&](std::int64_t timestamp) {
    return *stage.run(stage.log()->offset_for_timestamp(timestamp, ReadBound::log_end));
  };
  EXPECT_EQ(find(0)->offset, Offset(0));
  EXPECT_EQ(find(55)->offset, Offset(12));
  EXPECT_EQ(find(51)->offset, Offset(11));
  EXPECT_FALSE(find(1'000));
  const auto latest = *stage.run(stage.log()->offset_of_max_timestamp());
  EXPECT_EQ(latest->offset, Offset(79));
  EXPECT_EQ(latest->timestamp, 391);
}

TEST(PartitionLog, finds_offsets_by_time_in_equal_lines) {
  Stage stage;
  stage.options.rules.timestamp_after_max_ms = INT64_MAX;
  ASSERT_TRUE(stage.open());
  record::BatchBuilder batch({.codec = record::Codec::zstd});
  const Bytes line(std::size_t{4} << 20);
  for (int i = 0; i < 3; ++i) batch.append(i, std::nullopt, BytesView(line));
  ASSERT_TRUE(stage.append(batch.build()));
  const auto hit = stage.run(stage.log()->offset_for_timestamp(1, ReadBound::log_end));
  ASSERT_TRUE(hit) << hit.error().why;
  EXPECT_EQ((*hit)->offset, Offset(1));
}

TEST(PartitionLog, truncates_at_a_batch_boundary_and_goes_on) {
  Stage stage;
  stage.options.roll.segment_bytes = 1'000;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(stage.append(make_batch({.records = 2, .value_size = 100}), Epoch(i / 5)));
  }
  const auto before = stage.log()->generation();
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(13))));  // inside [12, 13]
  EXPECT_EQ(stage.log()->log_end(), Offset(12));
  EXPECT_NE(stage.log()->generation(), before);
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(1));
  EXPECT_EQ(stage.append(make_batch({}), Epoch(7))->first_offset, Offset(12));
  stage.reopen();
  EXPECT_EQ(stage.log()->log_end(), Offset(13));
}

TEST(PartitionLog, starts_anew_elsewhere) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 5})));
  ASSERT_TRUE(stage.run(stage.log()->truncate_fully_and_start_at(Offset(100))));
  EXPECT_EQ(stage.log()->log_start(), Offset(100));
  EXPECT_EQ(stage.log()->log_end(), Offset(100));
  EXPECT_EQ(stage.append(make_batch({}))->first_offset, Offset(100));
  stage.reopen();
  EXPECT_EQ(stage.log()->log_start(), Offset(100));
  EXPECT_EQ(stage.log()->log_end(), Offset(101));
}

TEST(PartitionLog, deletes_no_segment_at_or_above_the_high_watermark_L34_I27) {
  Stage stage;
  stage.options.roll.segment_bytes = 1'000;
  stage.options.retention.retention_bytes = 1'500;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(stage.append(make_batch({.value_size = 300})));
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 0u);
  stage.log()->set_high_watermark(Offset(7));
  EXPECT_GT(*stage.run(stage.log()->delete_old_segments()), 0u);
  EXPECT_LE(stage.log()->log_start(), Offset(7));
  EXPECT_GT(stage.log()->log_start(), Offset(0));
  EXPECT_EQ(code_of(stage.read(Offset(0))), ErrorCode::offset_out_of_range);
  EXPECT_TRUE(stage.read(stage.log()->log_start()));
  EXPECT_TRUE(stage.exists("00000000000000000000.log.deleted"));
  stage.process().clock().now();
  stage.process().shard().tasks().spawn(stage.environment().deletes.run());
  stage.world().run_for(std::chrono::minutes(2));
  EXPECT_FALSE(stage.exists("00000000000000000000.log.deleted"));
  stage.process().shard().tasks().cancel();
  stage.world().run_ready();
}

TEST(PartitionLog, deletes_by_time_even_the_active_segment) {
  Stage stage;
  stage.options.retention.retention_ms = 1'000;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.timestamp = stage.environment().now_ms()})));
  stage.log()->set_high_watermark(Offset(1));
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 0u);
  stage.world().run_for(std::chrono::seconds(5));
  EXPECT_EQ(*stage.run(stage.log()->delete_old_segments()), 1u);
  EXPECT_EQ(stage.log()->log_start(), Offset(1));
  EXPECT_EQ(stage.append(make_batch({}))->first_offset, Offset(1));
}

TEST(PartitionLog, moves_its_start_up_to_the_high_watermark_only) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 4})));
  stage.log()->set_high_watermark(Offset(3));
  EXPECT_EQ(code_of(stage.run(stage.log()->advance_log_start(Offset(4)))),
            ErrorCode::offset_out_of_range);
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(2))));
  EXPECT_EQ(code_of(stage.read(Offset(1))), ErrorCode::offset_out_of_range);
  EXPECT_EQ(stage.read(Offset(2))->next_offset, Offset(4));
}

TEST(PartitionLog, refuses_appends_on_a_full_disk_and_goes_on_L35) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.machine().faults().space = 40'000;
  const auto refused = stage.append(make_batch({.value_size = 100'000}));
  EXPECT_EQ(code_of(refused), ErrorCode::kafka_storage_error);
  EXPECT_TRUE(stage.log()->healthy());
  EXPECT_EQ(stage.log()->log_end(), Offset(1));
  EXPECT_EQ(stage.read(Offset(0))->next_offset, Offset(1));
  stage.machine().faults().space.reset();
  EXPECT_EQ(stage.append(make_batch({}))->first_offset, Offset(1));
}

/// A stage on a disk of so many bytes, with the reserve of a real node.
void shrink_disk(Stage& stage, std::uint64_t bytes) {
  stage.kill();
  stage.limits = {};
  stage.boot();
  stage.machine().faults().space = bytes;
  ASSERT_TRUE(stage.open());
}

TEST(PartitionLog, keeps_no_more_than_a_part_of_a_small_disk_from_clients_L35) {
  Stage stage;
  shrink_disk(stage, std::uint64_t{24} << 20);
  const Bytes batch = make_batch({.value_size = 900'000});
  EXPECT_TRUE(stage.append(batch));
  const Bytes large = make_batch({.value_size = std::size_t{19} << 20});
  ASSERT_TRUE(stage.append(large, Epoch(0), record::Origin::coordinator));
  EXPECT_TRUE(stage.append(batch));
  EXPECT_FALSE(stage.health().refuses_clients());
  EXPECT_EQ(code_of(stage.append(batch)), ErrorCode::kafka_storage_error);
  EXPECT_TRUE(stage.health().refuses_clients());
  EXPECT_TRUE(stage.append(batch, Epoch(0), record::Origin::coordinator));
}

TEST(PartitionLog, makes_no_files_for_clients_that_it_has_no_room_for) {
  Stage stage;
  shrink_disk(stage, 1'000'000);
  OpenLog request = stage.request();
  request.directory = std::string(data_directory) + "/new-0";
  request.partition = {"new", PartitionIndex(0)};
  const auto log = PartitionLog::unwritten(stage.environment(), stage.health(), request);
  const Bytes batch = make_batch({.value_size = 900'000});
  const auto refused = stage.run(Stage::append_owned(log, batch, Epoch(0), record::Origin::client));
  EXPECT_EQ(code_of(refused), ErrorCode::kafka_storage_error);
  EXPECT_FALSE(log->on_disk());
  EXPECT_TRUE(
      stage.run(Stage::append_owned(log, make_batch({}), Epoch(0), record::Origin::client)));
  ASSERT_TRUE(stage.run(log->close()));
}

TEST(PartitionLog, goes_on_in_its_headroom_while_the_disk_is_full) {
  Stage stage;
  stage.options.roll.segment_ms = 1'000;
  ASSERT_TRUE(stage.open());
  const auto internal = [&](std::int64_t timestamp) {
    return stage.append(make_batch({.value_size = 1'000, .timestamp = timestamp}), Epoch(0),
                        record::Origin::coordinator);
  };
  ASSERT_TRUE(internal(1'000));
  ASSERT_TRUE(stage.run(stage.log()->keep_headroom(50'000)));
  stage.machine().faults().space = stage.machine().used();
  EXPECT_FALSE(stage.run(stage.log()->keep_headroom(60'000)));
  int taken = 0;
  while (internal(1'000 + 100 * taken)) ++taken;  // also those that should begin a new segment
  EXPECT_GE(taken, 40);
  EXPECT_TRUE(stage.log()->healthy());
  stage.machine().faults().space.reset();
  EXPECT_TRUE(internal(10'000));
}

TEST(PartitionLog, takes_nothing_more_after_a_failed_write_L27) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.machine().faults().fails = [](std::string_view operation, const std::string&) {
    return operation == "write";
  };
  EXPECT_EQ(code_of(stage.append(make_batch({}))), ErrorCode::kafka_storage_error);
  stage.machine().faults().fails = nullptr;
  EXPECT_EQ(code_of(stage.append(make_batch({}))), ErrorCode::kafka_storage_error);
  EXPECT_EQ(code_of(stage.read(Offset(0))), ErrorCode::kafka_storage_error);
  EXPECT_FALSE(stage.health().online());
}

TEST(PartitionLog, outlives_that_its_files_cannot_be_opened_for_a_while) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  OpenFiles& open_files = stage.environment().open_files;
  open_files.set_capacity(1);
  FileSlot another;
  ASSERT_TRUE(
      stage.run(open_files.open(another, stage.process().disk(), "/data/topic-0/partition.metadata",
                                runtime::OpenMode::read)));
  stage.machine().faults().opens = false;
  EXPECT_FALSE(stage.run(stage.log()->flush()));
  EXPECT_FALSE(stage.read(Offset(0)));
  stage.machine().faults().opens = true;
  EXPECT_TRUE(stage.log()->healthy());
  EXPECT_TRUE(stage.run(stage.log()->flush()));
  EXPECT_TRUE(stage.read(Offset(0)));
  EXPECT_EQ(stage.log()->flushed(), Offset(1));
}

/// Where space cannot be reserved, a full disk is found by a write that ends half-way.
TEST(PartitionLog, cuts_off_what_a_refused_append_has_written_L27) {
  const std::string file = "/data/topic-0/00000000000000000000.log";
  Stage stage;
  stage.machine().faults().reserves = false;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  const auto before = stage.machine().content(file);
  stage.machine().faults().space = stage.machine().used() + 500;
  EXPECT_FALSE(stage.append(make_batch({.value_size = 1'000})));
  EXPECT_EQ(stage.machine().content(file), before);
}

TEST(PartitionLog, never_retries_a_failed_flush_L31) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.machine().faults().fails = [](std::string_view operation, const std::string&) {
    return operation == "sync";
  };
  EXPECT_EQ(code_of(stage.run(stage.log()->flush())), ErrorCode::kafka_storage_error);
  stage.machine().faults().fails = nullptr;
  EXPECT_EQ(code_of(stage.run(stage.log()->flush())), ErrorCode::kafka_storage_error);
  EXPECT_EQ(stage.log()->flushed(), Offset(0));
}

TEST(PartitionLog, gives_no_offset_twice_when_appends_race_a_roll_and_a_prefix_cut_L32) {
  Stage stage;
  stage.options.roll.segment_bytes = 700;
  ASSERT_TRUE(stage.open());
  std::vector<std::shared_ptr<std::optional<Result<Appended>>>> appends;
  for (int round = 0; round < 30; ++round) {
    appends.push_back(stage.start(Stage::append_owned(stage.log(), make_batch({.value_size = 200}),
                                                      Epoch(0), record::Origin::client)));
    if (round % 5 == 0) stage.start(stage.log()->roll());
    if (round % 7 == 0) {
      stage.log()->set_high_watermark(stage.log()->log_end());
      stage.start(stage.log()->advance_log_start(stage.log()->log_end()));
      stage.start(stage.log()->delete_old_segments());
    }
  }
  ASSERT_TRUE(stage.world().run_until([&] { return appends.back()->has_value(); }));
  std::set<Offset> offsets;
  for (const auto& append : appends) {
    ASSERT_TRUE(append->has_value()) << "the last append overtook an earlier one";
    ASSERT_TRUE(**append);
    EXPECT_TRUE(offsets.insert((**append)->first_offset).second);
  }
  EXPECT_EQ(stage.log()->log_end(), Offset(30));
  stage.world().run_for(std::chrono::seconds(1));
}

TEST(PartitionLog, holds_little_space_until_it_has_traffic) {
  Stage stage;
  stage.limits.reserved_space = 0;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.machine().faults().space = 64'000;  // 16 KiB were allocated, not 8 MiB
  EXPECT_TRUE(stage.append(make_batch({.value_size = 1'000})));
}

TEST(PartitionLog, takes_replicated_batches_as_they_are) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  Bytes batch = make_batch({.records = 2});
  record::stamp_base_offset(batch, Offset(0));
  record::stamp_leader_epoch(batch, Epoch(9));
  const auto taken = stage.run(stage.log()->append_as_follower(batch));
  ASSERT_TRUE(taken);
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(9));
  EXPECT_EQ(code_of(stage.run(stage.log()->append_as_follower(batch))),
            ErrorCode::corrupt_message);  // it lies below the end now
  record::stamp_base_offset(batch, Offset(2));
  batch.back() ^= std::byte{1};
  EXPECT_EQ(code_of(stage.run(stage.log()->append_as_follower(batch))), ErrorCode::corrupt_message);
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

}  // namespace
}  // namespace cairn::storage::testing
