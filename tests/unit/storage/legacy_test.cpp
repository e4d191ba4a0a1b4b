// SPDX-License-Identifier: Apache-2.0
// Segments with messages of format 0 and 1, which Kafka wrote before 0.11.
#include <limits>

#include <cairn/storage/cleaner.hpp>
#include <cairn/storage/verify.hpp>

#include "damaged_log.hpp"
#include "src/storage/directories/log_move.hpp"
#include "tests/unit/record/batches.hpp"
#include "tests/unit/record/golden_java.hpp"

namespace cairn::storage::testing::legacy {
namespace {

using namespace record::golden;
using damaged::folder;
using damaged::overwrite;
using record::testing::from_hex;

TEST(LegacySegments, are_read_as_they_lie_there_and_written_behind) {
  const std::pair<int, std::string_view> sets[] = {
      {0, magic0_none}, {0, magic0_gzip}, {0, magic0_snappy}, {0, magic0_lz4},
      {1, magic1_none}, {1, magic1_gzip}, {1, magic1_snappy}, {1, magic1_lz4}};
  for (const auto& [magic, hex] : sets) {
    for (const bool clean : {true, false}) {
      SCOPED_TRACE(fmt::format("{} clean {}", hex.substr(0, 60), clean));
      Stage stage;
      stage.options.rules.timestamp_after_max_ms = std::numeric_limits<std::int64_t>::max();
      const Bytes set = from_hex(hex);
      ASSERT_TRUE(stage.run(stage.process().disk().create_directory(folder)));
      overwrite(stage, folder + "/00000000000000000050.log", set);
      ASSERT_TRUE(stage.open(Offset(0), Offset(0), clean));
      EXPECT_EQ(stage.log()->log_start(), Offset(50));
      EXPECT_EQ(stage.log()->log_end(), Offset(53));
      EXPECT_EQ(stage.append(make_batch({.timestamp = 1'800'000'000'000}))->first_offset,
                Offset(53));
      const auto slice = stage.read(Offset(50));
      ASSERT_TRUE(slice);
      ASSERT_GE(slice->records.view().size(), set.size());
      EXPECT_EQ(to_bytes(slice->records.view().first(set.size())), set);
      const auto hit =
          stage.run(stage.log()->offset_for_timestamp(1'700'000'000'001, ReadBound::log_end));
      ASSERT_TRUE(hit && *hit);
      EXPECT_EQ((*hit)->offset, Offset(magic == 1 ? 51 : 53)) << "magic 0 has no time";
      stage.reopen();
      EXPECT_EQ(stage.log()->log_end(), Offset(54));
      EXPECT_TRUE(stage.read(Offset(52)));
      ASSERT_TRUE(stage.run(stage.log()->close()));
      const auto found = stage.run(verify_partition(stage.environment(), folder));
      ASSERT_TRUE(found);
      EXPECT_FALSE(found->damaged()) << found->findings.front().what;
      EXPECT_EQ(found->records, 4u);
    }
  }
}

TEST(LegacySegments, that_are_damaged_are_not_served) {
  Stage stage;
  Bytes set = from_hex(magic1_none);
  set[60] ^= std::byte{4};
  ASSERT_TRUE(stage.run(stage.process().disk().create_directory(folder)));
  overwrite(stage, folder + "/00000000000000000050.log", set);
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->log_end(), Offset(51));
}

/// The batches that a log holds now, and where each ends.
std::vector<std::pair<Offset, record::Codec>> batches_of(Stage& stage, PartitionLog& log) {
  std::vector<std::pair<Offset, record::Codec>> all;
  const auto slice = stage.run(log.read({.offset = log.log_start(), .bound = ReadBound::log_end}));
  EXPECT_TRUE(slice);
  for (record::BatchIterator batches(slice->records.view()); const auto batch = batches.next();) {
    all.emplace_back(batch->next_offset(), *batch->codec());
  }
  return all;
}

TEST(LegacySegments, are_moved_as_batches_of_the_same_offsets_and_codec) {
  Stage stage;
  Bytes file = make_batch({});
  record::stamp_base_offset(file, Offset(49));
  append(file, from_hex(magic1_gzip));
  ASSERT_TRUE(stage.run(stage.process().disk().create_directory(folder)));
  overwrite(stage, folder + "/00000000000000000049.log", file);
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 2})));
  OpenLog beside = stage.request();
  beside.directory = "/data/copy";
  const auto copy =
      stage.run(PartitionLog::open(stage.environment(), stage.health(), std::move(beside)));
  ASSERT_TRUE(copy);
  IoThrottle throttle(stage.process().clock(), 1'000'000);
  LogMove move(stage.log(), *copy);
  const auto moved = stage.run(move.catch_up(throttle));
  ASSERT_TRUE(moved) << moved.error().why;
  using enum record::Codec;
  EXPECT_EQ(batches_of(stage, **copy),
            (std::vector<std::pair<Offset, record::Codec>>{
                {Offset(50), none}, {Offset(53), gzip}, {Offset(55), none}}));
}

TEST(LegacySegments, keep_their_codec_when_they_are_cleaned) {
  Stage stage;
  stage.options.cleaning.compact = true;
  stage.options.deletes_by_policy = false;
  ASSERT_TRUE(stage.run(stage.process().disk().create_directory(folder)));
  overwrite(stage, folder + "/00000000000000000050.log", from_hex(magic1_gzip));
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.log()->set_high_watermark(Offset(53));
  IoThrottle throttle(stage.process().clock(), 1'000'000);
  const auto report =
      stage.run(clean_log(stage.environment(), stage.log(), CleanerOptions(), throttle));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->counts.records_kept, 2u) << "one has no key";
  EXPECT_EQ(batches_of(stage, *stage.log()),
            (std::vector{std::pair(Offset(53), record::Codec::gzip)}));
}

}  // namespace
}  // namespace cairn::storage::testing::legacy
