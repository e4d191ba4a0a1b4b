// SPDX-License-Identifier: Apache-2.0
// After a failed flush (L31): the kernel calls the pages clean, and a later flush succeeds without
// writing them; so the file's page cache is dropped.
#include "directories_stage.hpp"

namespace cairn::storage::testing::failed_flush {
namespace {

/// A log with one flushed batch and one whose flush failed; the directory is offline.
void fail_a_flush(Stage& stage) {
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 3'000})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  ASSERT_TRUE(stage.append(make_batch({.records = 1, .value_size = 30'000})));
  stage.machine().faults().fails = [](std::string_view operation, const std::string&) {
    return operation == "sync";
  };
  ASSERT_FALSE(stage.run(stage.log()->flush()));
  stage.machine().faults().fails = nullptr;
}

TEST(FailedFlush, ends_the_log_and_is_not_tried_again_L31) {
  Stage stage;
  fail_a_flush(stage);
  EXPECT_FALSE(stage.run(stage.log()->flush()));
  EXPECT_FALSE(stage.append(make_batch({})));
  EXPECT_EQ(stage.log()->flushed(), Offset(1));
}

TEST(FailedFlush, leaves_what_was_flushed_before_L31) {
  Stage stage;
  fail_a_flush(stage);
  stage.crash();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(1)));
  EXPECT_GE(stage.log()->log_end(), Offset(1));
}

// Else the next life would read the batch from the page cache, find it whole, and flush it: a flush
// that succeeds and writes nothing.
TEST(FailedFlush, is_not_forgotten_by_the_next_life_on_the_same_page_cache_L31) {
  Stage stage;
  fail_a_flush(stage);
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(1)));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  const Offset flushed = stage.log()->flushed();
  stage.crash();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(1)));
  EXPECT_GE(stage.log()->log_end(), flushed);
}

// The next life sees no marker; a power loss could bring it back, to vouch for what is not closed.
TEST(FailedFlush, of_a_clean_markers_removal_is_made_up_for_by_the_next_start_L29) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Directories node({"/a"}, seed);
    ASSERT_TRUE(node.start());
    node.stop();
    (void)node.begin([&] {
      node.stage.machine().faults().fails = [](std::string_view operation, const std::string&) {
        return operation == "sync";
      };
    });
    node.stage.machine().faults().fails = nullptr;
    node.kill();
    ASSERT_TRUE(node.start());
    node.crash();
    ASSERT_EQ(node.text("/a/.kafka_cleanshutdown"), "(missing)") << "seed " << seed;
  }
}

// A truncation in progress would go on without the lower recovery point that protects it.
TEST(FailedCheckpoint, lets_no_later_one_pass_for_written) {
  Directories node;
  ASSERT_TRUE(node.start());
  const auto log = node.create();
  ASSERT_EQ(node.append(log), 0);
  ASSERT_TRUE(node.stage.run(log->flush()));
  node.stage.machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "sync" && path.contains("offset-checkpoint");
  };
  ASSERT_FALSE(node.stage.run(log->health().save_recovery_points()));
  ASSERT_FALSE(log->health().online());
  EXPECT_FALSE(node.stage.run(log->health().save_recovery_points()));
}

}  // namespace
}  // namespace cairn::storage::testing::failed_flush
