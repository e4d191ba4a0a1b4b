// SPDX-License-Identifier: Apache-2.0
// The background scrub: its schedule, its rate, and what it finds.
#include <set>

#include "directories_stage.hpp"
#include "src/storage/scrub_plan.hpp"
#include "tests/unit/config/testing.hpp"

namespace cairn::storage::scrub_test {

using namespace std::chrono_literals;

TEST(ScrubPlan, starts_early_and_then_keeps_the_interval) {
  const Instant started = Instant() + 1h;
  EXPECT_EQ(next_scrub_pass({.interval = 168h}, started, {}), started + 10min);
  EXPECT_EQ(next_scrub_pass({.interval = 1s}, started, {}), started + 1s);
  EXPECT_EQ(next_scrub_pass({.interval = 168h}, started, started + 10min), started + 10min + 168h);
  EXPECT_GT(next_scrub_pass({.interval = std::chrono::milliseconds::max()}, started, started),
            started + 168h);
  EXPECT_FALSE(next_scrub_pass({.interval = 0s}, started, {}));
}

TEST(ScrubPlan, bounds_its_pieces_and_charges_for_small_reads) {
  EXPECT_EQ(scrub_piece_bytes({.bytes_per_second = 1}), 64u << 10);
  EXPECT_EQ(scrub_piece_bytes({.bytes_per_second = INT64_MAX}), 1u << 20);
  EXPECT_EQ(scrub_charge(0), 64u << 10);
  EXPECT_EQ(scrub_charge(1 << 20), 1u << 20);
}

TEST(ScrubPlan, may_start_anywhere) {
  Random random(1);
  std::set<std::pair<std::size_t, std::int64_t>> starts;
  for (int i = 0; i < 1'000; ++i) {
    const ScrubStart start = choose_scrub_start(3, random);
    starts.emplace(start.log, start.offset_in(Offset(10), Offset(14)).value());
  }
  EXPECT_EQ(starts.size(), 12u);
  EXPECT_EQ(starts.begin()->second, 10);
  EXPECT_EQ(starts.rbegin()->second, 13);
}

class Scrub : public ::testing::Test {
 protected:
  static constexpr int batches = 20;

  void SetUp() override {
    ASSERT_TRUE(node.start());
    const auto log = node.create();
    for (int i = 0; i < batches; ++i) {
      ASSERT_TRUE(node.stage.run(testing::Stage::append_owned(
          log, testing::make_batch({.value_size = 100'000}), Epoch(0), record::Origin::client)));
    }
    size = static_cast<double>(log->size());
  }
  void configure(const std::string& interval_ms, const std::string& rate = "8388608") {
    node->configure(config::testing::server({{"cairn.log.scrub.interval.ms", interval_ms},
                                             {"cairn.log.scrub.bytes.per.second", rate}}));
  }
  void run_for(Duration time) { node.stage.world().run_for(time); }
  double counted(std::string_view name) {
    return node.stage.process().shard().metrics().counter(name, "").value;
  }
  double bytes() { return counted("cairn_log_scrubbed_bytes_total"); }
  double passes() { return counted("cairn_log_scrub_passes_total"); }

  testing::Directories node;
  double size = 0;
};

TEST_F(Scrub, reads_everything_in_each_pass_and_nothing_in_between) {
  configure("3600000");
  run_for(9min);
  EXPECT_EQ(bytes(), 0);
  run_for(2min);
  EXPECT_EQ(passes(), 1);
  const double first = bytes();
  EXPECT_GE(first, size);
  EXPECT_LT(first, 2 * size);
  run_for(58min);
  EXPECT_EQ(bytes(), first);
  run_for(2min);
  EXPECT_EQ(passes(), 2);
}

TEST_F(Scrub, finds_a_corrupt_batch_that_no_reader_has_fetched) {
  const std::string segment = "/a/topic-0/00000000000000000000.log";
  node.stop();
  Bytes content = *node.stage.machine().content(segment);
  content.at(content.size() / batches * 3 + 1'000) ^= std::byte{1};
  node.stage.machine().damage(segment, content);
  ASSERT_TRUE(node.start());
  int reports = 0;
  node.stage.environment().on_corruption = [&reports](PartitionLog&) { ++reports; };
  configure("60000");
  run_for(90s);
  EXPECT_EQ(node->find(testing::key)->damage().first_corrupt(), Offset(3));
  EXPECT_EQ(reports, 1);
  EXPECT_EQ(passes(), 1);
  node.stage.environment().on_corruption = nullptr;
}

TEST_F(Scrub, leaves_no_file_open) {
  node.stop();
  ASSERT_TRUE(node.start());
  const std::size_t before = node.stage.machine().open_files();
  configure("10000");
  run_for(15s);
  ASSERT_EQ(passes(), 1);
  EXPECT_EQ(node.stage.machine().open_files(), before);
}

TEST_F(Scrub, keeps_to_its_rate) {
  configure("3600000", "100000");
  run_for(10min + 10s);
  EXPECT_GT(bytes(), 500'000);
  EXPECT_LT(bytes(), 1'400'000);
  EXPECT_EQ(passes(), 0);
  run_for(1min);
  EXPECT_EQ(passes(), 1);
}

TEST_F(Scrub, waits_while_the_directory_is_unhealthy) {
  node->avoid(node->directory_ids());
  configure("3600000");
  run_for(20min);
  EXPECT_EQ(bytes(), 0);
  node->avoid({});
  run_for(10s);
  EXPECT_EQ(passes(), 1);
}

TEST_F(Scrub, stops_when_it_is_disabled) {
  configure("1000", "100000");
  run_for(5s);
  configure("0", "100000");
  run_for(5s);
  const double before = bytes();
  EXPECT_GT(before, 0);
  run_for(20min);
  EXPECT_EQ(bytes(), before);
  EXPECT_EQ(passes(), 0);
}

TEST_F(Scrub, ends_its_pass_when_the_log_is_deleted) {
  configure("3600000", "100000");
  run_for(10min + 3s);
  ASSERT_TRUE(node.stage.run(node->remove(testing::key)));
  run_for(5s);
  EXPECT_EQ(passes(), 1);
  EXPECT_LT(bytes(), size);
  EXPECT_EQ(node->online_count(), 1u);
}

}  // namespace cairn::storage::scrub_test
