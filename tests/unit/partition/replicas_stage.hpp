// SPDX-License-Identifier: Apache-2.0
// A partition as a follower and as a leader of followers, without the network between: the test is
// the other brokers and the controller. Owner: a test.
#pragma once

#include <cairn/partition/partition.hpp>
#include <cairn/partition/replication.hpp>

#include "../storage/stage.hpp"

namespace cairn::partition::testing {

using namespace std::chrono_literals;
using runtime::Task;
using storage::testing::make_batch;
using storage::testing::Stage;

inline const BrokerId self(1), other(2), third(3);

/// Answers as the test says, after a while.
class ScriptedController : public ControllerChannel {
 public:
  explicit ScriptedController(runtime::Clock& clock) : clock_(clock) {}

  Task<Result<protocol::AlterPartitionResponse>> alter_partition(
      protocol::AlterPartitionRequest request) override {
    requests.push_back(request);
    most_at_once = std::max(most_at_once, ++at_once_);
    co_await clock_.sleep_for(5ms);
    --at_once_;
    if (lost > 0) {
      --lost;
      co_return fail(ErrorCode::network_exception, "lost");
    }
    protocol::AlterPartitionResponse response;
    for (const auto& topic : request.topics) {
      auto& answered = response.topics.emplace_back();
      answered.topic_id = topic.topic_id;
      for (const auto& asked : topic.partitions) {
        auto& answer = answered.partitions.emplace_back();
        answer.partition_index = asked.partition_index;
        answer.error_code = error;
        answer.leader_epoch = asked.leader_epoch;
        answer.partition_epoch = asked.partition_epoch + 1;
        for (const auto& member : asked.new_isr_with_epochs) answer.isr.push_back(member.broker_id);
      }
    }
    if (spoil) spoil(response);
    co_return response;
  }

  Task<Result<>> report_logs(std::vector<metadata::LogReport> logs) override {
    co_await clock_.sleep_for(5ms);
    if (lost > 0) {
      --lost;
      co_return fail(ErrorCode::network_exception, "lost");
    }
    reports.insert(reports.end(), logs.begin(), logs.end());
    co_return Result<>();
  }

  std::vector<protocol::AlterPartitionRequest> requests;
  std::vector<metadata::LogReport> reports;
  ErrorCode error = ErrorCode::none;
  std::function<void(protocol::AlterPartitionResponse&)> spoil;
  int lost = 0;
  int most_at_once = 0;

 private:
  runtime::Clock& clock_;
  int at_once_ = 0;
};

class ReplicasTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(stage.open());
    auto image = std::make_shared<metadata::Image>();
    for (const BrokerId id : {self, other, third}) {
      metadata::Broker broker;
      broker.id = id;
      broker.epoch = BrokerEpoch(1);
      broker.fenced = false;
      if (id == third) broker.endpoints = {{.listener = "", .host = "third"}};  // others: nowhere
      image->brokers.set(id, broker);
    }
    config.node_id = self;
    config.replica.lag_time_max = 1s;
    config.replica.fetchers = 1;
    config.replica.fetch_backoff = 1s;
    controller = std::make_unique<ScriptedController>(stage.process().clock());
    replication = std::make_unique<Replication>(stage.process().shard(), stage.process().network(),
                                                *controller, config, throttles);
    replication->adopt(image);
    replication->fetchers().watch(directory_failed);
    partition = std::make_shared<Partition>(stage.process().shard(), Uuid{77, 78}, stage.log());
    partition->connect(*replication);
    partition->configure(stage.options, 1);
  }
  void TearDown() override {
    stage.run(replication->stop());
    stage.run(partition->stop());
  }

  replication::Leadership leadership(std::int32_t epoch, std::vector<BrokerId> isr,
                                     std::int32_t partition_epoch = 1) {
    return {.self = self,
            .leader_epoch = Epoch(epoch),
            .partition_epoch = partition_epoch,
            .replicas = {self, other, third},
            .isr = std::move(isr)};
  }
  void lead(std::int32_t epoch, std::vector<BrokerId> isr, std::int32_t partition_epoch = 1) {
    ASSERT_TRUE(stage.run(partition->lead(leadership(epoch, std::move(isr), partition_epoch))));
  }
  Result<> take(const Bytes& records, std::int64_t at, std::int64_t high_watermark,
                std::int32_t epoch = 5, std::int64_t log_start = 0) {
    return stage.run(partition->take_fetched({.epoch = Epoch(epoch),
                                              .at = Offset(at),
                                              .records = records,
                                              .leader_high_watermark = Offset(high_watermark),
                                              .leader_log_start = Offset(log_start)}));
  }
  Result<> fetched_by(BrokerId follower, std::int64_t offset, std::int64_t broker_epoch = 1,
                      std::int64_t log_start = 0) {
    return partition->on_follower_fetch(follower, {.fetch_offset = Offset(offset),
                                                   .follower_log_start = Offset(log_start),
                                                   .leader_end_before = stage.log()->log_end(),
                                                   .at = stage.world().now(),
                                                   .answer_before = stage.world().now(),
                                                   .broker_epoch = BrokerEpoch(broker_epoch)});
  }
  static Task<Result<PartitionAppended>> append_owned(std::shared_ptr<Partition> to, Bytes batch) {
    PartitionAppend append{.batches = batch};
    co_return co_await to->append(append);
  }
  Result<PartitionAppended> append() {
    return stage.run(append_owned(partition, make_batch({.records = 2})));
  }

  double metric(std::string_view name) {
    for (const Sample& sample : stage.process().shard().metrics().samples()) {
      if (sample.name == name) return sample.value;
    }
    return -1;
  }
  double counted(std::string_view changes) {
    return metric(fmt::format("kafka_server_replicamanager_isr{}_total", changes));
  }
  double failed() { return metric("kafka_server_replicafetchermanager_failedpartitionscount"); }

  Stage stage;
  config::ServerConfig config{};
  runtime::Event directory_failed;
  std::unique_ptr<ScriptedController> controller;
  std::shared_ptr<ReplicationThrottles> throttles = std::make_shared<ReplicationThrottles>();
  std::unique_ptr<Replication> replication;
  std::shared_ptr<Partition> partition;
};

}  // namespace cairn::partition::testing
