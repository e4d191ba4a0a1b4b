// SPDX-License-Identifier: Apache-2.0
// What a point restores of a log.
#include <zlib.h>

#include "backup_stage.hpp"

namespace cairn::backup {

using record::ControlType;

/// Without a key.
Bytes legacy_message(std::uint64_t offset, std::uint8_t magic, std::string_view value) {
  const auto put = [](Bytes& bytes, std::uint64_t number, int width) {
    while (width-- > 0) bytes.push_back(static_cast<Bytes::value_type>(number >> (8 * width)));
  };
  Bytes body, message;
  put(body, magic, 1);
  put(body, 0, 1);
  if (magic == 1) put(body, 1'000, 8);
  put(body, UINT32_MAX, 4);
  put(body, value.size(), 4);
  append(body, as_bytes(value));
  put(message, offset, 8);
  put(message, body.size() + 4, 4);
  put(message, crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size()), 4);
  append(message, body);
  return message;
}

TEST_F(Backup, copies_up_to_the_cut_and_no_further) {
  EXPECT_EQ(take(orders, {batch_of(0, "ab"), batch_of(2, "c")}, 2, 3), CopyStep::done);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {1, "b"}}));
}

TEST_F(Backup, drops_an_aborted_transaction_whose_marker_is_in_a_later_pack_B4) {
  take(orders, {batch_of(0, "a", 7), marker_of(1, 7, ControlType::commit), batch_of(2, "x", 7)}, 3);
  store_pack();
  take(orders,
       {batch_of(3, "b"), marker_of(4, 7, ControlType::abort), batch_of(5, "c", 7),
        marker_of(6, 7, ControlType::commit)},
       7);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {3, "b"}, {5, "c"}}));
}

TEST_F(Backup, drops_a_transaction_that_is_open_at_the_point_B5) {
  take(orders, {batch_of(0, "x", 7), batch_of(1, "a")}, 2);
  const Point open = store_point();
  take(orders, {marker_of(2, 7, ControlType::commit)}, 3);
  EXPECT_EQ(restored(store_point()), (Values{{0, "x"}, {1, "a"}}));
  EXPECT_EQ(restored(open), (Values{{1, "a"}}));
}

TEST_F(Backup, ignores_the_packs_of_an_interrupted_writer_B7) {
  take(orders, {batch_of(0, "x")}, 1);
  store_pack();
  begin_session(2);
  take(orders, {batch_of(0, "a")}, 1);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}}));
}

TEST_F(Backup, continues_an_import_at_the_log_end) {
  take(orders, {batch_of(0, "ab"), batch_of(2, "c")}, 3);
  EXPECT_EQ(restored(store_point(), 2), (Values{{2, "c"}}));
}

TEST_F(Backup, restores_a_log_that_starts_at_a_trillion_inside_a_batch) {
  constexpr std::int64_t far = 1'000'000'000'000;
  recorder.note_starts({{orders, Offset(far + 1)}}, now);
  take(orders, {batch_of(far, "ab")}, far + 2);
  const Point point = store_point();
  EXPECT_EQ(point.state.copies.at(orders).start, Offset(far + 1));
  EXPECT_EQ(restored(point), (Values{{far, "a"}, {far + 1, "b"}}));
}

TEST_F(Backup, advances_over_empty_batches_and_a_gap_at_the_cut) {
  EXPECT_EQ(take(orders, {record::empty_batch(Offset(0), Offset(5), Epoch(1))}, 9),
            CopyStep::advanced);
  EXPECT_EQ(take(orders, {}, 9), CopyStep::waiting);
  EXPECT_EQ(take(orders, {batch_of(12, "z")}, 9, 13), CopyStep::done);
  EXPECT_EQ(restored(store_point()), Values());
}

TEST_F(Backup, converts_no_corrupt_batch_into_progress) {
  Bytes batch = batch_of(0, "a");
  batch.back() ^= std::byte{1};
  const auto step = recorder.take(orders, {.records = batch}, Offset(1), now);
  EXPECT_EQ(code_of(step), ErrorCode::corrupt_message);
  EXPECT_EQ(recorder.copy(orders)->end, Offset(0));
}

TEST_F(Backup, is_not_exact_below_the_high_watermark_of_a_response_with_a_gap_B9) {
  take(orders, {batch_of(1, "b")}, 2, 5);
  EXPECT_THAT(recorder.compacted_past({{orders, Offset(2)}}), testing::ElementsAre(orders));
  EXPECT_THAT(recorder.compacted_past({{orders, Offset(5)}}), testing::IsEmpty());
}

TEST_F(Backup, copies_anew_if_a_tombstone_may_have_expired) {
  take(orders, {batch_of(0, "x")}, 1);
  store_point();
  now += 25h;
  EXPECT_EQ(take(orders, {batch_of(1, "a")}, 2), CopyStep::done) << "nothing was removed";
  EXPECT_EQ(take(orders, {batch_of(3, "b")}, 4), CopyStep::outdated);
  recorder.note_starts({{orders, Offset(0)}}, now);
  take(orders, {batch_of(1, "a"), batch_of(3, "b")}, 4);
  EXPECT_EQ(restored(store_point()), (Values{{1, "a"}, {3, "b"}}));
}

