// SPDX-License-Identifier: Apache-2.0
// Index entries that are wrong, but in order and within their segment, so that the file decodes.
#include <array>
#include <bit>

#include <cairn/log/index.hpp>
#include <cairn/storage/log_tiers.hpp>

#include "cleaner_stage.hpp"
#include "src/storage/log/segment.hpp"

namespace cairn::storage::testing {
namespace {

constexpr const char* first_segment = "/data/topic-0/00000000000000000000.log";
constexpr const char* first_offset_index = "/data/topic-0/00000000000000000000.index";
constexpr const char* first_time_index = "/data/topic-0/00000000000000000000.timeindex";

/// Some timestamps repeat, and some fall. The last one is in a second segment.
constexpr std::array<std::int64_t, 13> timestamps_by_offset{100, 104, 104, 104, 109, 102, 111,
                                                            111, 118, 103, 120, 125, 130};

void write_two_segments(Stage& stage) {
  stage.options.index_interval_bytes = 300;
  ASSERT_TRUE(stage.open());
  for (const std::int64_t timestamp : timestamps_by_offset) {
    if (timestamp == timestamps_by_offset.back()) ASSERT_TRUE(stage.run(stage.log()->roll()));
    // With 256 bytes in a batch, a flipped bit can move an entry to another batch.
    ASSERT_TRUE(stage.append(make_batch({.value_size = 186, .timestamp = timestamp})));
  }
  ASSERT_EQ(stage.log()->files().size(), 256 * timestamps_by_offset.size());
  stage.reopen();
}

/// Each search begins with a fresh start, because an earlier one may have rebuilt the indexes.
void expect_exact_searches(Stage& stage, const char* path, const Bytes& content) {
  for (const std::int64_t time : {100, 104, 105, 111, 112, 119, 125, 126}) {
    stage.reopen();
    stage.machine().damage(path, content);
    const auto* first =
        std::ranges::find_if(timestamps_by_offset, [&](std::int64_t one) { return one >= time; });
    const auto hit = stage.run(stage.log()->offset_for_timestamp(time, ReadBound::log_end));
    ASSERT_TRUE(hit && *hit) << time;
    ASSERT_EQ((*hit)->offset, Offset(first - timestamps_by_offset.begin())) << time;
  }
}

/// Flips each of the lowest `bits` bits of the fields that end at `field_ends` in every entry.
void expect_exact_searches_after_flips(const char* path, std::size_t entry_size,
                                       std::array<std::size_t, 2> field_ends, std::size_t bits) {
  Stage stage;
  ASSERT_NO_FATAL_FAILURE(write_two_segments(stage));
  const Bytes intact = stage.machine().content(path).value();
  ASSERT_GE(intact.size(), 4 * entry_size);
  for (std::size_t entry = 0; entry < intact.size(); entry += entry_size) {
    for (const std::size_t end : field_ends) {
      for (std::size_t bit = 0; bit < bits; ++bit) {
        const std::size_t at = entry + end - 1 - bit / 8;
        Bytes content = intact;
        content[at] ^= std::byte{1} << bit % 8;
        ASSERT_NO_FATAL_FAILURE(expect_exact_searches(stage, path, content))
            << "byte " << at << ", bit " << bit % 8;
      }
    }
  }
}

TEST(WrongIndex, of_offsets_misleads_no_search_by_time_L30) {
  expect_exact_searches_after_flips(first_offset_index, log::OffsetIndex::entry_size, {4, 8}, 11);
}

TEST(WrongIndex, of_times_misleads_no_search_by_time_L30) {
  expect_exact_searches_after_flips(first_time_index, log::TimeIndex::entry_size, {8, 12}, 5);
}

TEST(WrongIndex, of_offsets_hides_no_recent_record_from_retention_L30) {
  Stage stage;
  stage.options.index_interval_bytes = 1;
  stage.options.retention.retention_ms = 3'600'000;
  stage.options.roll.segment_ms = INT64_MAX / 2;
  ASSERT_TRUE(stage.open());
  // The record outlives its file's age, so retention reads only from the indexed position on.
  const std::int64_t soon = stage.environment().now_ms() + 3'000'000;
  for (const std::int64_t time : {std::int64_t{5}, soon, std::int64_t{5}, std::int64_t{5}}) {
    ASSERT_TRUE(stage.append(make_batch({.timestamp = time})));
  }
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.reopen();
  Bytes times = stage.machine().content(first_time_index).value();
  ASSERT_EQ(times.size(), log::TimeIndex::entry_size);
  const auto largest = load_big_endian<std::uint64_t>(times.data());
  store_big_endian(times.data(), largest ^ std::bit_floor(largest));
  stage.machine().damage(first_time_index, times);
  Bytes offsets = stage.machine().content(first_offset_index).value();
  offsets[log::OffsetIndex::entry_size - 1] ^= std::byte{1};
  stage.machine().damage(first_offset_index, offsets);
  stage.world().run_for(std::chrono::minutes(61));
  stage.log()->set_high_watermark(Offset(4));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
}

TEST(WrongIndex, of_another_segment_costs_a_fetch_few_reads) {
  constexpr int batches = 500;
  Stage stage;
  stage.options.index_interval_bytes = 1;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < batches; ++i) ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  stage.reopen();
  log::OffsetIndex foreign(Offset(0));
  for (std::uint32_t i = 1; i < batches; ++i) foreign.append(Offset(i), 7 * i);
  stage.machine().damage(first_offset_index, foreign.encode());
  int reads = 0;
  stage.machine().faults().fails = [&reads](std::string_view operation, const std::string&) {
    reads += operation == "read" ? 1 : 0;
    return false;
  };
  const auto slice = stage.read(Offset(batches - 1));
  stage.machine().faults().fails = nullptr;
  ASSERT_TRUE(slice);
  EXPECT_EQ(slice->next_offset, Offset(batches));
  EXPECT_GT(reads, 0);
  EXPECT_LT(reads, batches / 10);
}

enum class Keys : std::uint8_t { equal, distinct };

/// The time index of the active segment loses its entry for a recent record, and then grows again.
void hide_recent_record(Stage& stage, Keys keys = Keys::equal) {
  stage.options.index_interval_bytes = 1;
  stage.options.roll.segment_ms = INT64_MAX / 2;
  const auto append = [&](std::int64_t time) {
    record::BatchBuilder builder({});
    const std::string name = keys == Keys::equal ? "key" : std::to_string(stage.log()->size());
    builder.append(time, as_bytes(name), as_bytes("value"));
    ASSERT_TRUE(stage.append(builder.build()));
  };
  ASSERT_TRUE(stage.open());
  for (const std::int64_t time : {std::int64_t{5}, std::int64_t{6}, stage.environment().now_ms()})
    append(time);
  append(5);
  ASSERT_TRUE(stage.run(stage.log()->close()));
  Bytes times = stage.machine().content(first_time_index).value();
  ASSERT_EQ(times.size(), 2 * log::TimeIndex::entry_size);
  times.resize(log::TimeIndex::entry_size);
  stage.machine().damage(first_time_index, times);
  stage.log().reset();
  ASSERT_TRUE(stage.open(Offset(4), Offset(0), true));
  for (const std::int64_t time : {7, 8, 9}) append(time);
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.log()->set_high_watermark(Offset(7));
}

TEST(WrongIndex, of_times_that_has_grown_again_expires_no_recent_record_L30) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
  stage.world().run_for(std::chrono::minutes(61));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 1U);
}

