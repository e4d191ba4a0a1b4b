// SPDX-License-Identifier: Apache-2.0
// Which logs a start waits for, which are opened beside the work of the node, and in which order.
#include <cairn/log/names.hpp>

#include "directories_stage.hpp"

namespace cairn::storage::testing::opening {
namespace {

constexpr int count = 8;
constexpr const char* marker = "/a/.kafka_cleanshutdown";

LogKey key_of(int partition) { return {key.topic, PartitionIndex(partition)}; }

/// A node that was stopped with logs of one batch each, more than it waits for.
class Opening : public ::testing::Test {
 protected:
  void SetUp() override {
    node.opened_at_start = count - 1;
    ASSERT_TRUE(node.start());
    for (int i = 0; i < count; ++i) {
      auto log = node->create(key_of(i), {"topic", PartitionIndex(i)}, {});
      ASSERT_TRUE(log);
      node.append(*log);
    }
    node.stop();
    ASSERT_NE(node.text(marker), "(missing)");
  }

  Directories node;
};

TEST_F(Opening, of_many_logs_goes_on_beside_the_node) {
  ASSERT_TRUE(node.begin());
  EXPECT_GT(node->recovering_count(), 0u);
  EXPECT_TRUE(node.stage.run(node->wait_recovered()));
  for (int i = 0; i < count; ++i) {
    ASSERT_NE(node->find(key_of(i)), nullptr);
    EXPECT_EQ(node->find(key_of(i))->log_end(), Offset(1));
  }
  node.stop();
  EXPECT_NE(node.text(marker), "(missing)");
}

TEST_F(Opening, of_few_logs_is_waited_for) {
  node.opened_at_start = count;
  ASSERT_TRUE(node.begin());
  EXPECT_EQ(node->recovering_count(), 0u);
  EXPECT_NE(node->find(key_of(count - 1)), nullptr);
}

TEST_F(Opening, that_a_stop_cuts_short_leaves_the_other_logs_closed) {
  ASSERT_TRUE(node.begin());
  ASSERT_GT(node->recovering_count(), 0u);
  node.stop();
  EXPECT_NE(node.text(marker), "(missing)");
  const std::string points = node.text("/a/recovery-point-offset-checkpoint");
  EXPECT_EQ(std::ranges::count(points, '\n'), 2 + count);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node->find(key_of(count - 1))->log_end(), Offset(1));
}

TEST_F(Opening, begins_with_the_log_that_is_asked_for) {
  ASSERT_TRUE(node.begin());
  const LogKey last = key_of(count - 1);
  ASSERT_TRUE(node->recovering(last));
  node->prioritize_recovery(last);
  node->prioritize_recovery(last);
  ASSERT_TRUE(node.stage.world().run_until([&] { return !node->recovering(last); }));
  EXPECT_NE(node->find(last), nullptr);
  EXPECT_GE(node->recovering_count(), 3u);
  EXPECT_TRUE(node.stage.run(node->wait_recovered()));
}

TEST_F(Opening, begins_with_the_logs_of_coordinators) {
  ASSERT_TRUE(node.start());
  const LogKey offsets{{5, 2'000}, PartitionIndex(0)};
  auto log = node->create(offsets, {"__consumer_offsets", PartitionIndex(0)}, {});
  ASSERT_TRUE(log);
  node.append(*log);
  log = fail(ErrorCode::none, "");
  node.stop();
  node.known = [](const TopicPartition&, const TopicId&) { return KnownLog{}; };
  ASSERT_TRUE(node.begin());
  ASSERT_TRUE(node.stage.world().run_until([&] { return !node->recovering(offsets); }));
  EXPECT_GE(node->recovering_count(), 3u);
}

TEST(Withheld, are_flushed_records_of_which_nobody_knows_the_topic) {
  const std::string file = "/a/topic-0/partition.metadata";
  for (const std::optional<Bytes>& left : {std::optional<Bytes>(), std::optional<Bytes>(Bytes())}) {
    for (const bool clean : {true, false}) {
      Directories node;
      ASSERT_TRUE(node.start());
      auto log = node.create();
      auto other = node->create(key_of(1), {"topic", PartitionIndex(1)}, {});
      node.append(log);
      node.append(*other);
      ASSERT_TRUE(node.stage.run(log->flush()));
      log.reset();
      other = fail(ErrorCode::none, "");
      node.stage.run(node->write_checkpoints());
      clean ? node.stop() : node.kill();
      const auto whole = node.stage.machine().content(file);
      node.stage.machine().damage(file, left);
      for (int life = 0; life < 2; ++life) {
        ASSERT_TRUE(node.start());
        EXPECT_EQ(code_of(node->create(key, partition, {})), ErrorCode::kafka_storage_error);
        EXPECT_NE(node->find(key_of(1)), nullptr);
        EXPECT_FALSE(node.has_entry("/a", "-stray"));
        clean ? node.stop() : node.kill();
      }
      runtime::Disk& disk = node.stage.process().disk();
      ASSERT_TRUE(node.stage.run(runtime::replace_file(disk, file, *whole)));
      ASSERT_TRUE(node.start());
      ASSERT_NE(node->find(key), nullptr);
      EXPECT_EQ(node->find(key)->log_end(), Offset(1));
    }
  }
}

}  // namespace
}  // namespace cairn::storage::testing::opening
