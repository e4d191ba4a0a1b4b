// SPDX-License-Identifier: Apache-2.0
// Replays of a journal with zeroed, garbage and unreadable sectors.
#include "journal_stage.hpp"

namespace cairn::storage::journal_sectors_test {

using namespace std::chrono_literals;
using world::SectorFault;

constexpr std::uint64_t sector = world::Inode::sector, first_extent = log::journal_extents_start;
constexpr SectorFault all_faults[] = {SectorFault::zeroed, SectorFault::garbage,
                                      SectorFault::unreadable};

class JournalSectors : public testing::JournalStage {
 protected:
  /// Only the journal has these batches, one in each sector: three of log 0, then two of log 1.
  void write_and_lose_power() {
    node.stop();
    node.journal.appends_before_creation = 2;
    ASSERT_TRUE(node.start());
    warm_up(2);
    for (const char fill : {'a', 'b', 'c'}) commit(0, fill);
    for (const char fill : {'d', 'e'}) commit(1, fill);
    node.stage.world().run_for(200ms);
    lose_unflushed(2);
    ASSERT_EQ(sector_of('a'), first_extent);
  }
  std::uint64_t sector_of(char fill) {
    return node.text(journal_file).find(std::string(10, fill)) / sector * sector;
  }
  void corrupt(std::uint64_t from, std::uint64_t sectors, SectorFault fault) {
    machine().corrupt_sectors(journal_file, from, from + sectors * sector, fault);
  }
  /// Inspects the journal with a fault, and restores the disk.
  ReplayedJournal inspect_with(std::uint64_t from, std::uint64_t sectors, SectorFault fault) {
    const world::DiskSnapshot intact = machine().snapshot();
    corrupt(from, sectors, fault);
    ReplayedJournal replayed = replay(ReplayMode::inspect).at(0);
    machine().restore(intact, [](const std::string&) { return true; });
    return replayed;
  }
  /// Returns after a checkpoint, with the released records still in the file.
  void await_checkpoint() {
    ASSERT_TRUE(
        node.stage.world().run_until([&] { return log(0)->flushed() == log(0)->log_end(); }, 2min));
    node.stage.world().run_for(1s);
    ASSERT_TRUE(machine().content(journal_file));
  }
  bool is_kept() { return node.has_entry("/a", "cairn-journal-0.damaged"); }
};

TEST_F(JournalSectors, a_bad_sector_costs_only_its_record_J18) {
  write_and_lose_power();
  for (const SectorFault fault : all_faults) {
    for (std::uint64_t record = 0; record < 5; ++record) {
      const ReplayedJournal replayed = inspect_with(first_extent + record * sector, 1, fault);
      EXPECT_EQ(replayed.missing, 4U) << to_string(fault) << " record " << record;
      EXPECT_NE(replayed.damage, "") << to_string(fault) << " record " << record;
    }
  }
}

TEST_F(JournalSectors, a_start_replays_the_rest_keeps_the_file_and_marks_the_loss) {
  write_and_lose_power();
  corrupt(0, 1, SectorFault::garbage);
  corrupt(first_extent, 1, SectorFault::zeroed);
  corrupt(first_extent + sector, 1, SectorFault::unreadable);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
  EXPECT_EQ(log(1)->log_end(), Offset(3));
  EXPECT_TRUE(is_kept() && log(0)->damage().loss() && log(1)->damage().loss());
  const auto saved = machine().files_below(segment_of(0) + ".damaged");
  ASSERT_EQ(saved.size(), 1U);
  EXPECT_TRUE(node.text(saved[0]).contains("cccccccccc")) << "the batch after the gap";
}

TEST_F(JournalSectors, batches_whose_predecessor_is_lost_are_saved) {
  write_and_lose_power();
  machine().damage(segment_of(0), Bytes());
  ASSERT_TRUE(node.start());
  node.crash();
  const auto saved = machine().files_below(segment_of(0) + ".damaged");
  ASSERT_EQ(saved.size(), 1U);
  for (const char fill : {'a', 'b', 'c'}) {
    EXPECT_TRUE(node.text(saved[0]).contains(std::string(10, fill))) << fill;
  }
  EXPECT_TRUE(machine().files_below(segment_of(1) + ".damaged").empty());
}

TEST_F(JournalSectors, a_lost_active_segment_is_restored_from_the_journal) {
  warm_up(1);
  ASSERT_TRUE(node.stage.run(log(0)->roll()));
  for (const char fill : {'a', 'b', 'c'}) commit(0, fill);
  node.crash();
  machine().damage("/a/topic-0/00000000000000000001.log", std::nullopt);
  replay(ReplayMode::apply);
  node.crash();
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(4));
}

TEST_F(JournalSectors, a_segment_that_retention_deleted_is_neither_restored_nor_saved) {
  warm_up(1);
  commit(0, 'a');
  ASSERT_TRUE(node.stage.run(log(0)->roll()));
  commit(0, 'b');
  node.crash();
  machine().damage(segment_of(0), std::nullopt);
  replay(ReplayMode::apply);
  EXPECT_TRUE(machine().files_below(segment_of(0)).empty());
}

