// SPDX-License-Identifier: Apache-2.0
// Starts with log directories that do not belong together, and with many logs.
#include <cairn/storage/meta_properties.hpp>

#include "directories/log_directory.hpp"
#include "directories_stage.hpp"
#include "failing_call.hpp"

namespace cairn::storage::testing::directories_start_test {

TEST(DirectoriesStart, fails_if_two_directories_do_not_belong_together) {
  const DirectoryId first{1, 1'000}, second{1, 2'000};
  const std::pair<MetaProperties, const char*> cases[] = {
      {{1, "cluster", BrokerId(2), second, {}}, "/b belongs to node 2 of cluster cluster"},
      {{1, "other", BrokerId(1), second, {}}, "/b belongs to node 1 of cluster other"},
      {{1, "cluster", BrokerId(1), first, {}}, "one is a copy of the other"}};
  for (const auto& [meta, error] : cases) {
    Directories node({"/a", "/b"});
    put_file(node.stage, "/a/meta.properties",
             encode_meta_properties({1, "cluster", BrokerId(1), first, {}}));
    put_file(node.stage, "/b/meta.properties", encode_meta_properties(meta));
    const StartResult<> started = node.start();
    ASSERT_FALSE(started);
    EXPECT_TRUE(started.error().contains(error)) << started.error();
    EXPECT_EQ(node.stage.machine().content("/b/meta.properties"), encode_meta_properties(meta));
  }
}

/// Counts the files that a real disk would read ahead, by their extension.
class PrefetchingDisk : public runtime::Disk {
 public:
  template <class T = void>
  using Call = runtime::Task<Result<T>>;

  explicit PrefetchingDisk(Stage& stage)
      : machine_(stage.machine()), disk_(stage.process().disk()) {}

  runtime::Task<> prefetch(std::vector<std::string> paths,
                           bool (*wanted)(std::string_view)) override {
    for (const std::string& path : paths) {
      std::vector<std::string> files = machine_.files_below(path + "/");
      std::erase_if(files, [&](const auto& file) {
        return wanted == nullptr || !wanted(file.substr(path.size() + 1));
      });
      if (machine_.content(path)) files.push_back(path);
      for (const std::string& file : files) ++prefetched[file.substr(file.rfind('.') + 1)];
    }
    co_return;
  }
  Call<std::unique_ptr<runtime::File>> open(std::string path, runtime::OpenMode mode) override {
    return disk_.open(std::move(path), mode);
  }
  Call<std::vector<runtime::DirectoryEntry>> list(std::string path) override {
    return disk_.list(std::move(path));
  }
  Call<> rename(std::string from, std::string to) override {
    return disk_.rename(std::move(from), std::move(to));
  }
  Call<> remove(std::string path) override { return disk_.remove(std::move(path)); }
  Call<> remove_all(std::string path) override { return disk_.remove_all(std::move(path)); }
  Call<> create_directory(std::string path) override {
    return disk_.create_directory(std::move(path));
  }
  Call<> sync_directory(std::string path) override { return disk_.sync_directory(std::move(path)); }
  Call<runtime::FileStatus> stat(std::string path) override { return disk_.stat(std::move(path)); }
  Call<> set_modified(std::string path, WallTime time) override {
    return disk_.set_modified(std::move(path), time);
  }
  Call<std::unique_ptr<runtime::DirectoryLock>> lock(std::string path) override {
    return disk_.lock(std::move(path));
  }
  Call<runtime::Space> free_space(std::string path) override {
    return disk_.free_space(std::move(path));
  }
  runtime::Task<> compute_for(runtime::Work work, std::function<void()> function) override {
    return disk_.compute_for(work, std::move(function));
  }

  std::map<std::string, int> prefetched;

 private:
  world::SimMachine& machine_;
  runtime::Disk& disk_;
};

constexpr int many_logs = 2 * logs_prefetched_together;

std::map<std::string, int> prefetched_by_start(Directories& node) {
  Stage& stage = node.stage;
  PrefetchingDisk disk(stage);
  Environment environment(disk, stage.process().clock(), Random(7), stage.limits);
  LogDirectoriesOptions options{.paths = {"/a"}, .metadata_path = "/a", .config = log_config()};
  options.opened_at_start = 1;
  LogDirectories directories(environment, stage.process().shard(), std::move(options));
  EXPECT_TRUE(stage.run(directories.lock()));
  EXPECT_TRUE(stage.run(directories.format("cluster", BrokerId(1))));
  EXPECT_TRUE(stage.run(directories.load(node.known)));
  EXPECT_TRUE(stage.run(directories.wait_recovered()));
  EXPECT_EQ(std::ssize(directories.logs()), many_logs);
  stage.run(directories.stop(BrokerEpoch(9)));
  return disk.prefetched;
}

TEST(DirectoriesStart, reads_each_file_ahead_once_and_indexes_only_after_a_crash) {
  const damaged::Errors quiet;
  Directories node;
  ASSERT_TRUE(node.start());
  for (int i = 0; i < many_logs; ++i) {
    const PartitionIndex index(i);
    ASSERT_EQ(node.append(node->create({key.topic, index}, {"topic", index}, {}).value()), 0);
  }
  node.stop();
  for (const bool is_clean : {true, false}) {
    node.kill();
    if (!is_clean) node.stage.machine().damage("/a/.kafka_cleanshutdown", std::nullopt);
    auto prefetched = prefetched_by_start(node);
    EXPECT_EQ(prefetched["metadata"], many_logs);
    EXPECT_EQ(prefetched["log"], many_logs);
    EXPECT_EQ(prefetched["timeindex"], is_clean ? 0 : many_logs);
  }
}

}  // namespace cairn::storage::testing::directories_start_test
