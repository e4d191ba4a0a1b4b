// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/record/validation.hpp>

#include "tests/unit/record/batches.hpp"

namespace cairn::record {
namespace {

using namespace testing;

constexpr std::int64_t now = 1'000'000;

ProduceRules rules() { return {.now_ms = now}; }

Bytes changed(Bytes bytes, auto change) {
  change(bytes);
  stamp_crc(bytes);
  return bytes;
}

TEST(ProduceValidation, a_good_batch_passes_as_it_is) {
  for (Codec codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
    const Bytes bytes = batch_of({"a", "b", "c"}, {.codec = codec}, now);
    const auto produced = validate_produced(bytes, rules());
    ASSERT_TRUE(produced) << produced.error().why;
    EXPECT_EQ(produced->record_count, 3);
    EXPECT_EQ(produced->max_timestamp, now + 2);
    EXPECT_FALSE(produced->restamp);
    EXPECT_FALSE(produced->recompress);
  }
}

TEST(ProduceValidation, there_is_exactly_one_batch_a_partition) {
  EXPECT_EQ(code_of(validate_produced({}, rules())), ErrorCode::invalid_record);
  const Bytes one = batch_of({"a"});
  Bytes two = one;
  append(two, one);
  EXPECT_EQ(code_of(validate_produced(two, rules())), ErrorCode::invalid_record);
  EXPECT_EQ(code_of(validate_produced(BytesView(one).first(one.size() - 1), rules())),
            ErrorCode::invalid_record);
}

// What Kafka 4.3.1 answered to the same bytes.
TEST(ProduceValidation, passes_over_bytes_behind_the_batch_that_are_no_other) {
  const Bytes one = batch_of({"a"});
  const auto with = [&one](std::size_t count, char filler) {
    Bytes bytes = one;
    bytes.resize(one.size() + count, static_cast<std::byte>(filler));
    return validate_produced(bytes, rules());
  };
  for (const std::size_t count : {1, 11, 16}) {
    const auto produced = with(count, 'x');
    ASSERT_TRUE(produced) << count;
    EXPECT_EQ(produced->batch.size(), one.size());
  }
  Bytes cut_second = one;
  append(cut_second, BytesView(one).first(one.size() - 1));
  EXPECT_TRUE(validate_produced(cut_second, rules()));
  EXPECT_EQ(code_of(with(17, 'x')), ErrorCode::corrupt_message) << "no batch has that magic";
  EXPECT_EQ(code_of(with(12, '\0')), ErrorCode::corrupt_message) << "no batch is that short";
}

TEST(ProduceValidation, junk_is_a_corrupt_message) {
  for (const char filler : {'j', '\0', '\xff'}) {
    const Bytes junk(80, static_cast<std::byte>(filler));
    EXPECT_EQ(code_of(validate_produced(junk, rules())), ErrorCode::corrupt_message) << filler;
  }
  EXPECT_EQ(code_of(validate_produced(as_bytes("abc"), rules())), ErrorCode::invalid_record);
}

TEST(ProduceValidation, damage_is_corrupt_message) {
  Bytes bytes = batch_of({"a"});
  bytes.back() ^= std::byte{1};
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::corrupt_message);
  bytes = batch_of({"a"});
  store_big_endian(bytes.data() + layout::length, 3);
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::corrupt_message);
}

TEST(ProduceValidation, old_magics_are_refused) {
  Bytes bytes = batch_of({"a"});
  bytes[layout::magic] = std::byte{1};
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::invalid_record);
  bytes[layout::magic] = std::byte{3};
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::corrupt_message);
}

TEST(ProduceValidation, sizes_are_bounded_by_topic_and_segment) {
  const Bytes bytes = batch_of({"a"});
  ProduceRules small = rules();
  small.max_message_bytes = bytes.size();
  EXPECT_TRUE(validate_produced(bytes, small));
  small.max_message_bytes = bytes.size() - 1;
  EXPECT_EQ(code_of(validate_produced(bytes, small)), ErrorCode::message_too_large);
  ProduceRules segment = rules();
  segment.segment_bytes = bytes.size() - 1;
  EXPECT_EQ(code_of(validate_produced(bytes, segment)), ErrorCode::record_list_too_large);
}

