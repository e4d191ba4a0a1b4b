// SPDX-License-Identifier: Apache-2.0
// Objects and fetched batches whose checksums match, but whose content cannot be right.
#include "backup_stage.hpp"
#include "encoding.hpp"

namespace cairn::backup::malformed_objects_test {
namespace {

using testing::HasSubstr;

using MalformedBackup = Backup;

/// `object` with another format or a shorter body, and the checksum of that.
Bytes resealed(BytesView object, Format format, std::size_t body_bytes) {
  const std::string_view magic = as_text(object.first(8));
  return seal(magic, {format, unseal(magic, object).value().body.first(body_bytes)});
}

TEST_F(MalformedBackup, has_no_point_with_impossible_numbers_or_times) {
  const PointHeader sound{.number = 400, .base = 400};
  ASSERT_TRUE(decode_point(encode_point(sound, {})));
  const std::vector<void (*)(PointHeader&, Changes&)> changes{
      [](PointHeader& one, Changes&) { one.base = 0; },
      [](PointHeader& one, Changes&) { one.base = 401; },
      [](PointHeader& one, Changes&) { one.base = 400 - longest_chain; },
      [](PointHeader& one, Changes&) { one.last_exact.point = 401; },
      [](PointHeader& one, Changes&) { one.last_whole.point = 401; },
      [](PointHeader& one, Changes&) { one.time = -1; },
      [](PointHeader& one, Changes&) { one.last_exact.time = INT64_MAX; },
      [](PointHeader& one, Changes&) { one.last_whole.time = -1; },
      [](PointHeader&, Changes& rows) { rows.copies[orders] = Copy{.start = no_offset}; },
      [](PointHeader&, Changes& rows) { rows.copies[orders] = Copy{.start = Offset(1)}; },
      [](PointHeader&, Changes& rows) { rows.renewals[orders] = Copy{.begun = -1}; }};
  for (const auto change : changes) {
    PointHeader header = sound;
    Changes rows;
    change(header, rows);
    EXPECT_EQ(code_of(decode_point(encode_point(header, rows))), ErrorCode::corrupt_message);
  }
}

TEST_F(MalformedBackup, has_no_object_that_is_cut_short_or_of_a_later_format) {
  take(orders, {batch_of(0, "ab")}, 2);
  store_pack();
  const Bytes point = recorder.encode_next({.flaws = {"a", "b"}});
  const BytesView contents = BytesView(packs[0].bytes).first(packs[0].name.contents_bytes);
  constexpr std::size_t frame_bytes = 13;
  for (std::size_t size = 0; size < point.size() - frame_bytes; ++size)
    EXPECT_FALSE(decode_point(resealed(point, Format::two, size))) << size;
  for (std::size_t size = 0; size < contents.size() - frame_bytes; ++size)
    EXPECT_FALSE(decode_contents(listed(packs[0]), resealed(contents, Format::two, size))) << size;
  EXPECT_EQ(code_of(decode_point(contents)), ErrorCode::corrupt_message);
  EXPECT_EQ(code_of(decode_point({})), ErrorCode::corrupt_message);
  Bytes later = point;
  later.resize(later.size() - 4);
  later[8] = std::byte{3};
  const std::uint32_t checksum = crc32c(later);
  later.resize(point.size());
  store_big_endian(later.data() + later.size() - 4, checksum);
  EXPECT_EQ(code_of(decode_point(later)), ErrorCode::unsupported_version);
}

TEST_F(MalformedBackup, has_no_pack_under_another_name) {
  take(orders, {batch_of(0, "ab")}, 2);
  store_pack();
  ListedPack renamed = listed(packs[0]);
  ++renamed.name.number;
  const BytesView contents = BytesView(packs[0].bytes).first(renamed.name.contents_bytes);
  EXPECT_THAT(decode_contents(renamed, contents).error().message(), HasSubstr("another name"));
  EXPECT_FALSE(PackName::parse(PackName{.number = 1, .merged = 2}.text()));
}

TEST_F(MalformedBackup, continues_no_chain_with_the_point_of_another_writer) {
  Point point{.header = {.number = 2, .base = 1}, .checksum = 7};
  EXPECT_FALSE(point.advance({.header = {.number = 3, .base = 2, .previous_checksum = 7}}));
  EXPECT_FALSE(point.advance({.header = {.number = 3, .base = 1, .previous_checksum = 8}}));
  EXPECT_TRUE(point.advance({.header = {.number = 3, .base = 1, .previous_checksum = 7}}));
}

TEST_F(MalformedBackup, is_not_restored_with_a_gap_or_with_batches_outside_their_extent) {
  const Copy copy{.end = Offset(4)};
  const auto error_of = [&copy](int from, int to, const Bytes& batch, int imported = 0) {
    PlainLog log(copy, {}, Offset(imported));
    Result<> done = log.add({.from = Offset(from), .to = Offset(to)}, batch);
    if (done) done = log.finish(0);
    return std::string(done ? "" : done.error().message());
  };
  EXPECT_EQ(error_of(0, 4, batch_of(0, "abcd")), "");
  EXPECT_THAT(error_of(1, 4, batch_of(1, "bcd")), HasSubstr("lacks records"));
  EXPECT_THAT(error_of(0, 3, batch_of(0, "abc")), HasSubstr("lacks records"));
  for (const int base : {-1, 3, 4})
    EXPECT_THAT(error_of(0, 4, batch_of(base, "ab")), HasSubstr("outside its extent"));
  EXPECT_THAT(error_of(0, 4, batch_of(0, "abcd"), 2), HasSubstr("ends inside a batch"));
}

TEST_F(MalformedBackup, takes_no_batches_whose_offsets_fall) {
  Bytes records = batch_of(0, "ab");
  append(records, batch_of(1, "cd"));
  const Fetched fetched{.high_watermark = Offset(9), .records = records};
  EXPECT_EQ(code_of(recorder.take(orders, fetched, Offset(9), now)), ErrorCode::corrupt_message);
  EXPECT_EQ(recorder.copy(orders)->end, Offset(0));
}

TEST_F(MalformedBackup, proves_no_cut_and_skips_no_commit_after_a_record_that_it_cannot_parse) {
  record::BatchBuilder builder({.base_offset = Offset(0), .leader_epoch = Epoch(1)});
  builder.append(1'000, std::nullopt, as_bytes("without a key"));
  builder.append(1'000, BytesView(Bytes(2)), as_bytes("?"));
  const std::string_view key_of_commit("\0\1\0\1g\0\1t\0\0\0\0", 12);
  builder.append(1'000, as_bytes(key_of_commit), as_bytes("?"));
  const Bytes batch = builder.build();
  CommitWatch watch;
  watch.read(record::BatchView::trusted(batch));
  EXPECT_FALSE(watch.is_quiet_since(Offset(9)));
  EXPECT_FALSE(
      recorder.take(offsets_log, {.high_watermark = Offset(3), .records = batch}, Offset(3), now));
  EXPECT_EQ(recorder.copy(offsets_log)->end, Offset(0));
}

}  // namespace
}  // namespace cairn::backup::malformed_objects_test