TEST(WrongIndex, of_times_expires_no_recent_record_behind_a_corrupt_batch) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage));
  ASSERT_TRUE(stage.append(make_batch({.timestamp = stage.environment().now_ms()})));
  stage.machine().flip_bit(first_segment, record::layout::magic, 6);
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
  EXPECT_EQ(stage.log()->damage().first_corrupt(), Offset(0));
}

TEST(WrongIndex, of_times_expires_nothing_if_the_segment_cannot_be_read) {
  for (int good_reads = 0;; ++good_reads) {
    Stage stage;
    stage.options.retention.retention_ms = 3'600'000;
    ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage));
    int left = good_reads;
    stage.machine().faults().fails = [&left](std::string_view operation, const std::string&) {
      return operation == "read" && left-- == 0;
    };
    const auto deleted = stage.run(stage.log()->delete_old_segments());
    stage.machine().faults().fails = nullptr;
    EXPECT_EQ(deleted.value_or(0), 0U) << good_reads;
    EXPECT_EQ(stage.log()->log_start(), Offset(0)) << good_reads;
    if (left < 0) continue;
    EXPECT_GT(good_reads, 0);
    return;
  }
}

TEST(WrongIndex, of_times_is_checked_again_after_a_truncation) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage));
  ASSERT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(6))));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
}

TEST(WrongIndex, of_times_that_has_grown_again_compacts_no_recent_record_L30) {
  Stage stage;
  stage.options = compacted();
  stage.options.cleaning.min_lag_ms = 3'600'000;
  ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage));
  const std::uint64_t size = stage.log()->size();
  const auto first = stage.run(clean_now(stage.environment(), stage.log()));
  EXPECT_TRUE(!first && is_cleaning_interrupted(first.error()));
  EXPECT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  EXPECT_EQ(stage.log()->size(), size);
  stage.world().run_for(std::chrono::minutes(61));
  EXPECT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  EXPECT_LT(stage.log()->size(), size);
}

