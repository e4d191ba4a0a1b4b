// SPDX-License-Identifier: Apache-2.0
// How a log directory frees space: the ballast, early deletion and retention, and the replicas of
// topics that were deleted while the node was down.
#include <cairn/metadata/batches.hpp>
#include <cairn/metadata/image.hpp>

#include "directories_stage.hpp"

namespace cairn::storage::full_directory_test {

using namespace std::chrono_literals;
using testing::Directories;
using testing::key;

class FullDirectory : public ::testing::Test {
 protected:
  static constexpr std::uint64_t reserve = 320'000;
  static constexpr std::uint64_t ballast = 30'000;

  void TearDown() override { machine().faults() = {}; }

  world::SimMachine& machine() { return node.stage.machine(); }
  runtime::Disk& disk() { return node.stage.process().disk(); }
  void run_for(Duration time) { node.stage.world().run_for(time); }
  void fill() { machine().faults().space = machine().used(); }
  void use_reserve() {
    node.stage.limits = {.reserved_space = reserve, .reserved_part = 1};
    node.stage.environment().limits = node.stage.limits;
  }
  /// Leaves a stopped node with one record, of a topic that the metadata no longer has.
  void write_and_forget_topic() {
    ASSERT_TRUE(node.start());
    ASSERT_EQ(node.append(node.create()), 0);
    node.stop();
    node.known = [](const TopicPartition&, const TopicId&) { return std::optional<KnownLog>(); };
  }
  /// The metadata log removes `topic` at offset 5.
  void write_removal(TopicId topic) {
    protocol::RemoveTopicRecord removal;
    removal.topic_id = topic;
    const metadata::Record records[] = {{.body = removal}};
    Bytes batch = metadata::encode_batches(records, Offset(5), Epoch(1), 1'000).at(0).bytes;
    ASSERT_TRUE(node.stage.run(disk().create_directory("/a/__cluster_metadata-0")));
    ASSERT_TRUE(node.stage.run(runtime::replace_file(
        disk(), "/a/__cluster_metadata-0/00000000000000000005.log", std::move(batch))));
  }
  void commit_metadata(std::int64_t last) {
    auto image = std::make_shared<metadata::Image>();
    image->offset = Offset(last);
    node.image = std::move(image);
  }

  Directories node;
};

TEST_F(FullDirectory, a_start_releases_the_ballast_and_free_space_restores_it) {
  use_reserve();
  ASSERT_TRUE(node.start());
  run_for(1s);
  node.stop();
  ASSERT_TRUE(node.has_entry("/a", "cairn-ballast"));
  fill();
  ASSERT_TRUE(node.start());
  run_for(1min);
  EXPECT_FALSE(node.has_entry("/a", "cairn-ballast"));
  EXPECT_GE(*machine().faults().space - machine().used(), ballast - 1'000);
  const std::uint64_t used = machine().used();
  machine().faults().space = used + 2 * reserve;
  run_for(11s);
  EXPECT_GE(machine().used(), used + ballast);
}

TEST_F(FullDirectory, a_log_that_starts_again_takes_the_ballast_for_its_new_segment) {
  use_reserve();
  ASSERT_TRUE(node.start());
  const auto log = node.create();
  ASSERT_EQ(node.append(log), 0);
  run_for(1s);
  // Less than the ballast, and more than the old segment frees.
  machine().faults().space = machine().used() - (ballast - 1'000);
  machine().faults().new_files_need_space = true;
  EXPECT_TRUE(node.stage.run(log->truncate_fully_and_start_at(Offset(50))));
  EXPECT_TRUE(log->healthy());
  EXPECT_FALSE(node.has_entry("/a", "cairn-ballast"));
}

TEST_F(FullDirectory, followers_may_use_half_of_the_reserve) {
  use_reserve();
  DirectoryHealth health(testing::data_directory, node.stage.limits);
  machine().faults().space = machine().used() + reserve;
  EXPECT_EQ(node.stage.run(health.room(disk())), 0u);
  EXPECT_EQ(node.stage.run(health.room_for_replication(disk())), reserve / 2);
  EXPECT_EQ(reserved_space({}, 80 << 20), 10u << 20);
  EXPECT_EQ(reserved_space({}, 1 << 30), 32u << 20);
}

TEST_F(FullDirectory, every_rejected_write_is_reported) {
  ASSERT_TRUE(node.start());
  std::vector<std::string> reported;
  node->on_full([&reported](const std::string& path) { reported.push_back(path); });
  const auto log = node.create();
  ASSERT_EQ(node.append(log), 0);
  fill();
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(node.stage.run(testing::Stage::append_owned(
        log, testing::make_batch({.value_size = 100'000}), Epoch(0), record::Origin::client)));
  }
  EXPECT_EQ(reported, (std::vector<std::string>{"/a", "/a"}));
  node->on_full([](const std::string&) {});
}

TEST_F(FullDirectory, a_deletion_does_not_wait_for_its_delay) {
  ASSERT_TRUE(node.start());
  ASSERT_EQ(node.append(node.create()), 0);
  fill();
  ASSERT_TRUE(node.stage.run(node->remove(key)));
  run_for(2s);
  EXPECT_FALSE(node.has_entry("/a", "topic-0"));
}

TEST_F(FullDirectory, a_waiting_deletion_is_hastened_when_the_disk_fills) {
  ASSERT_TRUE(node.start());
  ASSERT_EQ(node.append(node.create()), 0);
  ASSERT_TRUE(node.stage.run(node->remove(key)));
  run_for(15s);
  ASSERT_TRUE(node.has_entry("/a", "-delete"));
  fill();
  run_for(12s);
  EXPECT_FALSE(node.has_entry("/a", "-delete"));
}

TEST_F(FullDirectory, a_start_removes_deleted_replicas_at_once) {
  ASSERT_TRUE(node.start());
  ASSERT_EQ(node.append(node.create()), 0);
  ASSERT_TRUE(node.stage.run(node->remove(key)));
  node.kill();
  fill();
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(node.has_entry("/a", "-delete"));
}

TEST_F(FullDirectory, a_start_frees_the_segments_that_retention_has_retired) {
  ASSERT_TRUE(node.start());
  auto log = node.create();
  ASSERT_EQ(node.append(log), 0);
  ASSERT_TRUE(node.stage.run(log->roll()));
  ASSERT_EQ(node.append(log), 1);
  ASSERT_TRUE(node.stage.run(log->flush()));
  log.reset();
  node.kill();
  const std::string first = "/a/topic-0/00000000000000000000.log";
  ASSERT_TRUE(node.stage.run(disk().rename(first, first + ".deleted")));
  machine().damage(first + ".deleted", Bytes(std::size_t{100'000}));
  fill();
  ASSERT_TRUE(node.start());
  log = node->find(key);
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->log_start(), Offset(1));
  EXPECT_EQ(log->log_end(), Offset(2));
  EXPECT_FALSE(log->damage().first_corrupt()) << "the deletion is no lost segment";
  EXPECT_LT(machine().used(), 100'000U);
}

TEST_F(FullDirectory, retention_does_not_wait_for_its_interval) {
  ASSERT_TRUE(node.start());
  run_for(31s);  // past the first periodic check
  LogOptions options;
  options.retention = {.retention_ms = -1, .retention_bytes = 1};
  const auto log = *node->create(key, testing::partition, options);
  ASSERT_EQ(node.append(log), 0);
  ASSERT_TRUE(node.stage.run(log->roll()));
  ASSERT_EQ(node.append(log), 1);
  ASSERT_TRUE(node.stage.run(log->flush()));
  log->set_high_watermark(log->log_end());
  run_for(15s);
  ASSERT_EQ(log->log_start(), Offset(0));
  fill();
  run_for(12s);
  EXPECT_EQ(log->log_start(), Offset(1));
  EXPECT_FALSE(node.has_entry("/a/topic-0", "00000000000000000000.log"));
}

TEST_F(FullDirectory, a_topic_whose_removal_is_committed_is_deleted) {
  write_and_forget_topic();
  write_removal(key.topic);
  commit_metadata(5);
  ASSERT_TRUE(node.start());
  run_for(61s);
  EXPECT_FALSE(node.has_entry("/a", "topic-0"));
}

TEST_F(FullDirectory, an_unknown_topic_without_a_removal_is_kept_as_a_stray) {
  write_and_forget_topic();
  write_removal({1, 2'000});
  commit_metadata(5);
  fill();
  ASSERT_TRUE(node.start());
  run_for(61s);
  EXPECT_TRUE(node.has_entry("/a", "-stray"));
}

TEST_F(FullDirectory, a_corrupt_topic_id_blocks_no_partition_that_needs_no_such_copy) {
  write_and_forget_topic();
  machine().flip_bit("/a/topic-0/partition.metadata", 0, 0);
  commit_metadata(5);
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(node.has_entry("/a", "-stray"));
  EXPECT_EQ(node.append(node.create()), 0);
}

TEST_F(FullDirectory, a_power_loss_before_the_first_flush_leaves_no_stray) {
  write_and_forget_topic();
  machine().damage("/a/topic-0/partition.metadata", Bytes());
  machine().damage("/a/topic-0/00000000000000000000.log", Bytes());
  commit_metadata(5);
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(node.has_entry("/a", "-stray"));
  EXPECT_EQ(node.append(node.create()), 0);
}

TEST_F(FullDirectory, a_stray_is_deleted_only_once_its_removal_is_committed) {
  write_and_forget_topic();
  write_removal(key.topic);
  commit_metadata(4);
  ASSERT_TRUE(node.start());
  run_for(61s);
  node.stop();
  ASSERT_TRUE(node.has_entry("/a", "-stray"));
  commit_metadata(5);
  ASSERT_TRUE(node.start());
  run_for(61s);
  EXPECT_FALSE(node.has_entry("/a", "topic-0"));
}

TEST(AvoidedDirectory, gets_new_logs_only_if_no_other_can) {
  Directories node({"/a", "/b"});
  ASSERT_TRUE(node.start());
  const std::vector<DirectoryId> ids = node->directory_ids();
  const auto place_of_new = [&node](int number) {
    const PartitionIndex index(number);
    return node->directory_id_of(**node->create({key.topic, index}, {"topic", index}, {}));
  };
  node->avoid({ids[0]});
  EXPECT_EQ(place_of_new(0), ids[1]);
  EXPECT_EQ(place_of_new(1), ids[1]);
  EXPECT_TRUE(node->cordoned_ids().empty());
  node->avoid(ids);
  EXPECT_EQ(place_of_new(2), ids[0]);
  node->avoid({});
  EXPECT_EQ(place_of_new(3), ids[0]);
}

}  // namespace cairn::storage::full_directory_test