TEST(ProduceValidation, counts_and_offsets_must_agree) {
  const Bytes good = batch_of({"a", "b"});
  const auto refused = [&](std::size_t field, std::int32_t value) {
    return code_of(validate_produced(
        changed(good, [&](Bytes& b) { store_big_endian(b.data() + field, value); }), rules()));
  };
  EXPECT_EQ(refused(layout::record_count, 3), ErrorCode::invalid_record);
  EXPECT_EQ(refused(layout::record_count, 1), ErrorCode::invalid_record);
  EXPECT_EQ(refused(layout::last_offset_delta, 5), ErrorCode::invalid_record);
  EXPECT_EQ(refused(layout::last_offset_delta, -1), ErrorCode::invalid_record);
  EXPECT_EQ(refused(layout::last_offset_delta, std::numeric_limits<std::int32_t>::max()),
            ErrorCode::invalid_record);
  EXPECT_EQ(code_of(validate_produced(batch_of({"a"}, {.base_offset = Offset(1)}), rules())),
            ErrorCode::invalid_record);
}

TEST(ProduceValidation, offset_deltas_count_up_from_0_without_gaps) {
  BatchBuilder builder;
  builder.append_at(Offset(0), now, as_bytes("k"), {});
  builder.append_at(Offset(2), now, as_bytes("k"), {});
  const Bytes bytes = changed(
      builder.build(), [](Bytes& b) { store_big_endian(b.data() + layout::last_offset_delta, 1); });
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::invalid_record);
}

TEST(ProduceValidation, only_coordinators_write_control_batches) {
  BatchOptions options;
  options.producer_id = ProducerId(1);
  options.producer_epoch = ProducerEpoch(0);
  options.transactional = true;
  options.control = true;
  const Bytes bytes = batch_of({"a"}, options, now);
  EXPECT_EQ(code_of(validate_produced(bytes, rules())), ErrorCode::invalid_record);
  ProduceRules coordinator = rules();
  coordinator.origin = Origin::coordinator;
  EXPECT_TRUE(validate_produced(bytes, coordinator));
}

TEST(ProduceValidation, a_producer_id_comes_with_epoch_and_sequence) {
  BatchOptions options;
  options.producer_id = ProducerId(1);
  options.producer_epoch = ProducerEpoch(0);
  EXPECT_EQ(code_of(validate_produced(batch_of({"a"}, options, now), rules())),
            ErrorCode::invalid_record);
  options.base_sequence = 0;
  EXPECT_TRUE(validate_produced(batch_of({"a"}, options, now), rules()));
  options.producer_epoch = no_producer_epoch;
  EXPECT_EQ(code_of(validate_produced(batch_of({"a"}, options, now), rules())),
            ErrorCode::invalid_record);
  EXPECT_EQ(code_of(validate_produced(batch_of({"a"}, {.transactional = true}, now), rules())),
            ErrorCode::invalid_record);
}

TEST(ProduceValidation, zstd_needs_version_7_and_unknown_codecs_are_named) {
  ProduceRules old = rules();
  old.produce_version = 6;
  const Bytes zstd = batch_of({"a"}, {.codec = Codec::zstd}, now);
  EXPECT_EQ(code_of(validate_produced(zstd, old)), ErrorCode::unsupported_compression_type);
  const Bytes unknown = changed(batch_of({"a"}), [](Bytes& b) {
    store_big_endian<std::int16_t>(b.data() + layout::attributes, 6);
  });
  EXPECT_EQ(code_of(validate_produced(unknown, rules())), ErrorCode::unsupported_compression_type);
}

