// SPDX-License-Identifier: Apache-2.0
// Limits of storage belong to the node: one shard may use all of a limit, and all shards together
// stay within it.
#include <cairn/runtime/permits.hpp>

#include "cleaner_stage.hpp"
#include "directories_stage.hpp"

namespace cairn::storage::testing {
namespace node_limits_test {

using namespace std::chrono_literals;

/// The log directories of a node with eight shards, here all on one thread.
class EightShards {
 public:
  static constexpr int shards = 8;

  explicit EightShards(CleanerOptions cleaner) : cleaner_(cleaner) { start(); }
  ~EightShards() { stop(); }

  void start() {
    std::vector<LogDirectories*> all;
    for (int i = 0; i < shards; ++i) {
      LogDirectoriesOptions options{.paths = {"/a"}, .metadata_path = "/a", .config = log_config()};
      options.cleaner = cleaner_;
      options.opened_at_start = 0;
      options.share = {.index = i, .shards = shards};
      shares_.push_back(std::make_unique<LogDirectories>(
          stage.environment(), stage.process().shard(), std::move(options)));
      all.push_back(shares_.back().get());
    }
    for (LogDirectories* each : all) each->share_with(all);
    EXPECT_TRUE(stage.run(all.front()->lock()));
    EXPECT_TRUE(stage.run(all.front()->format("cluster", BrokerId(1))));
    const KnownLogs known = [](const TopicPartition&, const TopicId&) { return KnownLog{}; };
    for (LogDirectories* each : all) EXPECT_TRUE(stage.run(each->load(known)));
    for (LogDirectories* each : all) EXPECT_TRUE(stage.run(each->wait_recovered()));
  }
  void stop() {
    stage.run(shares_.front()->stop(BrokerEpoch(1)));
    shares_.clear();
  }
  LogDirectories& owner(std::int32_t index) {
    return *shares_[static_cast<std::size_t>(
        ShardSlot::owner("topic", PartitionIndex(index), shards))];
  }
  /// A compacted log with one closed segment of 1,000 keys and more than 100 KB.
  std::shared_ptr<PartitionLog> dirty_log(std::int32_t index) {
    const PartitionIndex number(index);
    const auto log = *owner(index).create({key.topic, number}, {"topic", number}, compacted());
    const std::string value(100, 'v');
    for (int batch = 0; batch < 10; ++batch) {
      record::BatchBuilder builder;
      for (int i = 0; i < 100; ++i) {
        const std::string name = std::to_string(batch * 100 + i);
        builder.append(1'000, as_bytes(name), as_bytes(value));
      }
      EXPECT_TRUE(stage.run(append_keyed(log, builder.build())));
    }
    EXPECT_TRUE(stage.run(log->roll()));
    EXPECT_TRUE(stage.run(log->flush()));
    log->set_high_watermark(log->log_end());
    return log;
  }
  Instant now() { return stage.process().clock().now(); }

  Stage stage;

 private:
  CleanerOptions cleaner_;
  std::vector<std::unique_ptr<LogDirectories>> shares_;
};

TEST(NodeLimits, one_shard_cleans_with_the_whole_dedupe_buffer_and_the_whole_rate) {
  EightShards node(
      {.enabled = false, .dedupe_buffer_size = 100'000, .max_bytes_per_second = 100'000});
  const auto log = node.dirty_log(0);
  const Instant began = node.now();
  EXPECT_TRUE(node.stage.run(node.owner(0).cleaner().clean_one()));
  EXPECT_EQ(log->clean_point(), Offset(1'000));
  EXPECT_GT(node.now() - began, 1s);
  EXPECT_LT(node.now() - began, 6s);
}

TEST(NodeLimits, the_cleaners_of_all_shards_share_one_rate) {
  EightShards node({.enabled = false, .max_bytes_per_second = 100'000});
  for (int i = 0; i < EightShards::shards; ++i) node.dirty_log(i);
  const Instant began = node.now();
  std::vector<std::shared_ptr<std::optional<bool>>> runs;
  for (int i = 0; i < EightShards::shards; ++i) {
    runs.push_back(node.stage.start(node.owner(i).cleaner().clean_one()));
  }
  EXPECT_TRUE(node.stage.world().run_until(
      [&] { return std::ranges::all_of(runs, [](const auto& run) { return run->has_value(); }); }));
  EXPECT_GT(node.now() - began, 8s);
}

TEST(NodeLimits, one_cleaner_thread_cleans_the_logs_of_all_shards_one_after_another) {
  EightShards node({.max_bytes_per_second = 100'000});
  std::vector<std::shared_ptr<PartitionLog>> logs;
  for (int i = 0; i < EightShards::shards; ++i) logs.push_back(node.dirty_log(i));
  std::ptrdiff_t clean = 0;
  for (int step = 0; step < 200; ++step) {
    node.stage.world().run_for(500ms);
    const auto now_clean = std::ranges::count(logs, Offset(1'000), &PartitionLog::clean_point);
    EXPECT_LE(now_clean - std::exchange(clean, now_clean), 1) << "a cleaning takes over a second";
  }
  EXPECT_EQ(clean, EightShards::shards);
}

TEST(NodeLimits, more_shards_than_recovery_threads_open_all_their_logs) {
  EightShards node({.enabled = false});
  for (int i = 0; i < 24; ++i) node.dirty_log(i);
  node.stop();
  node.start();
  for (int i = 0; i < 24; ++i)
    EXPECT_NE(node.owner(i).find({key.topic, PartitionIndex(i)}), nullptr);
}

TEST(NodeLimits, a_throttle_counts_what_another_shard_has_moved) {
  Stage stage;
  IoThrottle first(stage.process().clock(), 1'000), second(stage.process().clock(), 1'000);
  second.share_with(first);
  const auto one = stage.start(first.take(5'000));
  const auto two = stage.start(second.take(5'000));
  stage.world().run_for(9s);
  EXPECT_FALSE(two->has_value());
  stage.world().run_for(2s);
  EXPECT_TRUE(one->has_value() && two->has_value());
}

TEST(NodeLimits, permits_go_to_the_shards_in_request_order) {
  Stage stage;
  runtime::Shard& shard = stage.process().shard();
  runtime::Shard& home = stage.world().start("home").shard();
  runtime::Permits permits(home, 1);
  EXPECT_TRUE(stage.run(permits.take(shard)));
  const auto second = stage.start(permits.take(shard));
  stage.world().run_for(1s);
  EXPECT_FALSE(second->has_value());
  stage.run(permits.give_back(shard));
  const auto third = stage.start(permits.take(shard));
  stage.world().run_for(1s);
  EXPECT_TRUE(second->has_value());
  EXPECT_FALSE(third->has_value());
  permits.set_limit(2);
  stage.world().run_for(1s);
  EXPECT_TRUE(third->has_value());
}

TEST(NodeLimits, idle_read_buffers_are_bounded_for_all_shards_and_released) {
  constexpr std::size_t size = 16'384;
  const auto first = std::make_shared<BufferPool>(2 * size);
  const auto second = std::make_shared<BufferPool>(2 * size);
  second->share_with(*first);
  {
    const BufferPool::Lent lent[] = {first->lend(size), first->lend(size), first->lend(size)};
  }
  EXPECT_EQ(first->idle_bytes(), 2 * size);
  second->lend(size);
  EXPECT_EQ(second->idle_bytes(), 2 * size);
  EXPECT_EQ(first->release_unused(), 0u);
  first->lend(size);
  EXPECT_EQ(first->release_unused(), size) << "the buffer in use stays";
  EXPECT_EQ(first->release_unused(), size);
  second->lend(size);
  EXPECT_EQ(first->idle_bytes(), size);
}

TEST(NodeLimits, an_idle_node_returns_its_read_buffers_to_the_system) {
  EightShards node({.enabled = false});
  Environment& environment = node.stage.environment();
  const auto returned = std::make_shared<int>(0);
  environment.return_memory = [returned] { ++*returned; };
  environment.buffers->lend(4 << 20);
  node.stage.world().run_for(25s);
  EXPECT_EQ(environment.buffers->idle_bytes(), 0u);
  EXPECT_EQ(*returned, 1);
}

TEST(NodeLimits, one_shard_may_keep_all_open_files_until_another_needs_some) {
  Stage stage;
  OpenFiles first(6), second(6);
  for (OpenFiles* each : {&first, &second}) {
    each->share_with(stage.process().shard(), {&first, &second});
  }
  FileSlot slots[16];
  for (std::size_t i = 0; i < std::size(slots); ++i) {
    OpenFiles& files = i < 8 ? first : second;
    ASSERT_TRUE(stage.run(files.open(slots[i], stage.process().disk(), "/data/" + std::to_string(i),
                                     runtime::OpenMode::create)));
    EXPECT_EQ(first.size() + second.size(), std::min<std::size_t>(i + 1, 6));
  }
  EXPECT_EQ(second.size(), 3u);
}

}  // namespace node_limits_test
}  // namespace cairn::storage::testing
