// SPDX-License-Identifier: Apache-2.0
// The journal's marker folder, its space limit, and what a start does with a journal that is
// corrupt, outdated, or on a full disk.
#include <cairn/log/checkpoint.hpp>

#include "journal_stage.hpp"

namespace cairn::storage::journal_faults_test {

using namespace std::chrono_literals;

class JournalFaults : public testing::JournalStage {
 protected:
  bool has_marker() { return node.has_entry("/a", log::journal_marker); }
  void write(const std::string& path, Bytes content) {
    ASSERT_TRUE(node.stage.run(runtime::replace_file(disk(), path, std::move(content))));
  }
};

TEST(JournalMarker, is_no_partition_directory) {
  EXPECT_FALSE(log::parse_directory_name(log::journal_marker));
}

TEST_F(JournalFaults, the_marker_survives_a_power_loss_and_goes_with_the_replay) {
  EXPECT_FALSE(has_marker());
  warm_up(1);
  commit(0);
  lose_unflushed(1);
  EXPECT_TRUE(has_marker());
  replay(ReplayMode::inspect);
  EXPECT_TRUE(has_marker());
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(has_marker());
  EXPECT_EQ(log(0)->log_end(), Offset(2));
}

TEST_F(JournalFaults, a_clean_stop_removes_the_marker_durably) {
  warm_up(1);
  node.stop();
  node.crash();
  EXPECT_FALSE(has_marker());
}

TEST_F(JournalFaults, a_replay_removes_a_marker_that_has_no_journal) {
  warm_up(1);
  node.stage.world().run_for(3min);
  node.crash();
  ASSERT_TRUE(replay(ReplayMode::apply).empty());
  EXPECT_FALSE(has_marker());
}

TEST_F(JournalFaults, the_marker_stays_while_any_journal_remains) {
  warm_up(1);
  write("/a/cairn-journal-5", to_bytes("another shard's"));
  node.stop();
  EXPECT_TRUE(has_marker());
}

TEST_F(JournalFaults, a_journal_beside_a_clean_shutdown_marker_is_kept_and_not_replayed) {
  warm_up(1);
  commit(0);
  lose_unflushed(1);
  const auto journal = machine().content(journal_file);
  write("/a/.kafka_cleanshutdown", log::encode_clean_marker(BrokerEpoch(3)));
  write("/a/cairn-journal-0.unreplayed", to_bytes("an earlier one"));
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
  EXPECT_EQ(node.text("/a/cairn-journal-0.unreplayed"), "an earlier one");
  EXPECT_EQ(machine().content("/a/cairn-journal-0.unreplayed.2"), journal);
}

TEST_F(JournalFaults, a_corrupt_journal_marks_a_loss_in_the_logs_of_its_directory) {
  warm_up(2);
  commit(0, 'a');
  commit(1, 'b');
  lose_unflushed(2);
  Bytes content = *machine().content(journal_file);
  content.at(as_text(content).find("aaaaaaaaaa")) ^= std::byte{1};
  machine().damage(journal_file, content);
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(log(0)->damage().loss());
  EXPECT_TRUE(log(1)->damage().loss()) << "the corrupt record may have held any log's append";
}

TEST_F(JournalFaults, a_journal_that_was_truncated_between_two_records_marks_a_loss) {
  warm_up(1);
  commit(0, 'a');
  commit(0, 'b');
  lose_unflushed(1);
  Bytes content = *machine().content(journal_file);
  const std::size_t block = node.journal.block_bytes;
  content.resize(as_text(content).find("bbbbbbbbbb") / block * block);
  machine().damage(journal_file, content);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(2));
  EXPECT_TRUE(log(0)->damage().loss());
}

TEST_F(JournalFaults, an_intact_journal_marks_no_loss) {
  warm_up(1);
  commit(0);
  lose_unflushed(1);
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(log(0)->damage().loss());
}

/// A corrupt last record cannot be told from a torn one.
TEST_F(JournalFaults, a_flipped_bit_is_reported_or_costs_at_most_the_last_record) {
  constexpr std::uint64_t records = 3;
  constexpr std::size_t used_of_a_block = 200;
  warm_up(1);
  for (std::uint64_t i = 0; i < records; ++i) commit(0);
  lose_unflushed(1);
  const Bytes intact = *machine().content(journal_file);
  ASSERT_EQ(replay(ReplayMode::inspect).at(0).missing, records);
  const std::size_t block = node.journal.block_bytes;
  const std::size_t last_record = as_text(intact).rfind("vvvvvvvvvv") / block * block;
  for (std::size_t at = 0; at < last_record + 2 * block; ++at) {
    if (at % block >= used_of_a_block) continue;
    Bytes flipped = intact;
    flipped[at] ^= std::byte{1} << (at % 8);
    machine().damage(journal_file, flipped);
    const ReplayedJournal replayed = replay(ReplayMode::inspect).at(0);
    if (!replayed.damage.empty() || replayed.missing == records) continue;
    EXPECT_EQ(at / block * block, last_record) << "byte " << at;
    EXPECT_EQ(replayed.missing, records - 1) << "byte " << at;
  }
}

TEST_F(JournalFaults, a_replay_on_a_full_disk_takes_the_space_of_unused_extents) {
  warm_up(1);
  for (int i = 0; i < 3; ++i) commit(0);
  lose_unflushed(1);
  machine().faults().space = machine().used();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(4));
}

TEST_F(JournalFaults, a_trim_keeps_every_live_record_of_a_journal_that_has_wrapped) {
  int moved = 0;
  for (int commits = 20; commits < 120; commits += 7) {
    commit(0);  // after a start, a log's first append does not request a journal
    warm_up(1);
    for (int i = 0; i < commits; ++i) commit(0);
    const Offset end = log(0)->log_end();
    lose_unflushed(1);
    const Bytes before = *machine().content(journal_file);
    const std::uint64_t batches = replay(ReplayMode::inspect).at(0).batches;
    ASSERT_TRUE(node.stage.run(trim_journals(disk(), "/a")));
    const Bytes after = *machine().content(journal_file);
    if (!as_text(before).starts_with(as_text(after))) ++moved;
    const std::uint64_t in_an_extent = extent_bytes / node.journal.block_bytes;
    EXPECT_LE(after.size(),
              log::journal_extents_start + (batches / in_an_extent + 2) * extent_bytes);
    const ReplayedJournal trimmed = replay(ReplayMode::inspect).at(0);
    EXPECT_EQ(trimmed.batches, batches);
    EXPECT_EQ(trimmed.damage, "");
    ASSERT_TRUE(node.start());
    EXPECT_EQ(log(0)->log_end(), end);
  }
  EXPECT_GT(moved, 0);
}

TEST_F(JournalFaults, a_replay_that_finds_no_space_keeps_the_journal) {
  warm_up(1);
  for (int i = 0; i < 3; ++i) commit(0);
  lose_unflushed(1);
  machine().faults().space = 0;
  EXPECT_FALSE(node.start());
  node.stop();
  EXPECT_TRUE(has_marker());
  machine().faults() = {};
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(4));
}

}  // namespace cairn::storage::journal_faults_test