TEST(ProduceValidation, a_compacted_topic_needs_keys_also_in_compressed_batches) {
  ProduceRules compacted = rules();
  compacted.compacted = true;
  for (Codec codec : {Codec::none, Codec::lz4}) {
    BatchBuilder builder({.codec = codec});
    builder.append(now, as_bytes("k"), {});
    builder.append(now, {}, as_bytes("v"));
    std::vector<RecordError> errors;
    EXPECT_EQ(code_of(validate_produced(builder.build(), compacted, &errors)),
              ErrorCode::invalid_record);
    ASSERT_EQ(errors.size(), 1u);
    EXPECT_EQ(errors[0].batch_index, 1);
  }
}

/// Kafka counts a record without the length in front of it: here 10 bytes beside the value.
TEST(ProduceValidation, bounds_each_record_of_a_compressed_batch) {
  ProduceRules bounded = rules();
  bounded.max_decompressed_record = 1000;
  const std::string fits(990, 'a'), is_longer(991, 'a');
  const auto code = [&](std::string_view value, Codec codec) {
    return code_of(validate_produced(batch_of({"a", value}, {.codec = codec}), bounded));
  };
  EXPECT_EQ(code(fits, Codec::gzip), ErrorCode::none);
  EXPECT_EQ(code(is_longer, Codec::gzip), ErrorCode::invalid_record);
  EXPECT_EQ(code(is_longer, Codec::none), ErrorCode::none);
}

TEST(ProduceValidation, timestamps_are_bounded_on_both_sides) {
  ProduceRules bounded = rules();
  bounded.timestamp_after_max_ms = 10;
  bounded.timestamp_before_max_ms = 20;
  for (Codec codec : {Codec::none, Codec::zstd}) {
    const auto code_at = [&](std::int64_t timestamp) {
      return code_of(validate_produced(batch_of({"a"}, {.codec = codec}, timestamp), bounded));
    };
    EXPECT_EQ(code_at(now + 10), ErrorCode::none);
    EXPECT_EQ(code_at(now + 11), ErrorCode::invalid_timestamp);
    EXPECT_EQ(code_at(now - 20), ErrorCode::none);
    EXPECT_EQ(code_at(now - 21), ErrorCode::invalid_timestamp);
    EXPECT_EQ(code_at(no_timestamp), ErrorCode::none);
    EXPECT_EQ(code_at(std::numeric_limits<std::int64_t>::max()), ErrorCode::invalid_timestamp);
    EXPECT_EQ(code_at(std::numeric_limits<std::int64_t>::min()), ErrorCode::invalid_timestamp);
  }
}

TEST(ProduceValidation, reads_numbers_of_every_length_and_limits_beyond_any_timestamp) {
  constexpr std::int64_t latest = std::numeric_limits<std::int64_t>::max();
  ProduceRules unbounded = rules();
  unbounded.timestamp_after_max_ms = latest;
  BatchBuilder builder;
  for (const std::int64_t size : {0, 63, 64, 8191, 8192}) {
    builder.append(now + size, {}, Bytes(static_cast<std::size_t>(size)));
    builder.append(now - size, Bytes(static_cast<std::size_t>(size)), {});
  }
  builder.append(latest, {}, {});
  const auto produced = validate_produced(builder.build(), unbounded);
  ASSERT_TRUE(produced) << produced.error().why;
  EXPECT_EQ(produced->max_timestamp, latest);
}

TEST(ProduceValidation, log_append_time_asks_for_a_stamp_and_ignores_the_client_s_clock) {
  ProduceRules append_time = rules();
  append_time.timestamp_type = TimestampType::log_append_time;
  const auto produced = validate_produced(batch_of({"a"}, {}, now * 1000), append_time);
  ASSERT_TRUE(produced);
  EXPECT_TRUE(produced->restamp);
  EXPECT_EQ(produced->max_timestamp, now);
}

TEST(ProduceValidation, a_wrong_maximum_timestamp_is_put_right) {
  const Bytes bytes = changed(batch_of({"a", "b"}, {}, now), [](Bytes& b) {
    store_big_endian<std::int64_t>(b.data() + layout::max_timestamp, now + 500);
  });
  const auto produced = validate_produced(bytes, rules());
  ASSERT_TRUE(produced);
  EXPECT_TRUE(produced->restamp);
  EXPECT_EQ(produced->max_timestamp, now + 1);
}

