// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gmock/gmock.h>

#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/metadata/load_reports.hpp>
#include <cairn/metadata/scram_users.hpp>
#include <cairn/metadata/tiering.hpp>

#include "reporting_cluster.hpp"
#include "tests/unit/protocol/frozen_bytes.hpp"

namespace cairn::metadata::extensions_test {
namespace {

using protocol::frozen::expect_bytes;
using protocol::frozen::message_of;
using ::testing::ElementsAre;
using namespace std::chrono_literals;

constexpr TopicId topic_id{0x0102030405060708, 0x090a0b0c0d0e0f10};  // AQIDBAUGBwgJCgsMDQ4PEA

struct Stage : testing::ReportingCluster {
  void TestBody() override {}

  void set(std::string broker, std::string key, std::string value) {
    protocol::ConfigRecord record{.resource_type = 4,
                                  .resource_name = std::move(broker),
                                  .name = std::move(key),
                                  .value = std::move(value)};
    commit({{std::move(record), 0}});
  }
  void declare(int id, const std::string& feature, FeatureRange range) {
    protocol::RegisterBrokerRecord record{.broker_id = id};
    record.features.push_back({feature, range.min, range.max});
    commit({{std::move(record), 4}});
  }
};

std::string text_of(const SupportedFeature& feature) {
  return fmt::format("{} {}-{}", feature.name, feature.range.min, feature.range.max);
}

/// "TYPE/RESOURCE KEY=VALUE" of each ConfigRecord.
std::vector<std::string> texts_of(const std::vector<Record>& records) {
  std::vector<std::string> texts;
  for (const Record& record : records) {
    const auto& one = std::get<protocol::ConfigRecord>(record.body);
    texts.push_back(fmt::format("{}/{} {}={}", int{one.resource_type}, one.resource_name, one.name,
                                one.value.value_or("null")));
  }
  return texts;
}

TEST(Extensions, features_have_their_names_and_ranges) {
  EXPECT_EQ(text_of(controller_marker), "cairn.controller 0-0");
  EXPECT_EQ(text_of(disk_reports_feature), "cairn.disk.reports 0-1");
  EXPECT_EQ(text_of(balancer_feature), "cairn.balancer 0-0");
  EXPECT_EQ(text_of(remote_storage_feature), "cairn.remote.storage 0-0");
  EXPECT_EQ(text_of(handover_feature), "cairn.handover 0-0");
  EXPECT_EQ(text_of(early_fetch_feature), "cairn.early.fetch 0-0");

  Stage stage;
  stage.declare(4, "cairn.disk.reports", {0, 1});
  stage.declare(5, "cairn.balancer", {0, 0});
  stage.declare(6, "cairn.remote.storage", {0, 0});
  stage.declare(7, "cairn.handover", {0, 0});
  EXPECT_TRUE(reports_disks(stage.cluster.image, BrokerId(4)));
  EXPECT_TRUE(runs_balancer(stage.cluster.image, BrokerId(5)));
  EXPECT_FALSE(lacks_remote_storage(stage.broker(6)));
  EXPECT_TRUE(lacks_remote_storage(stage.broker(7)));
  EXPECT_TRUE(hands_over(stage.cluster.image, BrokerId(7)));
  EXPECT_EQ(implementation_of({{"cairn.controller", {0, 0}}}), Implementation::cairn);
  EXPECT_EQ(implementation_of({{"cairn.of.a.later.release", {0, 0}}}), Implementation::cairn);
}

TEST(Extensions, flush_declarations_are_features) {
  Stage stage;
  std::vector<std::string> declared;
  for (const SupportedFeature& one : flush_declaration(stage.cluster.server))
    declared.push_back(text_of(one));
  EXPECT_THAT(declared, ElementsAre("cairn.flush.before.ack 0-1", "cairn.flush.by.default 0-1"));

  stage.create();
  const auto flushes = [&image = stage.cluster.image](decltype(Broker::features) features) {
    Broker broker;
    broker.features = std::move(features);
    return flushes_before_ack(image, *image.topic("t"), broker);
  };
  EXPECT_TRUE(flushes({{"cairn.flush.before.ack", {0, 1}}, {"cairn.flush.by.default", {0, 1}}}));
  EXPECT_FALSE(flushes({{"cairn.flush.before.ack", {0, 0}}, {"cairn.flush.by.default", {0, 1}}}));
  EXPECT_FALSE(flushes({{"cairn.flush.before.ack", {0, 1}}}));
}

TEST(Extensions, a_clean_start_is_a_feature) {
  EXPECT_EQ(clean_start_feature, "cairn.clean.start");
  Stage stage;
  stage.stop(1);
  stage.start(1, Stage::Start::clean);
  EXPECT_EQ(text_of({"", stage.broker(1).features.at("cairn.clean.start")}), " 0-0");
}

TEST(Extensions, disk_conditions_are_features) {
  using enum log::DiskState;
  const DiskConditions conditions{{{9, 1}, {healthy, 20ms}},
                                  {{9, 2}, {slow, 400ms}},
                                  {{9, 3}, {stalled, 30'000ms}},
                                  {{9, 4}, {full, 0ms}},
                                  {{9, 5}, {failed, 0ms}}};
  const decltype(protocol::BrokerRegistrationRequest::features) features{
      {"cairn.directory.AAAAAAAAAAkAAAAAAAAAAQ", 0, 20},
      {"cairn.directory.AAAAAAAAAAkAAAAAAAAAAg", 1, 401},
      {"cairn.directory.AAAAAAAAAAkAAAAAAAAAAw", 2, 30'002},
      {"cairn.directory.AAAAAAAAAAkAAAAAAAAABA", 3, 3},
      {"cairn.directory.AAAAAAAAAAkAAAAAAAAABQ", 4, 4},
      {"cairn.directory.report", 0, 0}};
  EXPECT_EQ(condition_report(Broker(), "cluster", conditions).features, features);

  const protocol::BrokerRegistrationRequest request{.features = features};
  EXPECT_TRUE(is_condition_report(request));
  const Broker amended = with_reported_conditions(Broker(), request).value();
  EXPECT_EQ(disk_conditions(amended), conditions);
  EXPECT_FALSE(amended.features.contains("cairn.directory.report"));
}

/// Fetch, version 18. Each log has leader epoch 7, last epoch 3, end 500 and high watermark 400.
constexpr std::string_view log_reports_hex =
    "00000000 00000000 00000000 00 00000000 ffffffff"  // the third field is MaxBytes
    "02 0102030405060708090a0b0c0d0e0f10 04"
    "00000000 00000007 00000000000001f4 00000003 ffffffffffffffff 00000000"  // proven
    "01 01 08 0000000000000190"
    "00000001 00000007 00000000000001f4 00000003 ffffffffffffffff 00000000"  // unproven
    "02 00 10 00000000000000000000000000000001 01 08 0000000000000190"
    "00000002 00000007 00000000000001f4 00000003 ffffffffffffffff 00000000"  // loss
    "02 00 10 00000000000000000000000000000002 01 08 0000000000000190"
    "00 01 01"
    "01 01 0d 00000001 0000000000000065 00";  // ReplicaState: broker 1, epoch 101

TEST(Extensions, log_reports_are_written_as_a_fetch_of_zero_bytes) {
  std::vector<LogReport> reports;
  for (const auto evidence : {LogEvidence::proven, LogEvidence::unproven, LogEvidence::loss}) {
    reports.push_back({.topic = topic_id,
                       .partition = PartitionIndex(static_cast<std::int32_t>(reports.size())),
                       .leader_epoch = Epoch(7),
                       .last_epoch = Epoch(3),
                       .log_end = Offset(500),
                       .high_watermark = Offset(400),
                       .evidence = evidence});
  }
  expect_bytes(protocol::encode(to_request(BrokerId(1), BrokerEpoch(101), reports), 18),
               log_reports_hex);
}

/// The leader after all replicas have crashed, broker 1 has sent one of the frozen reports, and
/// broker 2 has reported an unproven log. Only an election shows what the controller has read.
int leader_after(std::size_t frozen_report, int rival_epoch, int rival_end) {
  Stage stage;
  stage.enable_elr();
  stage.create();
  stage.crash_all();
  stage.start(1);
  stage.start(2);
  auto request = message_of<protocol::FetchRequest>(log_reports_hex, 18);
  EXPECT_TRUE(has_log_reports(request));
  request.replica_state.replica_epoch = stage.broker(1).epoch.value();
  auto& topic = request.topics.at(0);
  topic.topic_id = stage.cluster.image.topic("t")->id;
  topic.partitions = {topic.partitions.at(frozen_report)};
  topic.partitions[0].partition = 0;
  topic.partitions[0].current_leader_epoch = stage.partition().leader_epoch.value();
  stage.commit(stage.reports.decide(stage.cluster.image, stage.heartbeats, stage.context(), request)
                   .records);
  stage.report(2, {.last_epoch = Epoch(rival_epoch), .log_end = Offset(rival_end)});
  return stage.leader();
}

TEST(Extensions, log_reports_are_read_from_a_fetch_of_zero_bytes) {
  constexpr std::size_t proven = 0, unproven = 1, loss = 2;
  EXPECT_EQ(leader_after(unproven, 3, 499), 1);
  EXPECT_EQ(leader_after(unproven, 3, 501), 2);
  EXPECT_EQ(leader_after(unproven, 2, 900), 1);
  EXPECT_EQ(leader_after(unproven, 4, 400), 2);
  EXPECT_EQ(leader_after(unproven, 4, 399), 1);  // the rival ends below the high watermark
  EXPECT_EQ(leader_after(proven, 3, 501), 1);
  EXPECT_EQ(leader_after(loss, 3, 499), 2);
}

TEST(Extensions, a_load_report_is_two_tags_of_assign_replicas_to_dirs) {
  constexpr std::string_view hex =
      "00000001 0000000000000065 02 00000000000000090000000000000001 01 00"
      "02 904e 3a"  // tag 10000: DescribeLogDirs response, version 5
      "00000000 0000 02 0000 03 2f64 02 02 74 02 00000000 00000000000001f4 0000000000000000 00 00"
      "00 00000000000007d0 00000000000003e8 00 00 00"
      "914e 00";  // tag 10001
  protocol::DescribeLogDirsResponse log_dirs;
  log_dirs.results.push_back({.log_dir = "/d",
                              .topics = {{.name = "t", .partitions = {{.partition_size = 500}}}},
                              .total_bytes = 2000,
                              .usable_bytes = 1000});
  LoadReport report{.broker = BrokerId(1),
                    .epoch = BrokerEpoch(101),
                    .directories = {{9, 1}},
                    .moves_directories = true};
  report.set_log_dirs(log_dirs);
  expect_bytes(protocol::encode(to_request(report), 0), hex);

  const auto request = message_of<protocol::AssignReplicasToDirsRequest>(hex, 0);
  EXPECT_TRUE(is_load_report(request));
  const LoadReport read = to_load_report(request);
  EXPECT_EQ(read.broker, report.broker);
  EXPECT_EQ(read.epoch, report.epoch);
  EXPECT_EQ(read.directories, report.directories);
  EXPECT_EQ(read.decode_log_dirs(), log_dirs);
  EXPECT_TRUE(read.moves_directories);
}

TEST(Extensions, a_handover_mark_is_a_tag_of_alter_partition) {
  constexpr std::string_view hex =  // version 3
      "00000001 0000000000000065 02 0102030405060708090a0b0c0d0e0f10"
      "02 00000000 00000007 02 00000001 0000000000000065 00 00 00000009"
      "01 904e 00"  // tag 10000
      "00 00";
  ProposedPartition partition{.leader_epoch = 7,
                              .new_isr_with_epochs = {{.broker_id = 1, .broker_epoch = 101}},
                              .partition_epoch = 9};
  EXPECT_FALSE(is_handover(partition));
  mark_as_handover(partition);
  const protocol::AlterPartitionRequest request{
      .broker_id = 1,
      .broker_epoch = 101,
      .topics = {{.topic_id = topic_id, .partitions = {partition}}}};
  expect_bytes(protocol::encode(request, 3), hex);
  EXPECT_TRUE(is_handover(
      message_of<protocol::AlterPartitionRequest>(hex, 3).topics.at(0).partitions.at(0)));
}

TEST(Extensions, handover_orders_are_configuration_of_broker_minus_one) {
  Stage stage;
  stage.commit({{protocol::TopicRecord{.name = "t", .topic_id = topic_id}, 0}});
  for (const std::int32_t index : {0, 1}) {
    stage.commit({{protocol::PartitionRecord{.partition_id = index,
                                             .topic_id = topic_id,
                                             .replicas = {1},
                                             .isr = {1},
                                             .leader = 1,
                                             .partition_epoch = 8 + index},
                   0}});
  }
  const PartitionId first{topic_id, PartitionIndex(0)}, second{topic_id, PartitionIndex(1)};
  const std::string orders = "AQIDBAUGBwgJCgsMDQ4PEA:0:8,AQIDBAUGBwgJCgsMDQ4PEA:1:9";
  EXPECT_THAT(texts_of({order_handovers(stage.cluster.image, {first, second}).value()}),
              ElementsAre("4/-1 cairn.handovers=" + orders));

  stage.set("-1", "cairn.handovers", orders);
  EXPECT_EQ(handover_orders(stage.cluster.image), (HandoverOrders{{first, 8}, {second, 9}}));
}

TEST(Extensions, the_balancer_state_is_configuration_of_broker_minus_one) {
  Stage stage;
  stage.set("-1", "cairn.balancer.state.of.a.later.release", "kept");
  const balance::State state{.lost = {BrokerId(3)}};
  EXPECT_THAT(texts_of(state_records(stage.cluster.image, state)),
              ElementsAre("4/-1 cairn.balancer.state.lost=3"));

  stage.set("-1", "cairn.balancer.state.lost", "3");
  EXPECT_EQ(balancer_status(stage.cluster.image, stage.cluster.server, no_broker).state, state);
}

TEST(Extensions, the_file_of_the_controller_is_configuration_of_broker_minus_one) {
  Stage stage;
  const auto file = config::testing::server({{"cairn.balancer.max.disk.percent", "70"}});
  EXPECT_THAT(texts_of(publish_balancer_settings(stage.cluster.image, file)),
              ElementsAre("4/-1 cairn.balancer.file.max.disk.percent=70"));

  stage.declare(7, "cairn.handover", {0, 0});
  stage.set("-1", "cairn.balancer.file.max.disk.percent", "70");
  const auto status = balancer_status(stage.cluster.image, stage.cluster.server, BrokerId(7));
  EXPECT_EQ(status.settings.max_disk_percent, 70);
}

TEST(Extensions, created_users_are_a_cluster_wide_key) {
  EXPECT_EQ(created_users_key, "cairn.scram.initial.users.created");
  EXPECT_EQ(created_user_entry("a b,c%\n"), "a%20b%2Cc%25%0A");

  Stage stage;
  stage.set("", "cairn.scram.initial.users.created", "admin,a%20b%2Cc%25%0A");
  EXPECT_TRUE(was_created(stage.cluster.image, "admin"));
  EXPECT_TRUE(was_created(stage.cluster.image, "a b,c%\n"));
}

}  // namespace
}  // namespace cairn::metadata::extensions_test
