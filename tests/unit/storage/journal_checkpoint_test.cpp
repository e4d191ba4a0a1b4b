// SPDX-License-Identifier: Apache-2.0
// How the journal shares its device: checkpoints in pieces, and large appends that bypass it.
#include <map>

#include "journal_stage.hpp"
#include "log/segment.hpp"

namespace cairn::storage::journal_checkpoint_test {

using namespace std::chrono_literals;

class JournalCheckpoint : public testing::JournalStage {
 protected:
  static constexpr const char* file_system = "/a/.lock";  // a syncfs has this path

  void count_operations() {
    machine().faults().fails = [this](std::string_view operation, const std::string& path) {
      ++counts[fmt::format("{} {}", operation, path)];
      return false;
    };
  }
  int count(std::string_view operation, std::string_view path) {
    return counts[fmt::format("{} {}", operation, path)];
  }
  void postpone_checkpoints() {
    node.journal.max_bytes = 1 << 20;
    node.journal.checkpoint_bytes = 1 << 19;
    node.stop();
    ASSERT_TRUE(node.start());
  }
  /// At a rate that a checkpoint can follow. Returns false once a commit fails.
  bool write_slowly(int logs, int commits, Duration pause = 50ms) {
    for (int i = 0; i < commits; ++i) {
      const auto written = node->find({testing::key.topic, PartitionIndex(i % logs)});
      if (!written || !written->healthy()) return false;
      append(i % logs, 'v', 300);
      if (!node.stage.run(written->commit())) return false;
      ++committed;
      node.stage.world().run_for(pause);
    }
    return true;
  }

  std::map<std::string, int> counts;
  int committed = 0;
};

TEST_F(JournalCheckpoint, writes_pieces_and_does_not_flush_the_file_system) {
  warm_up(3);
  count_operations();
  ASSERT_TRUE(write_slowly(3, 300));
  node.stage.world().run_for(3min);
  EXPECT_EQ(count("sync", file_system), 0);
  for (int i = 0; i < 3; ++i) {
    EXPECT_GT(count("write_back", segment_of(i)), count("sync", segment_of(i)));
    EXPECT_LT(count("sync", segment_of(i)), 30) << "of 100 commits";
    EXPECT_EQ(log(i)->flushed(), log(i)->log_end());
  }
}

TEST_F(JournalCheckpoint, appends_are_written_back_before_a_checkpoint_is_due) {
  postpone_checkpoints();
  warm_up(2);
  count_operations();
  ASSERT_TRUE(write_slowly(2, 200));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(count("sync", segment_of(i)), 0);
    EXPECT_LT(log(i)->journal().dirty_bytes(), log(i)->files().active().size / 4);
  }
}

TEST_F(JournalCheckpoint, under_load_a_write_back_begins_only_at_a_commit) {
  postpone_checkpoints();
  warm_up(1);
  for (int i = 0; i < 300; ++i) {
    ASSERT_TRUE(write_slowly(1, 1, 2ms));
    const std::uint64_t after_commit = log(0)->journal().dirty_bytes();
    node.stage.world().run_for(9ms);
    ASSERT_EQ(log(0)->journal().dirty_bytes(), after_commit) << "after commit " << i;
  }
  EXPECT_LT(log(0)->journal().dirty_bytes(), log(0)->files().active().size / 4);
}

TEST_F(JournalCheckpoint, a_burst_is_written_back_without_a_further_commit) {
  postpone_checkpoints();
  warm_up(1);
  count_operations();
  ASSERT_TRUE(write_slowly(1, 100, 1ms));
  ASSERT_GT(log(0)->journal().dirty_bytes(), log(0)->files().active().size / 2);
  node.stage.world().run_for(3s);
  EXPECT_EQ(count("sync", segment_of(0)), 0);
  EXPECT_LT(log(0)->journal().dirty_bytes(), log(0)->files().active().size / 4);
}

TEST_F(JournalCheckpoint, a_truncation_flushes_only_its_own_log) {
  constexpr int logs = 5;
  warm_up(logs);
  for (int i = 0; i < logs; ++i) commit(i);
  count_operations();
  ASSERT_TRUE(node.stage.run(log(0)->truncate_to(Offset(1))));
  EXPECT_EQ(count("sync", file_system), 0);
  EXPECT_EQ(count("sync", segment_of(logs - 1)), 0);
  commit(0, 'w');
  lose_unflushed(logs);
  ASSERT_TRUE(node.start());
  for (int i = 0; i < logs; ++i) EXPECT_EQ(log(i)->log_end(), Offset(2));
  EXPECT_TRUE(as_text(*machine().content(segment_of(0))).contains("wwwwwwwwww"));
}

