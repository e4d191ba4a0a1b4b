// SPDX-License-Identifier: Apache-2.0
// Several shards with logs in the same directories. Each has its own logs, and the directory-wide
// files cover all of them.
#include "directories_stage.hpp"

namespace cairn::storage::testing {
namespace {

constexpr std::int32_t partition_count = 6;

TopicPartition id_of(std::int32_t index) { return {"topic", PartitionIndex(index)}; }
LogKey shared_key_of(std::int32_t index) { return {key.topic, PartitionIndex(index)}; }

/// A node with several data shards, here all on one thread.
class SharedDirectories {
 public:
  explicit SharedDirectories(Stage& stage) : stage_(stage) {}

  void start(int shards) {
    std::vector<LogDirectories*> all;
    for (int i = 0; i < shards; ++i) {
      LogDirectoriesOptions options{
          .paths = {"/a", "/b"}, .metadata_path = "/a", .config = log_config()};
      options.share = {.index = i, .shards = shards};
      shares_.push_back(std::make_unique<LogDirectories>(
          stage_.environment(), stage_.process().shard(), std::move(options)));
      all.push_back(shares_.back().get());
    }
    for (LogDirectories* each : all) each->share_with(all);
    EXPECT_TRUE(stage_.run(first().lock()));
    EXPECT_TRUE(stage_.run(first().format("cluster", BrokerId(1))));
    const KnownLogs known = [](const TopicPartition&, const TopicId&) { return KnownLog{}; };
    for (LogDirectories* each : all) {
      EXPECT_TRUE(stage_.run(each->load(known)));
      EXPECT_TRUE(stage_.run(each->wait_recovered()));
    }
  }
  void stop() {
    stage_.run(first().stop(BrokerEpoch(9)));
    shares_.clear();
  }
  void kill() {
    stage_.before_forgetting = [this] { shares_.clear(); };
    stage_.kill();
    stage_.before_forgetting = nullptr;
    stage_.boot();
  }

  LogDirectories& first() { return *shares_.front(); }
  LogDirectories& owner(std::int32_t index) {
    const auto shards = static_cast<int>(shares_.size());
    return *shares_[static_cast<std::size_t>(
        ShardSlot::owner("topic", PartitionIndex(index), shards))];
  }
  /// The ends of all logs, each as its owner has it; -1 where it has none.
  std::vector<std::int64_t> ends() {
    std::vector<std::int64_t> ends;
    for (std::int32_t i = 0; i < partition_count; ++i) {
      const auto log = owner(i).find(shared_key_of(i));
      ends.push_back(log ? log->log_end().value() : -1);
    }
    return ends;
  }
  std::size_t log_count() const {
    std::size_t count = 0;
    for (const auto& share : shares_) count += share->logs().size();
    return count;
  }
  void append_to_each() {
    for (std::int32_t i = 0; i < partition_count; ++i) {
      const auto log = owner(i).create(shared_key_of(i), id_of(i), {});
      ASSERT_TRUE(log);
      EXPECT_TRUE(
          stage_.run(Stage::append_owned(*log, make_batch({}), Epoch(0), record::Origin::client)));
    }
  }

 private:
  Stage& stage_;
  std::vector<std::unique_ptr<LogDirectories>> shares_;
};

std::string recovery_points(Stage& stage, const std::string& directory) {
  const auto file = stage.machine().content(directory + "/recovery-point-offset-checkpoint");
  return file ? std::string(as_text(*file)) : "";
}

TEST(SharedLogDirectories, are_a_node_s_whose_number_of_shards_changes) {
  Stage stage(1);
  SharedDirectories node(stage);
  std::int64_t records = 0;
  for (const int shards : {3, 1, 2}) {
    node.start(shards);
    node.append_to_each();
    records = node.ends().front();
    EXPECT_EQ(node.ends(), std::vector(partition_count, records)) << shards;
    EXPECT_EQ(node.log_count(), partition_count) << "each log has one owner";
    node.stop();
  }
  EXPECT_GT(records, 2);
}

TEST(SharedLogDirectories, have_one_checkpoint_and_one_clean_marker) {
  Stage stage(1);
  SharedDirectories node(stage);
  node.start(3);
  node.append_to_each();
  node.stop();
  const std::string both = recovery_points(stage, "/a") + recovery_points(stage, "/b");
  for (std::int32_t i = 0; i < partition_count; ++i) {
    EXPECT_NE(both.find(fmt::format("topic {} ", i)), std::string::npos) << both;
  }
  EXPECT_TRUE(stage.machine().content("/a/.kafka_cleanshutdown"));
  node.start(3);
  EXPECT_EQ(node.first().previous_broker_epoch(), BrokerEpoch(9));
  EXPECT_FALSE(stage.machine().content("/a/.kafka_cleanshutdown"));
  node.stop();
}

/// A shard that loads late still has the checkpointed offsets of its logs.
TEST(SharedLogDirectories, keep_what_a_checkpoint_says_of_logs_that_are_not_loaded_yet) {
  Stage stage(1);
  SharedDirectories node(stage);
  node.start(2);
  node.append_to_each();
  stage.run(node.first().write_checkpoints());
  const std::string before = recovery_points(stage, "/a");
  node.kill();
  node.start(2);
  stage.run(node.first().write_checkpoints());
  EXPECT_EQ(recovery_points(stage, "/a").size(), before.size());
  EXPECT_EQ(node.ends().back(), node.ends().front());
  node.stop();
}

TEST(SharedLogDirectories, go_offline_together) {
  Stage stage(1);
  SharedDirectories node(stage);
  node.start(2);
  node.append_to_each();
  const auto log = node.owner(0).find(shared_key_of(0));
  const_cast<DirectoryHealth&>(log->health()).fail({ErrorCode::kafka_storage_error, "test"}, "it");
  stage.world().run_for(std::chrono::seconds(1));
  EXPECT_EQ(node.owner(0).online_count(), 1u);
  EXPECT_EQ(node.owner(1).online_count(), 1u);
  node.stop();
}

}  // namespace
}  // namespace cairn::storage::testing
