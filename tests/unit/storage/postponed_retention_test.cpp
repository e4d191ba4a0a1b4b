// SPDX-License-Identifier: Apache-2.0
// Retention waits for a controller only while the disk has room, and handles a failed check of a
// segment as a failed read.
#include "corruption_stage.hpp"
#include "directories_stage.hpp"

namespace cairn::storage::testing::postponed_retention_test {

using namespace std::chrono_literals;

runtime::Task<bool> respond(bool is_current) { co_return is_current; }

class PostponedRetention : public ::testing::Test {
 protected:
  static constexpr std::uint64_t room = 10'000'000;

  void SetUp() override {
    node.stage.environment().limits = node.stage.limits = {.reserved_space = 0};
    node.stage.environment().confirm_metadata = [this] { return respond(has_controller); };
    ASSERT_TRUE(node.start());
    log = node.create();
    LogOptions options = log->options();
    options.retention = {.retention_ms = -1, .retention_bytes = 1};
    log->configure(options);
    add_segment();
    add_segment();
    leave_free(room);
  }
  void TearDown() override { machine().faults() = {}; }

  world::SimMachine& machine() { return node.stage.machine(); }
  void run_for(Duration time) { node.stage.world().run_for(time); }
  void leave_free(std::uint64_t bytes) { machine().faults().space = machine().used() + bytes; }
  void add_segment() {
    ASSERT_TRUE(node.stage.run(log->roll()));
    ASSERT_GE(node.append(log), 0);
    log->set_high_watermark(log->log_end());
  }
  Offset start_after_pass() {
    EXPECT_TRUE(node.stage.run(log->delete_old_segments()));
    return log->log_start();
  }

  bool has_controller = false;
  Directories node;
  std::shared_ptr<PartitionLog> log;
};

TEST_F(PostponedRetention, a_full_directory_does_not_wait) {
  leave_free(0);
  EXPECT_EQ(start_after_pass(), Offset(1));
}

TEST_F(PostponedRetention, a_directory_that_rejects_records_does_not_wait) {
  log->health().refuse_clients(node.stage.world().now());
  EXPECT_EQ(start_after_pass(), Offset(1));
}

TEST_F(PostponedRetention, the_wait_ends_when_half_of_the_room_is_used_FLD1) {
  EXPECT_EQ(start_after_pass(), Offset(0));
  leave_free(room * 6 / 10);
  EXPECT_EQ(start_after_pass(), Offset(0));
  leave_free(room * 4 / 10);
  EXPECT_EQ(start_after_pass(), Offset(1));
}

TEST_F(PostponedRetention, the_space_is_then_freed_before_the_next_retention_check_FLD2) {
  run_for(1min);
  ASSERT_EQ(log->log_start(), Offset(0));
  leave_free(room * 4 / 10);
  run_for(12s);
  EXPECT_EQ(log->log_start(), Offset(1));
  EXPECT_FALSE(node.has_entry("/a/topic-0", ".deleted"));
}

TEST_F(PostponedRetention, a_controller_ends_the_wait_and_the_next_one_begins_anew) {
  run_for(1min);
  has_controller = true;
  run_for(12s);
  EXPECT_EQ(log->log_start(), Offset(1));
  EXPECT_TRUE(node.has_entry("/a/topic-0", ".deleted"));  // file.delete.delay.ms applies
  has_controller = false;
  add_segment();
  leave_free(room / 10);
  EXPECT_EQ(start_after_pass(), Offset(1));
}

class FailedSegmentCheck : public ::testing::Test, protected CorruptibleLog {
 protected:
  void SetUp() override {
    fill();
    restart_with(file_of(0), batches(0, 4));
    LogOptions options = stage.options;
    options.retention = {.retention_ms = -1, .retention_bytes = 1};
    log().configure(options);
  }
  void TearDown() override { stage.machine().faults() = {}; }

  void fail_reads_of(std::string file) {
    stage.machine().faults().fails = [file](std::string_view operation, const std::string& path) {
      return operation == "read" && path == file;
    };
  }
};

TEST_F(FailedSegmentCheck, an_io_error_deletes_nothing_and_takes_the_directory_offline) {
  fail_reads_of(file_of(4));
  EXPECT_EQ(code_of(stage.run(log().delete_old_segments())), ErrorCode::kafka_storage_error);
  EXPECT_EQ(log().log_start(), Offset(0));
  EXPECT_FALSE(stage.health().online());
}

TEST_F(FailedSegmentCheck, an_unreadable_index_is_not_needed) {
  fail_reads_of(file_of(4, log::FileKind::offset_index));
  EXPECT_TRUE(stage.run(log().delete_old_segments()));
  EXPECT_EQ(log().log_start(), Offset(16));
}

TEST_F(FailedSegmentCheck, a_lack_of_file_descriptors_only_delays_retention) {
  stage.machine().faults().opens = false;
  EXPECT_FALSE(stage.run(log().delete_old_segments()));
  EXPECT_EQ(log().log_start(), Offset(0));
  ASSERT_TRUE(stage.health().online());
  stage.machine().faults().opens = true;
  EXPECT_TRUE(stage.run(log().delete_old_segments()));
  EXPECT_EQ(log().log_start(), Offset(16));
}

}  // namespace cairn::storage::testing::postponed_retention_test
