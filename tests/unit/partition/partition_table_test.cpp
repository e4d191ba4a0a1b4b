// SPDX-License-Identifier: Apache-2.0
#include "table_stage.hpp"

namespace cairn::partition {
namespace partition_table_test {

/// What a fetch session remembers of "topic", which was deleted since.
class NamesakeTest : public ::testing::Test {
 protected:
  void SetUp() override {
    stage.create_topic("topic");
    stage.start();
    remembered = {stage.id_of("topic"), "topic", PartitionIndex(0)};
    stage.delete_topic("topic");
    stage.apply();
  }

  testing::TableStage stage;
  replication::FetchKey remembered;
};

TEST_F(NamesakeTest, another_topic_of_the_name_is_inconsistent) {
  stage.create_topic("topic");
  stage.apply();
  EXPECT_EQ(stage.table().why_missing(remembered), ErrorCode::inconsistent_topic_id);
}

TEST_F(NamesakeTest, a_name_that_nobody_has_is_unknown) {
  EXPECT_EQ(stage.table().why_missing(remembered), ErrorCode::unknown_topic_or_partition);
}

TEST_F(NamesakeTest, an_id_that_never_had_a_name_is_unknown) {
  remembered.topic.clear();
  EXPECT_EQ(stage.table().why_missing(remembered), ErrorCode::unknown_topic_id);
}

TEST(PartitionTable, takes_nothing_of_a_deleted_topic_for_its_namesake_L37) {
  testing::TableStage stage;
  stage.create_topic("topic");
  stage.start();
  EXPECT_EQ(stage.append("topic"), 0);
  stage.stop();
  stage.delete_topic("topic");
  stage.create_topic("topic");
  stage.start();
  EXPECT_EQ(stage.append("topic"), 0);
}

TEST(PartitionTable, keeps_a_removed_replica_if_the_metadata_log_is_missing_REP4) {
  testing::TableStage stage;
  stage.create_topic("topic");
  stage.start();
  ASSERT_EQ(stage.append("topic"), 0);
  stage.delete_topic("topic");
  stage.apply();
  stage.stage().world().run_for(std::chrono::minutes(5));
  EXPECT_EQ(stage.table().image_origin(), ImageOrigin::snapshot);
  EXPECT_FALSE(stage.stage().machine().files_below("/a/topic").empty());
}

// Some are ready by the time their topic's turn comes, and have no partition yet.
TEST(PartitionTable, leaves_no_log_of_topics_that_were_deleted_while_their_logs_were_opened) {
  std::vector<std::string> names;
  for (int i = 0; i < 10; ++i) names.push_back(fmt::format("topic{}", i));
  testing::TableStage stage;
  for (const std::string& name : names) stage.create_topic(name);
  stage.start();
  for (const std::string& name : names) ASSERT_EQ(stage.append(name), 0);
  stage.stop();
  stage.begin_with_closed_logs();
  stage.apply();
  runtime::Disk& disk = stage.stage().process().disk();
  ASSERT_TRUE(stage.stage().run(disk.create_directory("/a/__cluster_metadata-0")));
  ASSERT_TRUE(stage.stage().run(
      runtime::replace_file(disk, "/a/__cluster_metadata-0/00000000000000000000.log", Bytes())));
  for (const std::string& name : names) stage.delete_topic(name);
  stage.apply();
  for (const std::string& name : names) {
    EXPECT_TRUE(stage.stage().machine().files_below("/a/" + name + "-0/").empty()) << name;
    stage.create_topic(name);
  }
  stage.apply();
  for (const std::string& name : names) EXPECT_EQ(stage.append(name), 0);
}

TEST(PartitionTable, lets_no_flush_begin_once_it_stops) {
  constexpr int at_once = storage::EnvironmentLimits{}.flushes_per_directory;
  constexpr int partitions = 5 * at_once;
  const auto name = [](int i) { return fmt::format("topic{}", i); };
  testing::TableStage stage;
  for (int i = 0; i < partitions; ++i) stage.create_topic(name(i));
  stage.start();
  storage::DirectoryHealth& health = stage.find(name(0))->log().health();
  for (int i = 0; i < at_once; ++i) ASSERT_TRUE(stage.stage().run(health.begin_flush()));
  for (int i = 0; i < partitions; ++i) {
    storage::LogOptions options = stage.find(name(i))->log().options();
    options.flush.flush_messages = 1;
    stage.find(name(i))->configure(options, 1);
    ASSERT_EQ(stage.append(name(i)), 0);
  }
  int flushes = 0;
  auto& fails = stage.stage().machine().faults().fails;
  fails = [&flushes](std::string_view operation, const std::string& path) {
    flushes += operation == "sync" && path.ends_with(".log");
    return false;
  };
  for (int i = 0; i < at_once; ++i) health.end_flush();
  stage.stage().run(stage.table().stop());
  fails = nullptr;
  EXPECT_LE(flushes, at_once) << "the directories flush all logs at once";
}

}  // namespace partition_table_test
}  // namespace cairn::partition
