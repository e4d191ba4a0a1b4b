// SPDX-License-Identifier: Apache-2.0
// A crash while a follower restarts its log at another offset, or catches up, is no loss of
// records.
#include "directories_stage.hpp"

namespace cairn::storage::testing::restart_crash {
namespace {

/// A checkpointed log that starts above offset 0, as after retention.
std::shared_ptr<PartitionLog> committed_log(Directories& node) {
  EXPECT_TRUE(node.start());
  std::shared_ptr<PartitionLog> log = node.create();
  EXPECT_TRUE(node.stage.run(log->truncate_fully_and_start_at(Offset(10))));
  for (int i = 0; i < 3; ++i) node.append(log);
  EXPECT_TRUE(node.stage.run(log->flush()));
  log->set_high_watermark(log->log_end());
  node.stage.run(node->write_checkpoints());
  return log;
}

void expect_no_loss_after_any_crash(Offset new_start) {
  bool is_done = false;
  for (int step = 0; !is_done; ++step) {
    Directories node;
    std::shared_ptr<PartitionLog> log = committed_log(node);
    int left = step / 2;
    node.stage.machine().faults().fails = [&](std::string_view, const std::string&) {
      return left-- <= 0;
    };
    is_done = node.stage.run(log->truncate_fully_and_start_at(new_start)) && step % 2 == 1;
    log.reset();
    step % 2 == 0 ? node.kill() : node.crash();
    node.stage.machine().faults() = {};
    ASSERT_TRUE(node.start());
    ASSERT_NE(node->find(key), nullptr) << "step " << step;
    EXPECT_FALSE(node->find(key)->damage().loss()) << "step " << step;
  }
}

TEST(RestartCrash, marks_no_loss_if_the_leader_has_deleted_the_records) {
  expect_no_loss_after_any_crash(Offset(50));
}

TEST(RestartCrash, marks_no_loss_if_a_copy_starts_again) {
  expect_no_loss_after_any_crash(Offset(10));
}

TEST(RestartCrash, marks_no_loss_of_committed_records_that_a_follower_has_just_fetched) {
  Directories node;
  std::shared_ptr<PartitionLog> log = committed_log(node);
  ASSERT_TRUE(log->options().flush_before_ack());
  node.append(log);
  log->set_high_watermark(Offset(14));
  node.stage.run(node->write_checkpoints());
  const std::uint64_t flushed_bytes = log->size() / 4 * 3;
  log.reset();
  node.kill();
  const std::string segment = "/a/topic-0/00000000000000000010.log";
  Bytes content = node.stage.machine().content(segment).value_or(Bytes());
  content.resize(flushed_bytes);
  node.stage.machine().damage(segment, content);
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node->find(key)->log_end(), Offset(13));
  EXPECT_FALSE(node->find(key)->damage().loss());
}

TEST(RestartCrash, a_log_start_that_has_overruled_its_checkpoint_survives_another_fault) {
  Directories node;
  ASSERT_TRUE(node.stage.run(committed_log(node)->advance_log_start(Offset(12))));
  for (const char* file :
       {"/a/log-start-offset-checkpoint", "/a/topic-0/leader-epoch-checkpoint"}) {
    node.kill();
    node.stage.machine().damage(file, to_bytes("garbage"));
    ASSERT_TRUE(node.start());
    EXPECT_EQ(node->find(key)->log_start(), Offset(12)) << file;
  }
}

TEST(RestartCrash, a_corrected_log_start_that_cannot_be_saved_is_served_only_on_a_full_disk) {
  const std::string checkpoint = "/a/log-start-offset-checkpoint";
  for (const auto fault : {world::CallFault::no_space, world::CallFault::io_error}) {
    Directories node;
    ASSERT_TRUE(node.stage.run(committed_log(node)->advance_log_start(Offset(12))));
    node.kill();
    node.stage.machine().damage(checkpoint, to_bytes("garbage"));
    node.stage.machine().faults().intercepts = [&](std::string_view call, const std::string& path) {
      return call == "write" && path.starts_with(checkpoint) ? fault : world::CallFault::none;
    };
    ASSERT_TRUE(node.start());
    EXPECT_EQ(node->find(key) != nullptr, fault == world::CallFault::no_space);
    node.kill();
    node.stage.machine().faults() = {};
    ASSERT_TRUE(node.start());
    EXPECT_EQ(node->find(key)->log_start(), Offset(12));
    EXPECT_FALSE(node->find(key)->damage().loss());
  }
}

TEST(RestartCrash, a_later_checkpoint_reveals_a_loss_again) {
  Directories node;
  committed_log(node);
  node.kill();
  node.stage.machine().damage("/a/topic-0/00000000000000000010.log", Bytes());
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node->find(key)->damage().loss(), Offset(13));
}

}  // namespace
}  // namespace cairn::storage::testing::restart_crash
