// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/log/import.hpp>
#include <cairn/record/control.hpp>

namespace cairn::log::import_test {

Bytes spanning(std::initializer_list<std::pair<std::int64_t, std::int64_t>> ranges) {
  Bytes batches;
  for (const auto& [first, next] : ranges)
    append(batches, record::empty_batch(Offset(first), Offset(next), no_epoch));
  return batches;
}

TEST(Import, skips_the_batches_that_the_log_has) {
  const Bytes batches = spanning({{10, 15}, {15, 20}});
  EXPECT_EQ(first_to_import(batches, Offset(10)), 0U);
  EXPECT_EQ(first_to_import(batches, Offset(15)), record::batch_header_size);
  EXPECT_EQ(first_to_import(batches, Offset(25)), batches.size());
  EXPECT_EQ(first_to_import({}, Offset(25)), 0U);
}

TEST(Import, rejects_a_gap_and_a_batch_across_the_log_end) {
  const Bytes batches = spanning({{10, 15}, {15, 20}});
  EXPECT_EQ(code_of(first_to_import(batches, Offset(9))), ErrorCode::offset_out_of_range);
  EXPECT_EQ(code_of(first_to_import(batches, Offset(17))), ErrorCode::offset_out_of_range);
  EXPECT_EQ(code_of(first_to_import(spanning({{0, 1}, {2, 3}}), Offset(0))),
            ErrorCode::invalid_record);
}

TEST(Import, rejects_markers_corruption_and_more_offsets_than_a_segment_holds) {
  const Bytes marker = record::build_marker_batch({}, ProducerId(1), ProducerEpoch(0), 0);
  EXPECT_EQ(code_of(first_to_import(marker, Offset(0))), ErrorCode::invalid_record);
  Bytes corrupt = spanning({{0, 1}});
  corrupt[record::layout::max_timestamp] ^= std::byte{1};
  EXPECT_EQ(code_of(first_to_import(corrupt, Offset(0))), ErrorCode::corrupt_message);
  const Bytes wide = spanning({{0, most_imported_offsets}, {most_imported_offsets, 1LL << 31}});
  EXPECT_EQ(code_of(first_to_import(wide, Offset(0))), ErrorCode::invalid_record);
}

TEST(Import, rejects_a_batch_whose_header_no_append_could_have_written) {
  const auto code_with = [](Bytes batch, std::size_t at, auto value) {
    store_big_endian(batch.data() + at, value);
    record::stamp_crc(batch);
    return code_of(first_to_import(batch, record::BatchView::parse(batch)->base_offset()));
  };
  namespace layout = record::layout;
  namespace attribute = record::attribute;
  const Bytes plain = spanning({{0, 2}});
  const auto marker = [](record::ControlType type) {
    return record::build_marker_batch({.type = type}, no_producer, no_producer_epoch, 0);
  };
  Bytes commit = marker(record::ControlType::commit);
  store_big_endian(commit.data() + layout::attributes, attribute::control);
  EXPECT_EQ(code_with(plain, layout::record_count, 2), ErrorCode::none);
  EXPECT_EQ(code_with(commit, layout::record_count, 1), ErrorCode::none);
  EXPECT_THAT(
      (std::array{
          code_with(plain, layout::record_count, 3), code_with(plain, layout::record_count, -1),
          code_with(plain, layout::last_offset_delta, -1),
          code_with(plain, layout::base_offset, std::int64_t{-1}),
          code_with(plain, layout::base_offset, std::int64_t{INT64_MAX - 9}),
          code_with(plain, layout::attributes, attribute::transactional),
          code_with(plain, layout::attributes, attribute::codec),
          code_with(commit, layout::record_count, 0),
          code_with(commit, layout::last_offset_delta, 1),
          code_with(commit, layout::attributes, std::int16_t{attribute::control | 1}),
          code_with(commit, layout::records, std::int8_t{2}),
          code_with(marker(record::ControlType::abort), layout::attributes, attribute::control)}),
      ::testing::Each(ErrorCode::invalid_record));
}

}  // namespace cairn::log::import_test
