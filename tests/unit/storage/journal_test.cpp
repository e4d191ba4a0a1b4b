// SPDX-License-Identifier: Apache-2.0
// The write-ahead journal in chosen situations. The storage simulation draws the others.
#include "journal_stage.hpp"

namespace cairn::storage::journal_test {

using namespace std::chrono_literals;
using testing::make_batch;
using JournalTest = testing::JournalStage;

TEST_F(JournalTest, one_flush_makes_the_appends_of_all_partitions_durable) {
  warm_up(5);
  std::vector<std::string> synced;
  machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    if (operation == "sync") synced.push_back(path);
    return false;
  };
  for (int i = 0; i < 5; ++i) commit(i);
  machine().faults() = {};
  EXPECT_FALSE(synced.empty());
  for (const std::string& path : synced) EXPECT_TRUE(path.starts_with(journal_file)) << path;
  lose_unflushed(5);
  ASSERT_TRUE(node.start());
  for (int i = 0; i < 5; ++i) EXPECT_EQ(log(i)->log_end(), Offset(2));
  EXPECT_FALSE(machine().content(journal_file));
}

TEST_F(JournalTest, reuses_its_extents_and_stays_within_its_limit) {
  warm_up(1);
  for (int i = 0; i < 500; ++i) commit(0);
  EXPECT_LE(machine().content(journal_file)->size(),
            log::journal_extents_start + node.journal.max_bytes);
  lose_unflushed(1);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(501));
}

TEST_F(JournalTest, a_large_append_flushes_its_segment) {
  warm_up(1);
  append(0, 'v', node.journal.largest_append);
  commit(0);
  EXPECT_EQ(log(0)->flushed(), Offset(3));
}

TEST_F(JournalTest, a_clean_stop_and_an_idle_node_leave_none) {
  warm_up(1);
  commit(0);
  node.stage.world().run_for(3min);
  EXPECT_FALSE(machine().content(journal_file));
  EXPECT_EQ(log(0)->flushed(), Offset(2));
  warm_up(1);
  commit(0);
  node.stop();
  EXPECT_FALSE(machine().content(journal_file));
  EXPECT_TRUE(machine().content("/a/.kafka_cleanshutdown"));
}

TEST_F(JournalTest, is_replayed_also_when_it_is_switched_off) {
  warm_up(1);
  commit(0);
  lose_unflushed(1);
  node.journal = {};
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(2));
  commit(0);
  node.stage.world().run_for(1s);
  EXPECT_FALSE(machine().content(journal_file));
}

TEST_F(JournalTest, a_replay_does_not_undo_a_truncation) {
  warm_up(1);
  commit(0);
  ASSERT_TRUE(node.stage.run(log(0)->truncate_to(Offset(1))));
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
}

TEST_F(JournalTest, a_corrupt_header_does_not_bring_truncated_records_back) {
  for (const std::size_t copy : {std::size_t{0}, log::journal_header_slot}) {
    commit(0);  // after a start, a log's first append does not request a journal
    warm_up(1);
    const Offset end = log(0)->log_end();
    commit(0);
    ASSERT_TRUE(node.stage.run(log(0)->truncate_to(end)));
    node.kill();
    Bytes journal = *machine().content(journal_file);
    journal[copy] ^= std::byte{1};
    machine().damage(journal_file, journal);
    ASSERT_TRUE(node.start());
    EXPECT_EQ(log(0)->log_end(), end);
  }
}

TEST_F(JournalTest, a_replica_that_is_removed_and_assigned_again_starts_empty) {
  warm_up(2);
  commit(1);
  commit(0);
  ASSERT_TRUE(node.stage.run(node->remove({testing::key.topic, PartitionIndex(0)})));
  node.stage.run(node->forget_removed());
  commit(0);  // the same batch as the first of the old replica
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
}

TEST_F(JournalTest, a_replay_leaves_what_another_program_has_written_since) {
  warm_up(1);
  commit(0, 'a');
  commit(0, 'b');
  lose_unflushed(1);
  Bytes content = *machine().content(segment_of(0));
  Bytes other = make_batch({}, 'k');
  record::stamp_base_offset(other, Offset(1));
  content.insert(content.end(), other.begin(), other.end());
  machine().damage(segment_of(0), content);
  EXPECT_EQ(replay(ReplayMode::apply).at(0).missing, 0u);
  EXPECT_EQ(machine().content(segment_of(0)), content);
}

TEST_F(JournalTest, an_inspection_counts_what_is_missing_and_changes_nothing) {
  warm_up(1);
  commit(0);
  commit(0);
  lose_unflushed(1);
  const auto before = machine().content(segment_of(0));
  EXPECT_EQ(replay(ReplayMode::inspect).at(0).missing, 2u);
  EXPECT_EQ(machine().content(segment_of(0)), before);
  EXPECT_EQ(replay(ReplayMode::apply).at(0).missing, 2u);
  EXPECT_TRUE(replay(ReplayMode::inspect).empty());
}