// As Sarama before 1.45.1 sends it.
TEST(ProduceValidation, a_maximum_timestamp_that_is_missing_is_found_in_a_compressed_batch) {
  const Bytes bytes = changed(batch_of({"a", "b"}, {.codec = Codec::lz4}, now), [](Bytes& b) {
    store_big_endian(b.data() + layout::max_timestamp, no_timestamp);
  });
  const auto produced = validate_produced(bytes, rules());
  ASSERT_TRUE(produced);
  EXPECT_TRUE(produced->restamp);
  EXPECT_EQ(produced->max_timestamp, now + 1);
}

// As kafka-go's Conn sends it: the maximum is the timestamp of the last record.
TEST(ProduceValidation, a_maximum_timestamp_that_is_too_low_is_corrected_in_a_compressed_batch) {
  BatchBuilder builder({.codec = Codec::gzip});
  for (const std::int64_t age : {9, 0, 8}) builder.append(now - age, {}, as_bytes("v"));
  const Bytes bytes = changed(builder.build(), [](Bytes& b) {
    store_big_endian(b.data() + layout::max_timestamp, now - 8);
  });
  const auto produced = validate_produced(bytes, rules());
  ASSERT_TRUE(produced);
  EXPECT_TRUE(produced->restamp);
  EXPECT_EQ(produced->max_timestamp, now);
}

/// The header of `batch`, with this codec over `content`.
Bytes with_content(const Bytes& batch, Codec codec, BytesView content) {
  Bytes bytes = to_bytes(BytesView(batch).first(batch_header_size));
  compress(codec, default_level, content, bytes);
  store_big_endian(bytes.data() + layout::attributes, static_cast<std::int16_t>(codec));
  store_big_endian(bytes.data() + layout::length,
                   static_cast<std::int32_t>(bytes.size() - log_overhead));
  stamp_crc(bytes);
  return bytes;
}

constexpr Codec real_codecs[] = {Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd};

TEST(ProduceValidation, rejects_a_batch_that_was_compressed_twice_or_is_truncated) {
  for (const Codec codec : real_codecs) {
    const Bytes once = batch_of({"a", "b"}, {.codec = codec}, now);
    const Bytes twice = with_content(once, codec, BatchView::parse(once)->payload());
    EXPECT_EQ(code_of(validate_produced(twice, rules())), ErrorCode::invalid_record);
    const Bytes truncated = changed(once, [](Bytes& b) {
      b.pop_back();
      store_big_endian(b.data() + layout::length,
                       static_cast<std::int32_t>(b.size() - log_overhead));
    });
    EXPECT_EQ(code_of(validate_produced(truncated, rules())), ErrorCode::invalid_record);
  }
}

TEST(ProduceValidation, rejects_lz4_blocks_that_the_java_client_cannot_read) {
  const Bytes dependent = changed(batch_of({"a"}, {.codec = Codec::lz4}, now), [](Bytes& b) {
    std::byte* const descriptor = b.data() + batch_header_size + 4;
    descriptor[0] &= ~std::byte{0x20};
  });
  const auto produced = validate_produced(dependent, rules());
  ASSERT_FALSE(produced);
  EXPECT_TRUE(std::string_view(produced.error().why).contains("independent"));
}

TEST(ProduceValidation, renumbers_the_offset_deltas_of_a_compressed_batch) {
  BatchBuilder builder({.codec = Codec::zstd});
  builder.append_at(Offset(0), now, as_bytes("k"), as_bytes("a"));
  builder.append_at(Offset(2), now + 1, {}, as_bytes("b"));
  const Bytes bytes = changed(
      builder.build(), [](Bytes& b) { store_big_endian(b.data() + layout::last_offset_delta, 1); });
  const auto produced = validate_produced(bytes, rules());
  ASSERT_TRUE(produced && produced->renumber);
  const Bytes rebuilt = renumber(produced->batch, Codec::zstd, default_level, {}).value();
  EXPECT_EQ(lines_of(BatchView::parse(rebuilt).value()),
            (std::vector<std::string>{"0|1000000|k|a", "1|1000001|null|b"}));
}

