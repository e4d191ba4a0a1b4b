// SPDX-License-Identifier: Apache-2.0
// What a replica refuses to do, because its role or its metadata is not the one that was assumed.
#include <cairn/base/event_codes.hpp>

#include "replica_requests.hpp"
#include "replicas_stage.hpp"
#include "table_stage.hpp"

namespace cairn::partition::rejections_test {

using namespace testing;

struct ReportedLogs : ControllerChannel {
  Task<Result<protocol::AlterPartitionResponse>> alter_partition(
      protocol::AlterPartitionRequest) override {
    co_return fail(ErrorCode::not_controller, "it only takes reports");
  }
  Task<Result<>> report_logs(std::vector<metadata::LogReport> logs) override {
    reports = std::move(logs);
    co_return Result<>();
  }

  std::vector<metadata::LogReport> reports;
};

TEST(OlderMetadata, does_not_make_a_log_with_later_epochs_lead_and_asks_for_another_leader) {
  ReportedLogs controller;
  TableStage node;
  node.create_topic("topic", {1, 2});
  const metadata::Image backup = node.metadata().image;
  node.elect_again("topic");
  node.start();
  ASSERT_EQ(node.append("topic"), 0);
  node.stop();
  node.metadata().image = backup;
  node.connect(controller);
  node.start();
  node.stage().world().run_for(5s);
  EXPECT_EQ(node.append("topic"), -1);
  EXPECT_EQ(node.find("topic")->log().log_end(), Offset(2));
  ASSERT_EQ(controller.reports.size(), 1U);
  EXPECT_EQ(controller.reports.front().evidence, metadata::LogEvidence::loss);
  EXPECT_EQ(controller.reports.front().last_epoch, no_epoch);
  const std::vector<HistoryEvent> events = node.shard().history().events();
  const auto event = std::ranges::find(events, event_code::epoch_behind_log, &HistoryEvent::code);
  ASSERT_NE(event, events.end());
  EXPECT_TRUE(event->detail.contains("epoch 0") && event->detail.contains("epoch 1"));
}

TEST(OlderMetadata, removes_records_of_later_epochs_only_if_a_majority_is_in_sync_without_them) {
  ReportedLogs controller;
  TableStage node(3);
  node.create_topic("topic", {1, 2, 3});
  const metadata::Image backup = node.metadata().image;
  node.start();
  ASSERT_EQ(node.append("topic"), 0);
  for (int i = 0; i < 2; ++i) node.elect_again("topic");
  node.apply();
  ASSERT_EQ(node.append("topic"), 2);
  node.stop();
  node.metadata().image = backup;
  node.elect_again("topic", 2);
  const auto set_isr = [&](std::vector<std::int32_t> isr) {
    protocol::PartitionChangeRecord change;
    change.topic_id = node.id_of("topic");
    change.partition_id = 0;
    change.isr = std::move(isr);
    node.metadata().apply_all({{std::move(change), 0}});
  };
  set_isr({2});
  node.connect(controller);
  node.start();
  node.stage().world().run_for(5s);
  EXPECT_EQ(node.find("topic")->log().log_end(), Offset(4));
  set_isr({2, 3});
  node.apply();
  node.stage().world().run_for(5s);
  EXPECT_EQ(node.find("topic")->log().log_end(), Offset(2));
  EXPECT_FALSE(node.find("topic")->is_ahead_of_metadata());
}

TEST(StoppedTable, keeps_the_cleaner_from_removing_tombstones_that_a_replica_may_need) {
  TableStage node;
  node.create_topic("topic");
  node.start();
  const auto log =
      std::as_const(node.table()).directories().find({node.id_of("topic"), PartitionIndex(0)});
  const auto& has_replica_behind = node.stage().environment().has_replica_behind;
  EXPECT_FALSE(has_replica_behind(*log));
  node.stage().run(node.table().stop());
  EXPECT_TRUE(has_replica_behind(*log));
}

TEST_F(ReplicasTest, appends_nothing_for_an_earlier_leader_epoch_or_a_finished_restore) {
  lead(3, {self});
  Bytes batch = make_batch({});
  EXPECT_EQ(code_of(stage.run(partition->append({.batches = batch, .expected_epoch = Epoch(2)}))),
            ErrorCode::not_leader_or_follower);
  EXPECT_EQ(code_of(stage.run(partition->append({.batches = batch, .is_import = true}))),
            ErrorCode::policy_violation);
  EXPECT_EQ(stage.log()->log_end(), Offset(0));
}

TEST_F(ReplicasTest, acknowledges_nothing_that_it_appended_before_another_broker_led) {
  lead(3, {self, other});
  ASSERT_TRUE(append());
  partition->follow(other, Epoch(4));
  lead(5, {self});
  stage.world().run_for(1s);
  ASSERT_EQ(partition->high_watermark(), Offset(2));
  EXPECT_EQ(
      code_of(stage.run(partition->wait_committed(Offset(1), Epoch(3), stage.world().now() + 1s))),
      ErrorCode::not_leader_or_follower);
}

TEST_F(ReplicasTest, removes_records_only_in_the_role_and_epoch_that_decided_it) {
  constexpr ErrorCode deposed = ErrorCode::not_leader_or_follower;
  lead(3, {self});
  ASSERT_TRUE(append());
  stage.world().run_for(1s);
  const auto expect_no_removal = [this](Epoch epoch, ErrorCode why) {
    EXPECT_EQ(code_of(stage.run(partition->cut_as_follower(epoch, Offset(0), no_offset))), why);
    EXPECT_EQ(code_of(stage.run(partition->restart_as_follower(epoch, Offset(9)))), why);
    EXPECT_EQ(code_of(stage.run(partition->discard_as_follower(epoch, Offset(0)))), why);
    EXPECT_EQ(code_of(stage.run(partition->flush_as_follower(epoch))), why);
  };
  expect_no_removal(Epoch(3), deposed);
  for (const Offset invalid : {Offset(-2), Offset(3)}) {
    EXPECT_EQ(code_of(stage.run(partition->delete_records(invalid))),
              ErrorCode::offset_out_of_range);
  }
  partition->follow(other, Epoch(5));
  expect_no_removal(Epoch(4), deposed);
  EXPECT_EQ(code_of(stage.run(partition->delete_records(Offset(2)))), deposed);
  EXPECT_EQ(code_of(stage.run(partition->wait_deleted(Offset(0), stage.world().now()))), deposed);
  EXPECT_EQ(code_of(partition->latest_offset(storage::ReadBound::log_end)), deposed);
  EXPECT_EQ(code_of(fetched_by(third, 0)), deposed);
  stage.health().fail({ErrorCode::kafka_storage_error, "the disk has failed"}, "a test");
  expect_no_removal(Epoch(5), ErrorCode::kafka_storage_error);
  EXPECT_EQ(stage.log()->log_start(), Offset(0));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
}

TEST_F(ReplicasTest, sends_an_isr_change_again_after_an_error_that_decides_nothing) {
  controller->error = ErrorCode::unknown_server_error;
  lead(3, {self, other});
  ASSERT_TRUE(fetched_by(third, 0));
  stage.world().run_for(100ms);
  EXPECT_GT(controller->requests.size(), 1U);
  EXPECT_EQ(partition->leader_state()->isr_size(), 2U);
  controller->error = ErrorCode::none;
  stage.world().run_for(300ms);
  EXPECT_EQ(partition->leader_state()->isr_size(), 3U);
}

TEST(ReplicaRequests, use_no_version_that_a_kafka_broker_of_the_metadata_version_lacks) {
  struct Case {
    std::int16_t level, fetch, list_offsets;
  };
  const std::vector<Case> cases{{7, 13, 7},  {9, 14, 8},   {14, 15, 8},  {19, 16, 8},
                                {21, 17, 9}, {25, 17, 10}, {27, 18, 10}, {29, 18, 11}};
  for (const Case& one : cases) {
    EXPECT_EQ(fetch_version(one.level), one.fetch) << one.level;
    EXPECT_EQ(list_offsets_version(one.level), one.list_offsets) << one.level;
  }
}

TEST(RecentReaders, replace_the_reader_that_has_not_fetched_for_longest) {
  RecentReaders readers;
  Instant now{};
  const auto fetch = [&](std::uint32_t client) { readers.note({client, 0}, now += 1s, Offset(0)); };
  for (std::uint32_t client = 0; client < RecentReaders::capacity; ++client) fetch(client);
  fetch(0);
  fetch(100);
  EXPECT_EQ(readers.all().size(), RecentReaders::capacity);
  EXPECT_EQ(readers.all().at(0).reader.client, 0U);
  EXPECT_EQ(readers.all().at(1).reader.client, 100U);
}

}  // namespace cairn::partition::rejections_test
