// SPDX-License-Identifier: Apache-2.0
// Replicas that leave a broker, and strays, on a disk that fails: an error is never a proof.
#include <cairn/storage/strays.hpp>

#include "corruption_stage.hpp"
#include "failing_call.hpp"
#include "moving_log.hpp"

namespace cairn::storage::testing::disposal_faults_test {

using namespace std::chrono_literals;

const std::string segment = "/00000000000000000000.log";

/// Restarts with metadata that lacks the topic, and waits for all delayed deletions.
void restart_without_topic(Moving& replica, const FailingCall& call) {
  Directories& node = replica.node;
  FailingCall::disarm(node.stage);
  replica.log.reset();
  call.is_power_loss() ? node.crash() : node.kill();
  node.known = [](const TopicPartition&, const TopicId&) { return std::optional<KnownLog>(); };
  ASSERT_TRUE(node.start());
  node.stage.world().run_for(2min);
}

void expect_stray(Stage& stage, const Bytes& records) {
  const auto files = files_with(stage, "/a", "-stray" + segment);
  ASSERT_FALSE(files.empty());
  EXPECT_EQ(stage.machine().content(files[0]), records);
}

TEST(DisposalFaults, keep_a_replica_whose_removal_is_unproven_whichever_call_fails) {
  for (const Removal why : {Removal::unproven, Removal::reassigned}) {
    for_each_failing_call([why](FailingCall& call) {
      Moving replica;
      Stage& stage = replica.node.stage;
      const Bytes records = stage.machine().content("/a/topic-0" + segment).value();
      // A reassignment proves nothing about saved records.
      if (why == Removal::reassigned) put_file(stage, "/a/topic-0" + segment + ".damaged", records);
      const Result<> removed = call.run(stage, replica.node->remove(key, why));
      EXPECT_TRUE(removed || replica.node->online_count() == 1) << "the error is not reported";
      ASSERT_NO_FATAL_FAILURE(restart_without_topic(replica, call));
      expect_stray(stage, records);
    });
  }
}

TEST(DisposalFaults, keep_an_unknown_replica_whichever_call_of_the_start_fails) {
  for (const bool has_topic_id : {true, false}) {
    for_each_failing_call([has_topic_id](FailingCall& call) {
      Moving replica;
      Directories& node = replica.node;
      const Bytes records = node.stage.machine().content("/a/topic-0" + segment).value();
      replica.log.reset();
      node.kill();
      if (!has_topic_id) node.stage.machine().damage("/a/topic-0/partition.metadata", std::nullopt);
      node.known = [](const TopicPartition&, const TopicId&) { return std::optional<KnownLog>(); };
      call.arm(node.stage);
      (void)node.start();
      ASSERT_NO_FATAL_FAILURE(restart_without_topic(replica, call));
      expect_stray(node.stage, records);
    });
  }
}

TEST(DisposalFaults, remove_an_empty_directory_without_a_topic_id) {
  Moving replica;
  put_file(replica.node.stage, "/a/other-0" + segment, {});
  replica.log.reset();
  replica.node.kill();
  ASSERT_NO_FATAL_FAILURE(replica.start_again());
  EXPECT_EQ(entries(replica.node, "/a", "other-0"), 0);
}

TEST(DisposalFaults, delete_a_replica_but_no_stray_if_a_full_disk_rejects_the_rename) {
  for (const Removal why : {Removal::topic_deleted, Removal::unproven}) {
    const damaged::Errors quiet;
    Moving replica;
    Stage& stage = replica.node.stage;
    stage.machine().faults().intercepts = [](std::string_view operation, const std::string& path) {
      const bool is_rejected = operation == "rename" && path == "/a/topic-0";
      return is_rejected ? world::CallFault::no_space : world::CallFault::none;
    };
    const bool is_deleted = why == Removal::topic_deleted;
    EXPECT_EQ(stage.run(replica.node->remove(key, why)).has_value(), is_deleted);
    EXPECT_EQ(stage.machine().content("/a/topic-0" + segment).has_value(), !is_deleted);
    if (is_deleted) EXPECT_EQ(replica.node->online_count(), 2U);
  }
}

TEST(DisposalFaults, let_no_new_partition_overwrite_the_files_of_another) {
  const damaged::Errors quiet;
  Directories node;
  ASSERT_TRUE(node.start());
  put_file(node.stage, "/a/topic-0" + segment, to_bytes("records"));
  EXPECT_EQ(node.append(node.create()), -1);
  EXPECT_EQ(node.text("/a/topic-0" + segment), "records");
}

TEST(StrayFaults, never_shorten_the_log_or_lower_its_timestamp_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    CorruptibleLog stray;
    stray.fill();
    Stage& stage = stray.stage;
    const auto read = call.run(stage, read_stray(stage.environment(), damaged::folder));
    if (read) EXPECT_EQ(read->log.end, (log::EpochEnd{Epoch(4), Offset(24)}));
    const auto time = call.run(stage, read_stray_timestamp(stage.environment(), damaged::folder));
    if (time) EXPECT_EQ(*time, 1'111);
    EXPECT_EQ(read && time, !call.has_failed());
    EXPECT_TRUE(stage.health().online());
  });
}

TEST(StrayFaults, leave_all_of_a_stray_or_a_deleted_directory_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Moving replica;
    Stage& stage = replica.node.stage;
    ASSERT_TRUE(stage.run(replica.node->remove(key, Removal::unproven)));
    const std::string path = replica.log->directory();
    const auto files = stage.machine().files_below(path);
    const Result<> deleted = call.run(stage, delete_stray(stage.environment(), path, partition));
    EXPECT_EQ(stage.environment().strays.contains(path), !deleted);
    ASSERT_NO_FATAL_FAILURE(restart_without_topic(replica, call));
    const auto left = files_with(stage, "/a", "topic-0");
    EXPECT_TRUE(left.empty() || (!deleted && left == files));
  });
}

TEST(StrayFaults, a_stray_without_batches_has_nothing_to_keep) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  const auto read = stage.run(read_stray(stage.environment(), damaged::folder));
  EXPECT_EQ(read.value().log.content, log::StrayContent::nothing);
}

TEST(StrayFaults, a_batch_without_a_timestamp_has_no_age) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.append(make_batch({.timestamp = no_timestamp})));
  EXPECT_EQ(stage.run(read_stray_timestamp(stage.environment(), damaged::folder)).value(),
            std::nullopt);
}

}  // namespace cairn::storage::testing::disposal_faults_test
