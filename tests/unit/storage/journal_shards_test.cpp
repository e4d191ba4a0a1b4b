// SPDX-License-Identifier: Apache-2.0
// The shards of a node share the journal of a log directory.
#include "journal_stage.hpp"

namespace cairn::storage::journal_shards_test {

using namespace std::chrono_literals;

class JournalOfShards : public ::testing::Test {
 protected:
  static constexpr int shards = 4;
  static constexpr std::uint64_t space = 4 << 20;
  static constexpr const char* journal_file = "/a/cairn-journal-0";

  void SetUp() override {
    stage.machine().faults().space = space;
    options.flush.flush_messages = 1;
    std::vector<LogDirectories*> all;
    for (int i = 0; i < shards; ++i) {
      LogDirectoriesOptions wanted{.paths = {"/a"},
                                   .metadata_path = "/a",
                                   .config = testing::log_config(),
                                   .share = {.index = i, .shards = shards},
                                   .journal = simulation::small_journal(256 << 10)};
      wanted.journal.max_bytes = space;
      wanted.journal.largest_append = 1 << 10;
      shares.push_back(
          std::make_unique<LogDirectories>(stage.environment(), stage.process().shard(), wanted));
      all.push_back(shares.back().get());
    }
    for (LogDirectories* each : all) each->share_with(all);
    ASSERT_TRUE(stage.run(all[0]->lock()));
    ASSERT_TRUE(stage.run(all[0]->format("cluster", BrokerId(1))));
    const KnownLogs known = [](const TopicPartition&, const TopicId&) { return KnownLog{}; };
    for (LogDirectories* each : all) ASSERT_TRUE(stage.run(each->load(known)));
    stage.run(commit_on_all());
    stage.world().run_for(1s);
  }
  void TearDown() override {
    stage.machine().faults() = {};
    stage.run(shares[0]->stop(BrokerEpoch(9)));
    EXPECT_FALSE(stage.machine().content(journal_file));
  }

  std::shared_ptr<PartitionLog> log(int shard) {
    const PartitionIndex index(shard);
    return *shares[static_cast<std::size_t>(shard)]->create({testing::key.topic, index},
                                                            {"topic", index}, options);
  }
  runtime::Task<> commit(int shard) {
    EXPECT_TRUE(co_await testing::Stage::append_owned(log(shard), testing::make_batch({}), Epoch(0),
                                                      record::Origin::client));
    EXPECT_TRUE(co_await log(shard)->commit());
  }
  runtime::Task<> commit_on_all() {
    std::vector<runtime::Task<>> commits;
    commits.reserve(shards);
    for (int i = 0; i < shards; ++i) commits.push_back(commit(i));
    co_await runtime::do_all(stage.process().shard().context(), std::move(commits));
  }

  testing::Stage stage;
  LogOptions options;
  std::vector<std::unique_ptr<LogDirectories>> shares;
};

TEST_F(JournalOfShards, the_appends_of_all_shards_share_a_write) {
  int flushes = 0;
  stage.machine().faults().device = journal_file;
  stage.machine().faults().flush_delay = 100ms;
  stage.machine().faults().fails = [&flushes](std::string_view operation, const std::string&) {
    flushes += operation == "sync" ? 1 : 0;
    return false;
  };
  stage.run(commit_on_all());
  EXPECT_LE(flushes, 2) << "one for the first append, and one for those that arrive meanwhile";
  for (int i = 0; i < shards; ++i) EXPECT_EQ(log(i)->durable(), Offset(2));
}

TEST_F(JournalOfShards, a_checkpoint_flushes_the_logs_of_all_shards) {
  stage.run(commit_on_all());
  for (int i = 0; i < shards; ++i) EXPECT_EQ(log(i)->flushed(), Offset(1));
  stage.world().run_for(3min);
  for (int i = 0; i < shards; ++i) EXPECT_EQ(log(i)->flushed(), Offset(2));
}

TEST_F(JournalOfShards, stays_below_an_eighth_of_the_free_space) {
  for (int i = 0; i < 1'000; ++i) stage.run(commit_on_all());
  EXPECT_LE(stage.machine().content(journal_file).value().size(), space / 8);
  EXPECT_FALSE(stage.machine().content("/a/cairn-journal-1"));
}

TEST(JournalReleases, cover_only_earlier_entries_of_their_partition_and_lower_segments) {
  const auto entry = [](int partition, Offset segment) {
    return log::JournalEntry{.topic_id = testing::key.topic,
                             .topic = "topic",
                             .partition = PartitionIndex(partition),
                             .segment = segment};
  };
  log::JournalReleases releases;
  releases.add(10, entry(0, Offset(50)));
  releases.add(20, entry(0, log::all_segments));
  releases.add(30, entry(0, Offset(40)));
  EXPECT_TRUE(releases.covers(5, entry(0, Offset(90))));
  EXPECT_FALSE(releases.covers(5, entry(1, Offset(0))));
  EXPECT_TRUE(releases.covers(25, entry(0, Offset(39))));
  EXPECT_FALSE(releases.covers(25, entry(0, Offset(40))));
  EXPECT_FALSE(releases.covers(35, entry(0, Offset(0))));
}

}  // namespace cairn::storage::journal_shards_test
