// SPDX-License-Identifier: Apache-2.0
// The batches that a restore imports, and how a broker divides and keeps them.
#include "backup_stage.hpp"

namespace cairn::backup::restored_log_test {

using testing::ElementsAre;
using enum record::ControlType;

Bytes joined(const std::vector<Bytes>& batches) {
  Bytes all;
  for (const Bytes& batch : batches) append(all, batch);
  return all;
}

Bytes imported(const Copy& copy, const std::vector<Bytes>& batches, std::int64_t advance = 0) {
  PlainLog plain(copy, {}, Offset(0));
  EXPECT_TRUE(plain.add({.to = copy.end}, joined(batches)));
  EXPECT_TRUE(plain.finish(advance));
  Bytes all;
  for (const PlainLog::Chunk& chunk : plain.chunks()) {
    EXPECT_EQ(log::first_to_import(chunk.batches, chunk.from), 0U);
    append(all, chunk.batches);
  }
  return all;
}

/// Each batch as KIND FIRST-NEXT @TIMESTAMP, and ! for a delete horizon.
std::vector<std::string> shape_of(BytesView batches) {
  std::vector<std::string> shape;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    const char* kind = batch->record_count() == 0 ? "gap" : "data";
    shape.push_back(fmt::format("{} {}-{} @{}{}", batch->is_control() ? "marker" : kind,
                                batch->base_offset(), batch->next_offset(), batch->max_timestamp(),
                                batch->has_delete_horizon() ? "!" : ""));
  }
  return shape;
}

Bytes batch_at(std::int64_t offset, std::int64_t timestamp) {
  record::BatchBuilder builder({.base_offset = Offset(offset)});
  builder.append(timestamp, std::nullopt, as_bytes(std::string_view("x")));
  return builder.build();
}

TEST(RestoredLog, keeps_markers_without_their_producers) {
  const Bytes log = imported({.end = Offset(4)}, {batch_of(0, "a", 7), marker_of(1, 7, commit),
                                                  marker_of(2, 8, abort), marker_of(3, 9, abort)});
  EXPECT_THAT(shape_of(log), ElementsAre("data 0-1 @1000", "marker 1-2 @1000!", "marker 2-3 @1000!",
                                         "marker 3-4 @1000"));
  EXPECT_THAT(shape_of(without_markers(log).value()),
              ElementsAre("data 0-1 @1000", "gap 1-2 @-1", "gap 2-3 @-1", "gap 3-4 @-1"));
  EXPECT_FALSE(without_markers(batch_of(0, "a")));
}

TEST(RestoredLog, ends_with_a_record_or_a_marker_RST3) {
  const Copy open{.end = Offset(4), .open_transactions = {{ProducerId(7), Offset(1)}}};
  EXPECT_THAT(shape_of(imported(open, {batch_of(0, "a"), batch_of(1, "bcd", 7)})),
              ElementsAre("data 0-1 @1000", "gap 1-3 @999", "marker 3-4 @1000"));
  EXPECT_THAT(shape_of(imported({.end = Offset(1)}, {batch_of(0, "a")}, 9)),
              ElementsAre("data 0-1 @1000", "gap 1-9 @999", "marker 9-10 @1000"));
  EXPECT_THAT(shape_of(imported({.end = Offset(1)}, {batch_of(0, "a")})),
              ElementsAre("data 0-1 @1000"));
  EXPECT_THAT(shape_of(imported({.start = Offset(5), .end = Offset(5)}, {})),
              ElementsAre("gap 0-5 @-1"));
}

TEST(RestoredLog, begins_the_delete_horizon_of_a_tombstone_again_RST2) {
  Bytes cleaned = batch_of(0, "a");
  store_big_endian(cleaned.data() + record::layout::attributes, record::attribute::delete_horizon);
  record::stamp_crc(cleaned);
  EXPECT_THAT(shape_of(imported({.end = Offset(1)}, {cleaned})), ElementsAre("data 0-1 @1000"));
}

TEST(RestoredLog, rolls_by_the_time_of_its_records_after_a_trimmed_start) {
  const Bytes log =
      imported({.start = Offset(4), .end = Offset(8)},
               {batch_at(4, 100), batch_at(5, 150), batch_at(6, 250), batch_at(7, 400)});
  const std::size_t one = batch_at(0, 0).size(), gap = record::batch_header_size;
  EXPECT_THAT(log::import_parts(log, {}, {.segment_ms = 100}, false),
              ElementsAre(gap + (2 * one), one, one));
  EXPECT_THAT(log::import_parts(log, {}, {.segment_ms = 100}, true),
              ElementsAre(gap + (3 * one), one));
  const log::ActiveSegment nearly_full{Offset(0), 1'000 - static_cast<std::int64_t>(gap + one)};
  EXPECT_THAT(log::import_parts(log, nearly_full, {.segment_bytes = 1'000}, false),
              ElementsAre(gap + one, 3 * one));
}

TEST(RestoredLog, keeps_long_expired_records_with_later_ones_RST9) {
  constexpr std::int64_t hour = 3'600'000;
  EXPECT_TRUE(log::joins_later_records(0, hour, 2 * hour));
  EXPECT_FALSE(log::joins_later_records(0, hour, hour + 60'000));
  EXPECT_FALSE(log::joins_later_records(0, -1, 2 * hour));
}

}  // namespace cairn::backup::restored_log_test
