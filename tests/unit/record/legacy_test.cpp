// SPDX-License-Identifier: Apache-2.0
// Message sets of magic 0 and 1 that are malformed although their checksums match, and the rare
// forms that old brokers stored.
#include <gtest/gtest.h>
#include <lz4frame.h>
#include <zlib.h>

#include <cairn/record/legacy.hpp>

#include "tests/unit/record/batches.hpp"

namespace cairn::record::legacy_test {

constexpr std::uint8_t gzip = 1, lz4 = 3, append_time = 8;
using Lines = std::vector<std::string>;

template <class T>
Bytes number(T value) {
  Bytes bytes(sizeof value);
  store_big_endian(bytes.data(), value);
  return bytes;
}

Bytes joined(std::initializer_list<BytesView> parts) {
  Bytes bytes;
  for (const BytesView part : parts) append(bytes, part);
  return bytes;
}

Bytes field(BytesView content) {
  return joined({number(static_cast<std::int32_t>(content.size())), content});
}

Bytes null() { return number(std::int32_t{-1}); }

struct Front {
  std::int64_t offset = 0;
  std::int8_t magic = 1;
  std::uint8_t attributes = 0;
  std::int64_t timestamp = 1000;
};

/// `rest` is what follows the attributes.
Bytes sealed(const Front& front, BytesView rest) {
  const Bytes body = joined({number(front.magic), number(front.attributes), rest});
  const auto crc = crc32(0, reinterpret_cast<const Bytef*>(body.data()),  // NOLINT: zlib's type
                         static_cast<uInt>(body.size()));
  return joined(
      {number(front.offset), field(joined({number(static_cast<std::uint32_t>(crc)), body}))});
}

Bytes message(const Front& front, BytesView value = as_bytes("v")) {
  const Bytes timestamp = front.magic == 0 ? Bytes() : number(front.timestamp);
  return sealed(front, joined({timestamp, null(), field(value)}));
}

Bytes wrapper(Front front, BytesView inner) {
  Bytes value;
  compress(Codec::gzip, default_level, inner, value);
  front.attributes |= gzip;
  return message(front, value);
}

Lines converted(BytesView bytes) {
  const Result<Bytes> batch = up_convert(bytes);
  return batch ? testing::lines_of(testing::view(*batch)) : Lines{batch.error().message()};
}

TEST(LegacyMessage, takes_the_append_time_of_its_wrapper) {
  const Bytes inner = joined({message({.offset = 0}), message({.offset = 2, .timestamp = 1001})});
  const Bytes stored = wrapper({.offset = 12, .attributes = append_time, .timestamp = 5000}, inner);
  EXPECT_EQ(converted(stored), (Lines{"10|5000|null|v", "12|5000|null|v"}));
  EXPECT_EQ(testing::view(up_convert(stored).value()).timestamp_type(),
            TimestampType::log_append_time);
}

TEST(LegacyMessage, keeps_its_timestamp_in_a_wrapper_with_create_time) {
  const Bytes inner =
      joined({message({.offset = 0, .attributes = append_time}),
              message({.offset = 1, .attributes = append_time, .timestamp = 1001})});
  EXPECT_EQ(converted(wrapper({.offset = 1}, inner)), (Lines{"0|1000|null|v", "1|1001|null|v"}));
}

TEST(LegacyMessage, opens_an_lz4_frame_with_a_content_size_and_the_wrong_checksum_of_magic_0) {
  const Bytes inner = message({.offset = 7, .magic = 0});
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.contentSize = inner.size();
  Bytes frame(LZ4F_compressFrameBound(inner.size(), &preferences));
  frame.resize(
      LZ4F_compressFrame(frame.data(), frame.size(), inner.data(), inner.size(), &preferences));
  constexpr std::size_t header_checksum = 14;
  frame[header_checksum] ^= std::byte{1};
  EXPECT_EQ(converted(message({.offset = 7, .magic = 0, .attributes = lz4}, frame)),
            Lines{"7|-1|null|v"});
}

TEST(LegacyMessage, yields_no_record_if_any_part_is_malformed) {
  const Bytes one = message({}), time = number(std::int64_t{1});
  const BytesView cut = BytesView(one).first(one.size() - 1);
  const auto old = [](std::int64_t offset) { return message({.offset = offset, .magic = 0}); };
  const std::vector<std::pair<Bytes, std::string_view>> cases = {
      {to_bytes(cut), "truncated"},
      {sealed({}, joined({time, null()})), "truncated"},
      {sealed({}, joined({time, number(9), null()})), "beyond its message"},
      {sealed({}, joined({time, null(), null(), null()})), "trailing bytes"},
      {sealed({.magic = 0}, null()), "invalid size"},
      {message({.magic = 3}), "magic 0 or 1"},
      {message({.attributes = 4}), "unknown compression codec"},
      {sealed({.attributes = gzip}, joined({time, null(), null()})), "is empty"},
      {message({.attributes = gzip}, as_bytes("no gzip")), "gzip"},
      {message({.magic = 0, .attributes = lz4}, as_bytes("short")), "lz4"},
      {message({.magic = 0, .attributes = lz4}, testing::from_hex("04224d1868400000")), "lz4"},
      {wrapper({}, {}), "missing or truncated"},
      {wrapper({}, joined({one, cut})), "missing or truncated"},
      {wrapper({}, joined({one, message({.magic = 3})})), "magic 0 or 1"},
      {wrapper({}, wrapper({}, one)), "is compressed"},
      {wrapper({}, old(0)), "wrong magic"},
      {wrapper({.magic = 0}, joined({old(5), old(5)})), "out of order"},
      {wrapper({.magic = 0}, joined({old(0), old(INT32_MAX)})), "out of order or range"},
      {wrapper({.magic = 0}, joined({old(INT64_MIN), old(1)})), "out of order or range"},
      {wrapper({.offset = 0}, joined({one, message({.offset = 1})})), "out of order or range"}};
  for (const auto& [bytes, why] : cases) {
    SCOPED_TRACE(testing::to_hex(bytes));
    const Result<Bytes> batch = up_convert(bytes);
    EXPECT_EQ(code_of(batch), ErrorCode::corrupt_message);
    EXPECT_TRUE(converted(bytes).front().contains(why)) << converted(bytes).front();
    EXPECT_EQ(up_convert_all(bytes), bytes) << "the client must see the corruption";
  }
}

TEST(LegacyMessage, is_not_found_behind_a_cut_batch_or_at_a_negative_offset) {
  const Bytes batch = testing::batch_of({"a"});
  EXPECT_TRUE(holds_legacy(joined({batch, message({})})));
  EXPECT_FALSE(holds_legacy(BytesView(batch).first(batch.size() - 1)));
  const Bytes negative = message({.offset = -1});
  EXPECT_FALSE(holds_legacy(negative));
  EXPECT_EQ(up_convert_all(negative), negative);
}

}  // namespace cairn::record::legacy_test
