// SPDX-License-Identifier: Apache-2.0
// Checkpoints, snapshots and offsets that a log directory may hold, and that are never misread.
#include <gtest/gtest.h>

#include <cairn/base/crc32c.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/log/recovery.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::log::malformed_files_test {

TEST(CheckpointLines, are_read_as_an_editor_saves_them) {
  const std::vector<PartitionOffset> expected = {{{"t", PartitionIndex(1)}, Offset(25)}};
  EXPECT_EQ(decode_offset_checkpoint(as_bytes("0\r\n1\r\nt 1 25\r\n")), expected);
  const TopicId id{.high = 1, .low = 2};
  const std::string metadata = fmt::format("version: 0 \r\ntopic_id: {}  \r\n", id.text());
  EXPECT_EQ(decode_partition_metadata(as_bytes(metadata)), id);
}

TEST(CheckpointLines, void_the_file_if_one_is_malformed) {
  for (const std::string_view line : {" 1 25", "t x 25", "t -1 25", "t 1", "t 1 25 7"}) {
    const std::string file = fmt::format("0\n2\nu 0 0\n{}\n", line);
    EXPECT_FALSE(decode_offset_checkpoint(as_bytes(file))) << line;
  }
  for (const std::string_view line : {"x 25", "-1 25", "1", "1 -25", "1 25 7"}) {
    const std::string file = fmt::format("0\n2\n0 0\n{}\n", line);
    EXPECT_FALSE(decode_epoch_checkpoint(as_bytes(file))) << line;
  }
}

TEST(ProducerSnapshotCount, must_match_the_size_although_the_checksum_does) {
  constexpr std::size_t crc_at = 2, count_at = 6;
  for (const std::int32_t count : {-1, 0, 1, 2, INT32_MAX}) {
    Bytes file = encode_producer_snapshot(std::vector<ProducerEntry>(1));
    store_big_endian(file.data() + count_at, count);
    store_big_endian(file.data() + crc_at, crc32c(BytesView(file).subspan(count_at)));
    EXPECT_EQ(decode_producer_snapshot(file).has_value(), count == 1) << count;
  }
}

TEST(BatchOffsets, must_fit_the_index_and_leave_room_for_a_later_batch) {
  const auto fault = [](std::int64_t segment, std::int64_t first, std::int64_t count) {
    const Bytes batch = record::empty_batch(Offset(first), Offset(first + count), no_epoch);
    return check_offsets(record::BatchView::parse(batch).value(), Offset(segment), Offset(first));
  };
  EXPECT_EQ(fault(0, INT32_MAX, 1), ScanFault::none);
  EXPECT_EQ(fault(0, INT32_MAX, 2), ScanFault::outside);
  EXPECT_EQ(fault(INT64_MAX - 9, INT64_MAX - 9, 1), ScanFault::outside);
}

}  // namespace cairn::log::malformed_files_test
