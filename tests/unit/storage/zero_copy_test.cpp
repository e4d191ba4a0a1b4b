// SPDX-License-Identifier: Apache-2.0
// Reads that leave their records in the file. The simulated region sees every later change to its
// file, as a socket does.
#include "stage.hpp"

namespace cairn::storage::zero_copy_test {

using namespace std::chrono_literals;
using testing::make_batch;

const std::string first_segment = "/data/topic-0/00000000000000000000.log";

class ZeroCopyTest : public ::testing::Test {
 protected:
  void SetUp() override { open(); }
  void TearDown() override { stage.machine().faults() = {}; }

  void open() {
    stage.environment().limits.smallest_zero_copy = 500;
    ASSERT_TRUE(stage.open());
  }
  PartitionLog& log() { return *stage.log(); }
  void commit(int batches, char fill = 'v', Epoch epoch = Epoch(0)) {
    for (int i = 0; i < batches; ++i) {
      const auto size = static_cast<std::size_t>(100 + i % 7 * 300);
      ASSERT_TRUE(
          stage.append(make_batch({.records = 1 + i % 3, .value_size = size}, fill), epoch));
    }
    ASSERT_TRUE(stage.run(log().flush()));
    log().set_high_watermark(log().log_end());
  }
  Result<LogSlice> fetch(int offset, std::size_t max_bytes = 20'000,
                         ReadBound bound = ReadBound::high_watermark) {
    return stage.run(log().read({.offset = Offset(offset),
                                 .max_bytes = max_bytes,
                                 .bound = bound,
                                 .may_stay_in_file = true}));
  }
  bool stays_in_file(int offset) { return fetch(offset).value().records.file() != nullptr; }
  Bytes sent(const LogSlice& slice) {
    if (slice.records.file() == nullptr) return to_bytes(slice.records.view());
    const auto& region = dynamic_cast<const runtime::FileRegion&>(*slice.records.file());
    return stage.run(region.read(stage.process().shard().context())).value();
  }
  void corrupt_the_first_batch() {
    Bytes content = *stage.machine().content(first_segment);
    content[100] ^= std::byte{1};
    stage.machine().damage(first_segment, content);
  }

