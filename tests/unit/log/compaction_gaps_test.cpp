// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/log/compaction_gaps.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::log::compaction_gaps_test {

/// A batch with `records` of the offsets from `first` to `last`.
Bytes batch_of(std::int64_t first, std::int32_t last, std::int32_t records) {
  record::BatchBuilder builder;
  for (std::int64_t i = first; i <= last; ++i) builder.append(0, as_bytes("key"), as_bytes(""));
  Bytes batch = builder.build();
  record::stamp_base_offset(batch, Offset(first));
  store_big_endian(batch.data() + record::layout::record_count, records);
  return batch;
}

TEST(CompactionGaps, are_absent_from_consecutive_records) {
  Bytes batches = batch_of(10, 12, 3);
  append(batches, batch_of(13, 13, 1));
  EXPECT_EQ(end_of_gaps(batches, Offset(10), Offset(100)), std::nullopt);
}

TEST(CompactionGaps, lie_before_and_between_batches) {
  Bytes batches = batch_of(10, 12, 3);
  EXPECT_EQ(end_of_gaps(batches, Offset(9), Offset(100)), Offset(10));
  append(batches, batch_of(20, 20, 1));
  EXPECT_EQ(end_of_gaps(batches, Offset(10), Offset(100)), Offset(20));
  EXPECT_EQ(end_of_gaps(batches, Offset(10), Offset(14)), Offset(14));
  EXPECT_EQ(end_of_gaps(batches, Offset(10), Offset(13)), std::nullopt);
}

TEST(CompactionGaps, lie_inside_a_batch_that_lost_records) {
  EXPECT_EQ(end_of_gaps(batch_of(10, 12, 2), Offset(10), Offset(100)), Offset(13));
  EXPECT_EQ(end_of_gaps(batch_of(10, 10, 0), Offset(10), Offset(11)), Offset(11));
  EXPECT_EQ(end_of_gaps(batch_of(10, 10, 0), Offset(10), Offset(10)), std::nullopt);
}

}  // namespace cairn::log::compaction_gaps_test
