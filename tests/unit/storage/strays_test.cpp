// SPDX-License-Identifier: Apache-2.0
// What a stray's files prove about its log.
#include <cairn/storage/strays.hpp>

#include "stage.hpp"

namespace cairn::storage::strays_test {

using namespace testing;

/// Three records of epoch 1 and two of epoch 2, and then an empty segment of epoch 3.
class ReadStray : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(stage.open());
    ASSERT_TRUE(stage.append(make_batch({.records = 3}), Epoch(1)));
    ASSERT_TRUE(stage.append(make_batch({.records = 2}), Epoch(2)));
    ASSERT_TRUE(stage.run(stage.log()->roll()));
    ASSERT_TRUE(stage.run(stage.log()->assign_epoch(Epoch(3))));
    ASSERT_TRUE(stage.run(stage.log()->close()));
    segment = stage.machine().content(directory + first).value_or(Bytes());
  }

  void write(const std::string& name, const Bytes& content) {
    ASSERT_TRUE(stage.run(runtime::write_file(stage.process().disk(), directory + name, content,
                                              Durability::synced)));
  }
  Result<Stray> read() { return stage.run(read_stray(stage.environment(), directory)); }

  Stage stage;
  const std::string directory = stage.request().directory;
  const std::string first = "/00000000000000000000.log";
  Bytes segment;
};

TEST_F(ReadStray, finds_the_end_in_the_batches_and_not_in_a_checkpoint) {
  write("/leader-epoch-checkpoint", to_bytes(std::string_view("0\n0\n")));
  segment.resize(segment.size() + 4096);
  write(first, segment);
  const Result<Stray> stray = read();
  ASSERT_TRUE(stray);
  EXPECT_EQ(stray->log.content, log::StrayContent::records);
  EXPECT_EQ(stray->log.end.epoch, Epoch(2));
  EXPECT_EQ(stray->log.end.end_offset, Offset(5));
}

TEST_F(ReadStray, fails_if_zeros_hide_later_batches) {
  std::fill_n(segment.begin(), record::batch_header_size, std::byte{0});
  write(first, segment);
  EXPECT_FALSE(read());
}

TEST_F(ReadStray, fails_at_a_corrupt_last_batch) {
  segment.back() ^= std::byte{1};
  write(first, segment);
  EXPECT_FALSE(read());
}

TEST_F(ReadStray, reports_saved_files) {
  write(first + ".discarded", segment);
  const Result<Stray> stray = read();
  ASSERT_TRUE(stray);
  EXPECT_EQ(stray->log.content, log::StrayContent::saved_files);
}

}  // namespace cairn::storage::strays_test