TEST_F(JournalSectors, batches_after_a_gap_replace_only_zeros) {
  write_and_lose_power();
  corrupt(first_extent, 1, SectorFault::zeroed);
  const world::DiskSnapshot before = machine().snapshot();
  for (const std::byte fill : {std::byte{0}, std::byte{1}}) {
    machine().restore(before, [](const std::string&) { return true; });
    Bytes segment = to_bytes(node.text(segment_of(0)));
    segment.resize(4 * segment.size(), fill);
    machine().damage(segment_of(0), segment);
    replay(ReplayMode::apply);
    EXPECT_EQ(node.text(segment_of(0)).contains("cccccccccc"), fill == std::byte{0});
  }
}

TEST_F(JournalSectors, unused_space_counts_as_a_loss_only_if_it_is_unreadable_J19) {
  write_and_lose_power();
  for (const SectorFault fault : all_faults) {
    for (const std::uint64_t at : {sector_of('e') + sector, first_extent + extent_bytes}) {
      const ReplayedJournal replayed = inspect_with(at, 2, fault);
      EXPECT_EQ(replayed.missing, 5U);
      EXPECT_EQ(replayed.damage.empty(), fault != SectorFault::unreadable);
    }
  }
}

TEST_F(JournalSectors, the_loss_of_all_records_is_reported_J20) {
  write_and_lose_power();
  corrupt(first_extent, extent_bytes / sector, SectorFault::zeroed);
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(is_kept() && log(0)->damage().loss());
}

TEST_F(JournalSectors, a_torn_last_write_is_no_corruption) {
  warm_up(1);
  commit(0, 'a');
  node.stage.world().run_for(200ms);
  append(0, 'b', 3 * sector);
  ASSERT_TRUE(node.stage.run(log(0)->commit()));
  lose_unflushed(1);
  corrupt(sector_of('b') + sector, 1, SectorFault::zeroed);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(2));
  EXPECT_FALSE(is_kept() || log(0)->damage().loss());
}

TEST_F(JournalSectors, a_bad_header_costs_no_record) {
  write_and_lose_power();
  for (const SectorFault fault : all_faults) {
    for (const std::uint64_t slot : {std::size_t{0}, log::journal_header_slot}) {
      const ReplayedJournal replayed = inspect_with(slot, 1, fault);
      EXPECT_EQ(replayed.missing, 5U);
      EXPECT_TRUE(replayed.lacks_header_copy && replayed.damage.empty());
    }
    const ReplayedJournal replayed = inspect_with(0, first_extent / sector, fault);
    EXPECT_EQ(replayed.missing, 5U);
    EXPECT_NE(replayed.damage, "");
    EXPECT_EQ(inspect_with(0, first_extent / sector + 1, fault).missing, 4U);
  }
}

TEST_F(JournalSectors, a_read_error_that_does_not_repeat_is_no_corruption) {
  write_and_lose_power();
  int reads = 0;
  machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    return operation == "read" && path == journal_file && ++reads % 2 == 1;
  };
  const ReplayedJournal replayed = replay(ReplayMode::apply).at(0);
  EXPECT_EQ(replayed.missing, 5U);
  EXPECT_EQ(replayed.damage, "");
}

TEST_F(JournalSectors, the_loss_is_marked_although_the_start_ends_after_the_replay_J23) {
  write_and_lose_power();
  corrupt(first_extent, 1, SectorFault::zeroed);
  replay(ReplayMode::apply);
  node.crash();
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(log(1)->damage().loss());
}

TEST_F(JournalSectors, without_a_header_a_shortened_earlier_segment_stays_J24) {
  warm_up(1);
  const auto compacted = machine().content(segment_of(0));
  commit(0);
  ASSERT_TRUE(node.stage.run(log(0)->roll()));
  commit(0);
  await_checkpoint();
  node.kill();
  machine().damage(segment_of(0), compacted);
  corrupt(0, first_extent / sector, SectorFault::zeroed);
  replay(ReplayMode::apply);
  EXPECT_EQ(machine().content(segment_of(0)), compacted);
}

TEST_F(JournalSectors, a_log_with_a_corrupt_topic_id_file_gets_its_batches_J25) {
  write_and_lose_power();
  machine().corrupt_sectors("/a/topic-1/partition.metadata", 0, 1, SectorFault::zeroed);
  replay(ReplayMode::apply);
  EXPECT_TRUE(node.text(segment_of(1)).contains("eeeeeeeeee"));
}

TEST_F(JournalSectors, without_a_header_a_truncation_after_a_checkpoint_stays_J26) {
  warm_up(1);
  commit(0);
  await_checkpoint();
  ASSERT_TRUE(node.stage.run(log(0)->truncate_to(Offset(1))));
  node.kill();
  corrupt(0, first_extent / sector, SectorFault::zeroed);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
}

TEST_F(JournalSectors, a_trim_leaves_a_corrupt_journal_whole) {
  write_and_lose_power();
  corrupt(first_extent, 5, SectorFault::garbage);
  const auto before = machine().content(journal_file);
  ASSERT_TRUE(node.stage.run(trim_journals(disk(), "/a")));
  EXPECT_EQ(machine().content(journal_file), before);
}

TEST_F(JournalSectors, records_are_written_under_the_final_name_of_the_file) {
  warm_up(1);
  std::set<std::string> written;
  machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    if (operation == "write" && path.starts_with(journal_file)) written.insert(path);
    return false;
  };
  commit(0);
  machine().faults() = {};
  EXPECT_EQ(written, std::set<std::string>{journal_file});
}

}  // namespace cairn::storage::journal_sectors_test