TEST(WrongIndex, of_times_is_checked_for_retention_also_after_a_check_for_compaction) {
  Stage stage;
  stage.options = compacted();
  stage.options.deletes_by_policy = true;
  stage.options.retention.retention_ms = 3'600'000;
  stage.options.cleaning.min_lag_ms = 1'000;
  ASSERT_NO_FATAL_FAILURE(hide_recent_record(stage, Keys::distinct));
  stage.world().run_for(std::chrono::seconds(2));
  ASSERT_TRUE(stage.run(clean_now(stage.environment(), stage.log())));
  EXPECT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 0U);
}

TEST(WrongIndex, with_a_future_timestamp_does_not_keep_the_active_segment) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.reopen();
  Bytes times = stage.machine().content(first_time_index).value();
  times[1] |= std::byte{1};
  stage.machine().damage(first_time_index, times);
  stage.log()->set_high_watermark(Offset(1));
  ASSERT_TRUE(stage.run(stage.log()->delete_old_segments()));  // it reads the timestamp
  ASSERT_TRUE(stage.run(stage.log()->delete_old_segments()));
  EXPECT_EQ(stage.log()->log_start(), Offset(1));
}

void date_first_segment_in_future(Stage& stage) {
  ASSERT_NO_FATAL_FAILURE(write_two_segments(stage));
  Bytes times = stage.machine().content(first_time_index).value();
  times[times.size() - log::TimeIndex::entry_size + 1] |= std::byte{1};
  stage.machine().damage(first_time_index, times);
  stage.log()->set_high_watermark(stage.log()->log_end());
}

TEST(WrongIndex, with_a_future_timestamp_does_not_stop_retention) {
  Stage stage;
  stage.options.retention.retention_ms = 3'600'000;
  ASSERT_NO_FATAL_FAILURE(date_first_segment_in_future(stage));
  ASSERT_TRUE(stage.run(stage.log()->delete_old_segments()));  // it reads the timestamp
  ASSERT_TRUE(stage.run(stage.log()->delete_old_segments()));
  EXPECT_EQ(stage.log()->log_start(), stage.log()->log_end());
}

TEST(WrongIndex, with_a_future_timestamp_hides_no_largest_timestamp) {
  Stage stage;
  ASSERT_NO_FATAL_FAILURE(date_first_segment_in_future(stage));
  const auto hit = stage.run(stage.log()->offset_of_max_timestamp());
  ASSERT_TRUE(hit && *hit);
  EXPECT_EQ((*hit)->timestamp, timestamps_by_offset.back());
}

TEST(WrongIndex, with_a_future_timestamp_is_not_uploaded) {
  Stage stage;
  ASSERT_NO_FATAL_FAILURE(date_first_segment_in_future(stage));
  PartitionLog::Tiers tiers(*stage.log());
  EXPECT_EQ(stage.run(tiers.max_timestamp(Offset(0))), 125);
}

TEST(WrongIndex, with_an_offset_beyond_the_log_end_takes_further_entries) {
  Stage stage;
  stage.options.index_interval_bytes = 1;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(stage.append(make_batch({})));
  stage.reopen();
  Bytes offsets = stage.machine().content(first_offset_index).value();
  offsets[offsets.size() - log::OffsetIndex::entry_size + 2] |= std::byte{1};
  stage.machine().damage(first_offset_index, offsets);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(stage.append(make_batch({})));
  stage.reopen();
  const auto index =
      log::OffsetIndex::decode(Offset(0), stage.machine().content(first_offset_index).value());
  ASSERT_TRUE(index);
  EXPECT_EQ(index->last().value_or(log::OffsetPosition()).offset, Offset(5));
}

TEST(RemovedIndex, fails_no_flush) {
  Stage stage;
  stage.options.index_interval_bytes = 1;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_FALSE(stage.log()->files().segments().front()->indexes_synced);
  ASSERT_TRUE(stage.run(stage.process().disk().remove(first_offset_index)));
  EXPECT_TRUE(stage.run(stage.log()->flush()));
  const auto slice = stage.read(Offset(2));
  ASSERT_TRUE(slice);
  EXPECT_EQ(slice->next_offset, Offset(3));
}

TEST(EmptyTimeIndex, of_records_without_timestamps_is_not_rebuilt_at_each_use) {
  Stage stage;
  stage.options.index_interval_bytes = 1;
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(stage.append(make_batch({.timestamp = no_timestamp})));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  Segment& segment = *stage.log()->files().segments().front();
  segment.drop_written_indexes();
  ASSERT_FALSE(segment.has_indexes());
  const std::string directory = stage.log()->directory();
  EXPECT_TRUE(stage.run(segment.indexes(directory)).value()->all_written());
}

}  // namespace
}  // namespace cairn::storage::testing
