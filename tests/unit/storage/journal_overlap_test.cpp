// SPDX-License-Identifier: Apache-2.0
// Journal writes that overlap on a slow device, and end in any order.
#include "journal_stage.hpp"

namespace cairn::storage::journal_overlap_test {

using namespace std::chrono_literals;

class JournalOverlap : public testing::JournalStage {
 protected:
  static constexpr Duration write_time = 10ms;
  using Commit = std::shared_ptr<std::optional<Result<>>>;

  void SetUp() override {
    JournalStage::SetUp();
    warm_up(2);
    machine().slowest_operation() = 0ms;
    machine().faults().device = journal_file;
    machine().faults().flush_delay = write_time;
    for (int i = 0; i < 60; ++i) commit(1);  // the depth rises to its limit
    run_for(200ms);
  }

  /// Returns once the append's journal write has begun.
  Commit begin_commit(int number, char fill, Duration time = write_time) {
    machine().faults().flush_delay = time;
    append(number, fill);
    Commit begun = node.stage.start(log(number)->commit());
    run_for(1ms);
    machine().faults().flush_delay = write_time;
    return begun;
  }
  void run_for(Duration time) { node.stage.world().run_for(time); }
  void erase_from_journal(char fill) {
    Bytes content = *machine().content(journal_file);
    const std::size_t at = as_text(content).find(std::string(10, fill));
    if (at == std::string_view::npos) return;  // the power loss has taken it
    content.at(at) = std::byte{0};
    machine().damage(journal_file, content);
  }
};

TEST_F(JournalOverlap, a_commit_does_not_wait_for_the_write_before_it) {
  begin_commit(0, 'a');
  const Commit second = begin_commit(0, 'b');
  run_for(write_time);
  EXPECT_TRUE(second->has_value());
  EXPECT_EQ(log(0)->durable(), Offset(3));
}

using BusyJournal = testing::JournalStage;

TEST_F(BusyJournal, begins_to_overlap_although_it_is_never_idle) {
  warm_up(1);
  machine().slowest_operation() = 0ms;
  machine().faults().device = journal_file;
  machine().faults().flush_delay = 10ms;
  for (int i = 0; i < 100; ++i) {
    append(0);
    node.stage.world().run_for(4ms);
  }
  EXPECT_TRUE(log(0)->journal().overlaps_writes());
}

TEST_F(BusyJournal, overlaps_its_writes_after_a_moment_without_descriptors) {
  warm_up(1);
  machine().slowest_operation() = 0ms;
  machine().faults().device = journal_file;
  machine().faults().flush_delay = 10ms;
  machine().faults().opens = false;
  for (int i = 0; i < 60; ++i) commit(0);
  machine().faults().opens = true;
  for (int i = 0; i < 120; ++i) commit(0);
  node.stage.world().run_for(200ms);
  append(0);
  node.stage.start(log(0)->commit());
  node.stage.world().run_for(1ms);
  append(0);
  const auto second = node.stage.start(log(0)->commit());
  node.stage.world().run_for(11ms);
  EXPECT_TRUE(second->has_value());
}

TEST_F(JournalOverlap, the_next_commit_does_not_wait_for_later_writes) {
  begin_commit(0, 'a');
  append(0, 'b');
  run_for(1ms);
  begin_commit(0, 'c', 1s);
  const Instant began = node.stage.world().now();
  while (log(0)->durable() < Offset(3))
    ASSERT_TRUE(node.stage.run(log(0)->journal().commit_next()));
  EXPECT_LE(node.stage.world().now() - began, write_time);
  EXPECT_EQ(log(0)->durable(), Offset(3));
  run_for(2s);
}

TEST_F(JournalOverlap, a_record_counts_only_with_the_earlier_ones_J15) {
  const Commit first = begin_commit(0, 'a', 1s);
  const Commit second = begin_commit(0, 'b');
  run_for(500ms);
  EXPECT_EQ(log(0)->durable(), Offset(1));
  run_for(1s);
  EXPECT_TRUE(first->has_value() && second->has_value());
  EXPECT_EQ(log(0)->durable(), Offset(3));
}

TEST_F(JournalOverlap, the_place_of_a_late_write_is_not_reused_J16) {
  begin_commit(0, 'a', 5min);
  for (int i = 0; i < 1'500; ++i) {
    begin_commit(1, 'b');
    run_for(100ms);
  }
  EXPECT_EQ(log(0)->flushed(), Offset(2)) << "a checkpoint has released the late record";
  EXPECT_TRUE(as_text(*machine().content(journal_file)).contains("aaaaaaaaaa"));
  run_for(5min);
}

TEST_F(JournalOverlap, a_hole_among_unacknowledged_writes_is_no_corruption_J17) {
  begin_commit(0, 'a', 1s);
  begin_commit(0, 'b');
  run_for(100ms);
  lose_unflushed(2);
  erase_from_journal('a');
  ASSERT_TRUE(as_text(*machine().content(journal_file)).contains("bbbbbbbbbb"));
  ASSERT_TRUE(node.start());
  EXPECT_EQ(log(0)->log_end(), Offset(1));
  EXPECT_FALSE(log(0)->damage().loss());
  EXPECT_FALSE(node.has_entry("/a", "cairn-journal-0.damaged"));
}

TEST_F(JournalOverlap,
       corruption_of_the_last_overlapping_writes_is_found_once_the_journal_was_idle) {
  begin_commit(0, 'a');
  begin_commit(0, 'b');
  run_for(200ms);
  lose_unflushed(2);
  erase_from_journal('a');
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(log(0)->damage().loss());
}

TEST_F(JournalOverlap, a_failed_write_also_fails_the_later_ones_that_succeeded) {
  const Commit first = begin_commit(0, 'a', 100ms);
  const Commit second = begin_commit(0, 'b');
  run_for(50ms);
  machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "sync" && path.starts_with(journal_file);
  };
  run_for(1s);
  ASSERT_TRUE(first->has_value() && second->has_value());
  EXPECT_FALSE(**first);
  EXPECT_FALSE(**second);
  EXPECT_EQ(log(0)->durable(), Offset(1));
  EXPECT_EQ(node->online_count(), 0U);
}

}  // namespace cairn::storage::journal_overlap_test