TEST_F(JournalTest, a_corrupt_record_is_reported_and_other_logs_are_restored) {
  warm_up(2);
  commit(0, 'a');
  commit(1, 'b');
  lose_unflushed(2);
  Bytes content = *machine().content(journal_file);
  content.at(as_text(content).find("aaaaaaaaaa")) = std::byte{'x'};
  machine().damage(journal_file, content);
  const ReplayedJournal replayed = replay(ReplayMode::apply).at(0);
  EXPECT_NE(replayed.damage, "");
  EXPECT_EQ(replayed.missing, 1u);
  EXPECT_TRUE(node.has_entry("/a", "cairn-journal-0.damaged"));
}

TEST_F(JournalTest, a_failed_write_takes_the_directory_offline) {
  warm_up(1);
  machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "sync" && path.starts_with(journal_file);
  };
  append(0);
  EXPECT_FALSE(node.stage.run(node->find(testing::key)->commit()));
  EXPECT_EQ(node->find(testing::key)->durable(), Offset(1));
  EXPECT_EQ(node->online_count(), 0u);
}

TEST_F(JournalTest, a_topic_can_be_deleted_on_a_full_disk) {
  warm_up(1);
  ASSERT_TRUE(node.stage.run(
      testing::Stage::append_owned(log(0), make_batch({}), Epoch(1), record::Origin::client)));
  machine().faults().space = machine().used();  // no room for the leader epochs
  EXPECT_TRUE(node.stage.run(node->remove(testing::key)));
  EXPECT_EQ(node->online_count(), 1u);
}

TEST_F(JournalTest, a_replay_flushes_what_a_killed_process_left_in_the_page_cache) {
  warm_up(1);
  commit(0);
  node.kill();
  EXPECT_EQ(replay(ReplayMode::apply).at(0).missing, 0u);
  EXPECT_EQ(to_bytes(machine().durable_content(segment_of(0))), machine().content(segment_of(0)));
}

TEST_F(JournalTest, the_first_commit_of_a_new_segment_flushes_it_with_its_name) {
  warm_up(1);
  ASSERT_TRUE(node.stage.run(log(0)->roll()));
  commit(0);
  EXPECT_FALSE(machine().durable_content("/a/topic-0/00000000000000000001.log").empty());
}

TEST_F(JournalTest, a_replay_does_not_undo_a_compaction) {
  const auto keyed = [](std::string_view key) {
    record::BatchBuilder builder({});
    builder.append(1'000, as_bytes(key), as_bytes(key));
    return builder.build();
  };
  options.cleaning.compact = true;
  options.cleaning.min_dirty_ratio = 0;
  options.roll.segment_bytes = static_cast<std::int32_t>(3 * keyed("a").size());
  for (const char* key : {"a", "b", "c", "c", "d", "e", "f"}) {
    ASSERT_TRUE(node.stage.run(
        testing::Stage::append_owned(log(0), keyed(key), Epoch(0), record::Origin::client)));
    ASSERT_TRUE(node.stage.run(log(0)->commit()));
    node.stage.world().run_for(100ms);
  }
  log(0)->set_high_watermark(log(0)->log_end());
  ASSERT_TRUE(node.stage.run(node->cleaner().clean_one()));
  const auto cleaned = machine().content(segment_of(0));
  ASSERT_EQ(cleaned->size(), 2 * keyed("a").size());
  node.kill();
  replay(ReplayMode::apply);
  EXPECT_EQ(machine().content(segment_of(0)), cleaned);
}

class JournalOfTwoDirectories : public JournalTest {
 protected:
  JournalOfTwoDirectories() : JournalStage({"/a", "/b"}) {}

  void move_to(const std::string& path) {
    ASSERT_TRUE(node.stage.run(node->move(testing::key, path)));
    ASSERT_TRUE(
        node.stage.world().run_until([&] { return log(0)->directory().starts_with(path); }));
    node.stage.world().run_for(100ms);
  }
};

TEST_F(JournalOfTwoDirectories, a_log_that_returns_does_not_get_its_old_records) {
  warm_up(1);
  commit(0);
  move_to("/b");
  ASSERT_TRUE(node.stage.run(log(0)->truncate_to(Offset(1))));
  move_to("/a");
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
}

TEST_F(JournalTest, a_recovery_reads_only_the_end_of_a_busy_log) {
  node.stage.environment().limits.scanned_whole = 100'000;
  for (int i = 0; i < 3'000; ++i) {
    append(0, 'v', 1'500);
    ASSERT_TRUE(node.stage.run(log(0)->commit()));
  }
  node.kill();
  node.stage.environment().limits.scanned_whole = 100'000;
  Bytes segment = *machine().content(segment_of(0));
  std::fill_n(segment.begin(), segment.size() - 2'500'000, std::byte{0xff});
  machine().damage(segment_of(0), segment);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(3'000));
  node.stop();
  const auto is_snapshot = [](const std::string& path) { return path.ends_with(".snapshot"); };
  EXPECT_EQ(std::ranges::count_if(machine().files_below("/a/topic-0"), is_snapshot), 2)
      << "the next recovery needs a snapshot from before the last index entry";
}

}  // namespace cairn::storage::journal_test
