// SPDX-License-Identifier: Apache-2.0
// Batches whose checksums match, but whose records cannot be used as they are.
#include <gtest/gtest.h>

#include <cairn/protocol/records/control/kraft_version_record.hpp>
#include <cairn/record/control.hpp>

#include "tests/unit/record/batches.hpp"

namespace cairn::record::malformed_test {

using Hex = std::optional<std::string_view>;

Bytes control_batch(Hex key, Hex value, BatchOptions options = {.control = true}) {
  const Bytes key_bytes = testing::from_hex(key.value_or(""));
  const Bytes value_bytes = testing::from_hex(value.value_or(""));
  BatchBuilder builder(options);
  builder.append(1, key ? OptionalBytes(key_bytes) : std::nullopt,
                 value ? OptionalBytes(value_bytes) : std::nullopt);
  return builder.build();
}

template <class T>
Bytes with_field(Bytes batch, std::size_t at, T value) {
  store_big_endian(batch.data() + at, value);
  stamp_crc(batch);
  return batch;
}

TEST(MalformedMarker, ends_no_transaction) {
  constexpr std::string_view commit = "00000001", epoch = "000000000009";
  const Bytes valid = control_batch(commit, epoch);
  EXPECT_EQ(parse_marker_batch(testing::view(valid)),
            (EndTransactionMarker{ControlType::commit, 9}));
  for (const Bytes& batch :
       {control_batch(std::nullopt, epoch), control_batch("0000", epoch),
        control_batch("ffff0001", epoch), control_batch("0000ffff", epoch),
        control_batch(commit, std::nullopt), control_batch(commit, "0000000000"),
        control_batch(commit, "ffff00000009"), control_batch(commit, epoch, {}),
        with_field(valid, layout::record_count, std::int32_t{0}),
        with_field(valid, layout::attributes, std::int16_t{attribute::control | 1})}) {
    EXPECT_FALSE(parse_marker_batch(testing::view(batch))) << testing::to_hex(batch);
  }
}

TEST(MalformedControlRecord, gives_the_quorum_no_value) {
  const auto parsed = [](Hex key, Hex value) {
    const Bytes batch = control_batch(key, value);
    RecordReader reader = RecordReader::open(testing::view(batch)).value();
    return code_of(parse_kraft_version(reader.next().value()));
  };
  constexpr std::string_view key = "00000005";
  EXPECT_EQ(parsed(key, "0000000100"), ErrorCode::none);
  EXPECT_EQ(parsed("00", "0000000100"), ErrorCode::invalid_record);
  for (const Hex value : {Hex(), Hex("00"), Hex("ffff000100"), Hex("0063000100"), Hex("000000")}) {
    EXPECT_EQ(parsed(key, value), ErrorCode::invalid_record) << value.value_or("null");
  }
}

TEST(MalformedBatch, is_not_rewritten_with_a_valid_checksum) {
  const Bytes valid = testing::batch_of({"a", "b"});
  const Bytes not_gzip = with_field(valid, layout::attributes, std::int16_t{1});
  EXPECT_EQ(code_of(recompress(testing::view(not_gzip), Codec::lz4, default_level, {})),
            ErrorCode::corrupt_message);
  for (const std::int32_t count : {1, 3}) {
    const Bytes miscounted = with_field(valid, layout::record_count, count);
    EXPECT_EQ(code_of(renumber(testing::view(miscounted), Codec::lz4, default_level, {})),
              ErrorCode::invalid_record);
  }
}

TEST(MalformedBatch, fails_a_reader_that_stops_at_the_stated_count) {
  const Bytes batch = with_field(testing::batch_of({"a", "b"}), layout::record_count, 1);
  RecordReader reader = RecordReader::open(testing::view(batch)).value();
  EXPECT_TRUE(reader.next());
  EXPECT_EQ(code_of(reader.status()), ErrorCode::invalid_record);
  EXPECT_FALSE(reader.next());
  EXPECT_TRUE(reader.failed());
}

TEST(MalformedBatch, cannot_make_snappy_allocate_more_than_its_bytes_can_hold) {
  for (const std::string_view block : {"ffffffffff", "ffff7f00", "0a0061"}) {
    EXPECT_EQ(code_of(decompress(Codec::snappy, testing::from_hex(block), {})),
              ErrorCode::corrupt_message)
        << block;
  }
}

TEST(Decompression, applies_its_limit_to_every_codec) {
  const Bytes plain(100'000, std::byte{'a'});
  for (const Codec codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
    Bytes stored;
    compress(codec, default_level, plain, stored);
    EXPECT_EQ(decompress(codec, stored, {.max_output = plain.size()}), plain);
    for (const std::size_t limit : {std::size_t{10}, plain.size() - 1}) {
      EXPECT_EQ(code_of(decompress(codec, stored, {.max_output = limit})),
                ErrorCode::message_too_large);
    }
  }
}

TEST(RecordHeaders, return_from_a_batch_with_null_and_empty_apart) {
  const std::vector<Header> headers = {{"a", as_bytes("1")}, {"a", BytesView()}, {"a", {}}};
  BatchBuilder builder;
  builder.append(1, {}, {}, headers);
  const Bytes bytes = builder.build();
  const BatchView batch = testing::view(bytes);
  EXPECT_EQ(batch.magic(), magic_v2);
  EXPECT_EQ(static_cast<std::size_t>(batch.length()), bytes.size() - log_overhead);
  RecordReader reader = RecordReader::open(batch).value();
  const HeaderList read = reader.next().value().headers;
  EXPECT_EQ(read.to_vector(), headers);
  EXPECT_EQ(testing::to_hex(read.bytes()), "02610231026100026101");
  HeaderList::Iterator second = read.begin();
  second++;
  EXPECT_NE(*second, headers[0]);
  EXPECT_NE(*second, headers[2]);
  EXPECT_NE(*second, (Header{"b", BytesView()}));
}

}  // namespace cairn::record::malformed_test