// Records of up to 300 KB cross the edges of the decompression buffer in every field.
TEST(ProduceValidation, judges_compressed_records_as_it_judges_uncompressed_ones) {
  Random random(5);
  ProduceRules roomy = rules();
  roomy.max_message_bytes = std::size_t{64} << 20;
  const auto some_bytes = [&] { return Bytes(random.below(random.chance(0.01) ? 300'000 : 40)); };
  for (int round = 0; round < 200; ++round) {
    BatchBuilder builder;
    for (std::int64_t left = random.between(1, 300); left > 0; --left) {
      const Bytes key = some_bytes(), value = some_bytes(), header = some_bytes();
      const std::vector<Header> headers(random.below(3), {as_text(key), header});
      builder.append(now - random.between(0, 999), key, value, headers);
    }
    Bytes plain = builder.build();
    if (round % 2 == 1) {  // the bytes that are not zero are those of the records' structure
      std::size_t at = batch_header_size + random.below(plain.size() - batch_header_size);
      while (plain[at] == std::byte{0}) --at;
      plain[std::max(at, batch_header_size)] = static_cast<std::byte>(random.below(256));
      stamp_crc(plain);
    }
    const Bytes packed = with_content(plain, real_codecs[random.below(4)],
                                      BytesView(plain).subspan(batch_header_size));
    const auto expected = validate_produced(plain, roomy),
               actual = validate_produced(packed, roomy);
    if (actual && actual->renumber) continue;
    ASSERT_EQ(code_of(actual), code_of(expected)) << round;
    if (actual) ASSERT_EQ(actual->max_timestamp, expected->max_timestamp);
  }
}

TEST(ProduceValidation, reads_a_batch_beyond_the_cleaners_limit_in_steps) {
  const std::string equal(std::size_t{65} << 20, 'x');
  const Bytes bytes = batch_of({equal}, {.codec = Codec::zstd}, now);
  ProduceRules topic = rules();
  CompressedValidation validation(validate_header(bytes, topic).value(), topic, nullptr);
  int steps = 1;
  while (!validation.advance(std::size_t{1} << 20).value()) ++steps;
  EXPECT_GE(steps, 60);
  topic.compacted = true;
  EXPECT_EQ(code_of(validate_produced(bytes, topic)), ErrorCode::message_too_large);
}

TEST(ProduceValidation, another_stored_codec_asks_for_recompression) {
  ProduceRules stored = rules();
  stored.stored_codec = Codec::lz4;
  EXPECT_TRUE(validate_produced(batch_of({"a"}, {}, now), stored)->recompress);
  EXPECT_FALSE(validate_produced(batch_of({"a"}, {.codec = Codec::lz4}, now), stored)->recompress);
}

TEST(ProduceValidation, opens_records_however_well_they_compress) {
  ProduceRules stored = rules();
  stored.stored_codec = Codec::lz4;
  const std::string equal(std::size_t{30} << 20, 'x');
  EXPECT_TRUE(validate_produced(batch_of({equal}, {.codec = Codec::zstd}, now), stored));
}

TEST(ProduceValidation, hostile_bytes_are_refused_or_read_but_never_more) {
  Random random(4);
  ProduceRules strict = rules();
  strict.compacted = true;
  for (int round = 0; round < 20000; ++round) {
    const Codec codec = static_cast<Codec>(random.below(5));
    Bytes bytes = golden_batch(codec);
    stamp_base_offset(bytes, Offset(0));
    for (std::uint64_t i = 1 + random.below(3); i > 0; --i) {
      bytes[random.below(bytes.size())] = static_cast<std::byte>(random.below(256));
    }
    if (random.chance(0.9)) stamp_crc(bytes);
    (void)validate_produced(bytes, strict);
    if (const auto batch = BatchView::parse(bytes)) (void)lines_of(*batch);
  }
}

}  // namespace
}  // namespace cairn::record