TEST_F(Backup, begins_a_new_copy_of_a_diverged_log_and_keeps_earlier_points) {
  take(orders, {batch_of(0, "ax")}, 2);
  const Point before = store_point();
  EXPECT_EQ(recorder.take(orders, {.diverges = true}, Offset(2), now), CopyStep::outdated);
  recorder.note_starts({{orders, Offset(0)}}, now);
  take(orders, {batch_of(0, "ab")}, 2);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {1, "b"}}));
  EXPECT_EQ(restored(before), (Values{{0, "a"}, {1, "x"}}));
}

TEST_F(Backup, tells_a_log_that_was_rolled_back_by_its_last_batch) {
  take(orders, {batch_of(0, "ab")}, 2);
  const auto repeat = [this](const Bytes& records) {
    const Fetched fetched{
        .high_watermark = Offset(9), .records = records, .repeats_last_batch = true};
    return recorder.take(orders, fetched, Offset(2), now);
  };
  EXPECT_EQ(repeat(batch_of(0, "ab")), CopyStep::done);
  EXPECT_EQ(repeat(batch_of(2, "c")), CopyStep::waiting) << "compaction has removed it";
  EXPECT_EQ(repeat(batch_of(0, "ax")), CopyStep::outdated);
  EXPECT_EQ(repeat(batch_of(1, "bc")), CopyStep::outdated);
}

TEST_F(Backup, restores_messages_of_the_formats_0_and_1) {
  take(orders, {legacy_message(0, 0, "a"), legacy_message(1, 1, "b"), batch_of(2, "c")}, 3);
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {1, "b"}, {2, "c"}}));
}

TEST_F(Backup, leaves_nothing_of_an_earlier_pack_in_reused_memory) {
  take(orders, {batch_of(0, "abc")}, 3);
  store_pack();
  take(orders, {batch_of(3, "d")}, 4);
  packs.push_back(recorder.close_pack(packs.back().bytes).value_or(BuiltPack()));
  EXPECT_EQ(restored(store_point()), (Values{{0, "a"}, {1, "b"}, {2, "c"}, {3, "d"}}));
}

TEST_F(Backup, names_the_offsets_that_retention_deleted_first) {
  take(orders, {batch_of(0, "a")}, 1);
  recorder.note_starts({{orders, Offset(5)}}, now);
  take(orders, {batch_of(5, "b")}, 6);
  const Point point = store_point();
  EXPECT_EQ(restored(point), (Values{{5, "b"}}));
  ASSERT_EQ(point.state.losses.size(), 1U);
  EXPECT_EQ(point.state.losses.begin()->second,
            (Loss{orders, Offset(1), Offset(5), to_timestamp(now)}));
}

TEST_F(Backup, names_a_missing_pack) {
  for (std::int64_t i = 0; i < 3; ++i) {
    take(orders, {batch_of(i, "a")}, i + 1);
    store_pack();
  }
  const Point point = store_point();
  CopyCoverage coverage;
  coverage.add(1, contents_of(packs[0]).front());
  coverage.add(3, contents_of(packs[2]).front());
  const auto hole = coverage.first_hole(point.state.copies.at(orders));
  EXPECT_EQ(explain(orders, hole.value_or(CopyCoverage::Hole()), {{1, {}}, {3, {}}}, {}),
            "the backup lacks the offsets 1 to 1 of orders-0: packs/000000000002-* is missing");
}

TEST_F(Backup, detects_every_flipped_bit_of_a_point_and_of_a_pack) {
  take(orders, {batch_of(0, "a")}, 1);
  store_pack();
  Bytes point = recorder.encode_next({});
  for (std::byte& byte : point) {
    byte ^= std::byte{4};
    EXPECT_EQ(code_of(decode_point(point)), ErrorCode::corrupt_message);
    byte ^= std::byte{4};
  }
  BuiltPack& pack = packs.front();
  const BytesView all = pack.bytes;
  for (std::byte& byte : pack.bytes) {
    byte ^= std::byte{4};
    const auto extents = decode_contents(listed(pack), all.first(pack.name.contents_bytes));
    EXPECT_FALSE(extents && check_extent(extents->front(), all.subspan(pack.name.contents_bytes)));
    byte ^= std::byte{4};
  }
}

TEST_F(Backup, begins_a_chain_after_an_hour_so_that_rare_points_can_be_pruned) {
  store_point();
  EXPECT_FALSE(store_point().header.is_base());
  now += 1h;
  EXPECT_TRUE(store_point().header.is_base());
}

TEST_F(Backup, keeps_the_times_of_points_in_order_when_the_clock_goes_back) {
  const std::int64_t first = store_point().header.time;
  now -= 2h;
  EXPECT_EQ(store_point().header.time, first);
}

}  // namespace cairn::backup
