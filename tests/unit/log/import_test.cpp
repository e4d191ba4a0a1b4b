// SPDX-License-Identifier: Apache-2.0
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

}  // namespace cairn::log::import_test