TEST_F(JournalCheckpoint, a_log_is_flushed_before_it_releases_its_entries_J13) {
  warm_up(1);
  commit(0);
  ASSERT_TRUE(node.stage.run(log(0)->journal().release()));
  lose_unflushed(1);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(2));
}

TEST_F(JournalCheckpoint, removed_logs_are_not_flushed_and_wait_for_the_journal_once) {
  constexpr int logs = 5;
  warm_up(logs);
  for (int i = 0; i < logs; ++i) commit(i);
  count_operations();
  for (int i = 1; i < logs; ++i) {
    ASSERT_TRUE(node.stage.run(node->remove({testing::key.topic, PartitionIndex(i)})));
  }
  node.stage.run(node->forget_removed());
  for (int i = 0; i < logs; ++i) EXPECT_EQ(count("sync", segment_of(i)), 0);
  node.stage.world().run_for(3min);
  EXPECT_EQ(node->online_count(), 1U);
  EXPECT_EQ(log(0)->flushed(), Offset(2));
}

TEST_F(JournalCheckpoint, a_log_flushes_what_a_full_journal_has_rejected_J14) {
  warm_up(2);
  machine().faults().device = "/a/topic-1";
  machine().faults().flush_delay = 20s;  // keeps a checkpoint from releasing anything
  commit(1);
  constexpr std::size_t size = 1'000;  // 90 of them overfill the journal
  for (char fill = '!'; fill < '!' + 90; ++fill) {
    append(0, fill, size);
    ASSERT_TRUE(node.stage.run(log(0)->commit()));
    const std::string value(size, fill);
    EXPECT_TRUE(as_text(machine().durable_content(journal_file)).contains(value) ||
                as_text(machine().durable_content(segment_of(0))).contains(value));
  }
  EXPECT_GT(log(0)->flushed(), Offset(1));
}

TEST_F(JournalCheckpoint, a_truncation_waits_for_a_checkpoint_if_the_journal_is_full) {
  warm_up(2);
  machine().faults().device = "/a/topic-1";
  machine().faults().flush_delay = 20s;
  commit(1);
  for (int i = 0; i < 200; ++i) commit(0);
  ASSERT_TRUE(node.stage.run(log(0)->truncate_to(Offset(1))));
  machine().faults() = {};
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
}

TEST_F(JournalCheckpoint, commits_do_not_wait_for_a_slow_checkpoint) {
  warm_up(2);
  machine().faults().device = "/a/topic-";
  machine().faults().flush_delay = 1s;
  const Instant began = node.stage.environment().clock.now();
  ASSERT_TRUE(write_slowly(2, 50));  // more than the checkpoint's threshold
  EXPECT_LT(node.stage.environment().clock.now() - began, 50 * 50ms + 1s);
  machine().faults() = {};
  lose_unflushed(2);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(26));
}

TEST_F(JournalCheckpoint, a_failed_write_back_takes_the_directory_offline_and_loses_nothing_J12) {
  warm_up(1);
  machine().faults().fails = [](std::string_view operation, const std::string&) {
    return operation == "write_back";
  };
  EXPECT_FALSE(write_slowly(1, 100));
  EXPECT_EQ(node->online_count(), 0U);
  machine().faults() = {};
  node.crash();
  ASSERT_TRUE(node.start());
  EXPECT_GE(log(0)->log_end(), Offset(1 + committed));
}

TEST_F(JournalCheckpoint, large_appends_bypass_a_slow_journal_and_stay_durable) {
  warm_up(2);
  commit(0);
  machine().faults().device = journal_file;
  machine().faults().flush_delay = 100ms;
  const runtime::Clock& clock = node.stage.environment().clock;
  const auto commit_large = [this] {
    append(0, 'v', node.journal.large_append);
    ASSERT_TRUE(node.stage.run(log(0)->commit()));
  };
  for (const Instant end = clock.now() + 8s; clock.now() < end;) commit_large();
  count_operations();
  for (int i = 0; i < 20; ++i) commit_large();
  EXPECT_EQ(count("sync", segment_of(0)), 20);
  commit(1);
  EXPECT_EQ(count("sync", segment_of(1)), 0) << "small appends still use the journal";
  const Offset end = log(0)->log_end();
  machine().faults() = {};
  lose_unflushed(2);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), end);
  EXPECT_EQ(log(1)->log_end(), Offset(2));
}

}  // namespace cairn::storage::journal_checkpoint_test