  testing::Stage stage;
};

TEST_F(ZeroCopyTest, returns_the_batches_of_a_copying_read) {
  commit(60);
  ASSERT_TRUE(stage.run(log().roll()));
  commit(60);
  ASSERT_TRUE(stage.append(make_batch({.value_size = 900})));  // not committed
  int in_file = 0;
  for (int offset = 0; Offset(offset) < log().high_watermark(); ++offset) {
    for (const std::size_t max_bytes : {600, 5'000, 23'456, 1'000'000}) {
      const LogSlice slice = fetch(offset, max_bytes).value();
      if (slice.records.file() == nullptr) continue;
      ++in_file;
      log().files().positions().reads.clear();
      const Bytes found = sent(slice);
      const LogSlice all = stage.read(Offset(offset), ReadBound::high_watermark).value();
      ASSERT_LE(found.size(), max_bytes);
      const BytesView expected = all.records.view();
      ASSERT_EQ(found, to_bytes(expected.first(found.size()))) << offset << " " << max_bytes;
      const auto next = record::batch_size_from_front(expected.subspan(found.size()));
      ASSERT_EQ(next.has_value(), found.size() < expected.size());
      ASSERT_TRUE(!next || found.size() + *next > max_bytes) << "another batch fits";
      ASSERT_EQ(slice.next_offset,
                next ? record::BatchView::trusted(expected.subspan(found.size())).base_offset()
                     : all.next_offset);
    }
  }
  EXPECT_GT(in_file, 600);
}

TEST_F(ZeroCopyTest, copies_records_that_are_not_committed) {
  commit(5);
  EXPECT_NE(fetch(0, 20'000, ReadBound::log_end)->records.file(), nullptr);
  ASSERT_TRUE(stage.append(make_batch({})));
  const LogSlice slice = fetch(0, 20'000, ReadBound::log_end).value();
  EXPECT_EQ(slice.records.file(), nullptr);
  EXPECT_EQ(slice.next_offset, log().log_end());
}

TEST_F(ZeroCopyTest, the_bytes_of_an_earlier_process_are_checksummed_once) {
  commit(60);
  stage.reopen();
  log().set_high_watermark(log().log_end());
  EXPECT_FALSE(stays_in_file(0));
  EXPECT_TRUE(stays_in_file(0));
  EXPECT_FALSE(stays_in_file(80));
}

TEST_F(ZeroCopyTest, bytes_that_left_the_page_cache_are_checksummed_again) {
  commit(60);
  ASSERT_TRUE(stays_in_file(0));
  stage.machine().faults().fails = [](std::string_view what, const std::string&) {
    return what == "cached";
  };
  EXPECT_FALSE(stays_in_file(80));
  stage.machine().faults() = {};
  corrupt_the_first_batch();
  const auto slice = fetch(0);
  ASSERT_FALSE(slice);
  EXPECT_EQ(slice.error().code, ErrorCode::corrupt_message);
}

TEST_F(ZeroCopyTest, a_rolled_segment_that_was_modified_is_checksummed_again) {
  commit(60);
  ASSERT_TRUE(stage.run(log().roll()));
  ASSERT_TRUE(stays_in_file(0));
  stage.world().run_for(100ms);  // the bytes are still trusted
  corrupt_the_first_batch();
  ASSERT_TRUE(stage.run(
      stage.process().disk().set_modified(first_segment, stage.process().clock().wall())));
  const auto slice = fetch(0);
  ASSERT_FALSE(slice);
  EXPECT_EQ(slice.error().code, ErrorCode::corrupt_message);
}

TEST_F(ZeroCopyTest, a_checksum_holds_for_a_minute_unless_the_file_changes) {
  commit(60);
  stage.world().run_for(2s);
  EXPECT_FALSE(stays_in_file(0));
  stage.world().run_for(50s);
  EXPECT_TRUE(stays_in_file(0));
  stage.world().run_for(11s);
  EXPECT_FALSE(stays_in_file(0));
  ASSERT_TRUE(stays_in_file(0));
  commit(1);
  EXPECT_FALSE(stays_in_file(0));
}

TEST_F(ZeroCopyTest, a_truncation_does_not_change_bytes_in_flight) {
  commit(60);
  const LogSlice in_flight = fetch(0).value();
  ASSERT_NE(in_flight.records.file(), nullptr);
  const Bytes before = sent(in_flight);
  ASSERT_TRUE(stage.run(log().truncate_to(Offset(6))));
  commit(60, 'x', Epoch(1));
  EXPECT_EQ(sent(in_flight), before);
  const Bytes now = sent(fetch(0).value());
  EXPECT_NE(now, before);
  stage.crash();
  stage.boot();
  open();
  EXPECT_EQ(to_bytes(stage.read(Offset(0))->records.view().first(now.size())), now);
}

TEST_F(ZeroCopyTest, a_truncation_behind_the_sent_bytes_copies_nothing) {
  commit(60);
  const Offset end = fetch(0)->next_offset;
  stage.machine().faults().fails = [](std::string_view, const std::string& path) {
    return path.ends_with("segment-copy.tmp");
  };
  EXPECT_TRUE(stage.run(log().truncate_to(end)));
}

TEST_F(ZeroCopyTest, a_truncation_without_space_for_the_copy_changes_nothing) {
  commit(60);
  ASSERT_TRUE(stays_in_file(0));
  const Offset end = log().log_end();
  stage.machine().faults().space = stage.machine().used() + 100;
  const auto refused = stage.run(log().truncate_to(Offset(6)));
  ASSERT_TRUE(!refused && runtime::is_no_space(refused.error()));
  EXPECT_EQ(log().log_end(), end);
  EXPECT_FALSE(stage.exists("segment-copy.tmp"));
  stage.machine().faults() = {};
  EXPECT_TRUE(stage.run(log().truncate_to(Offset(6))));
}

TEST_F(ZeroCopyTest, a_crash_during_the_copy_keeps_the_records_below_the_truncation) {
  commit(3);
  const Bytes kept = to_bytes(stage.read(Offset(0))->records.view());
  for (int step = 0; step < 60; ++step) {
    commit(10, 'x', Epoch(step));
    ASSERT_TRUE(stays_in_file(0) || stays_in_file(0));
    stage.start(log().truncate_to(Offset(6)));
    stage.world().run_for(100us * step);
    stage.crash();
    stage.boot();
    open();
    ASSERT_FALSE(stage.exists("segment-copy.tmp"));
    ASSERT_TRUE(stage.run(log().truncate_to(Offset(6))));
    ASSERT_EQ(to_bytes(stage.read(Offset(0))->records.view()), kept) << step;
  }
}

}  // namespace cairn::storage::zero_copy_test
