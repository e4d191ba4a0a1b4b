// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/metadata/features.hpp>

#include "stage.hpp"

namespace cairn::controller {
namespace {

using testing::Stage;

protocol::BrokerRegistrationRequest broker_2(const std::string& cluster_id) {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = 2;
  request.cluster_id = cluster_id;
  request.incarnation_id = Uuid{2, 2};
  request.log_dirs = {Uuid{2, 3}};
  for (const metadata::SupportedFeature& feature : metadata::supported_features()) {
    auto& has = request.features.emplace_back();
    has.name = feature.name;
    has.min_supported_version = feature.range.min;
    has.max_supported_version = feature.range.max;
  }
  return request;
}

/// Registers it, and lets it be active. Returns what it goes on to send.
protocol::BrokerHeartbeatRequest join_broker_2(Stage& stage) {
  Controller& controller = stage.controller();
  const auto registered = stage.run(controller.register_broker(broker_2(controller.cluster_id())));
  EXPECT_EQ(registered.error_code, ErrorCode::none);
  protocol::BrokerHeartbeatRequest beat;
  beat.broker_id = 2;
  beat.broker_epoch = registered.broker_epoch;
  beat.current_metadata_offset = registered.broker_epoch;
  EXPECT_FALSE(stage.run(controller.broker_heartbeat(beat)).is_fenced);
  return beat;
}

/// Another broker is fenced while a slow flush holds up all else, the own broker's heartbeats too.
TEST(OwnBroker, is_elected_after_a_slow_flush) {
  Stage stage;
  stage.serve();
  Controller& controller = stage.controller();
  protocol::BrokerHeartbeatRequest beat = join_broker_2(stage);
  auto creation = Stage::creation("t", -1);
  creation.topics[0].replication_factor = -1;
  creation.topics[0].assignments.push_back({.partition_index = 0, .broker_ids = {2, 1}});
  ASSERT_EQ(stage.run(controller.create_topics(creation)).topics[0].error_code, ErrorCode::none);

  Duration& slowest = stage.world().machine("node").slowest_operation();
  const Duration usual = std::exchange(slowest, std::chrono::minutes(2));
  const auto slow = stage.start(controller.create_topics(Stage::creation("other", 1)));
  stage.world().run_for(std::chrono::seconds(10));
  ASSERT_FALSE(slow->has_value());
  beat.want_fence = true;
  const auto fenced = stage.start(controller.broker_heartbeat(beat));
  stage.world().run_ready();
  slowest = usual;
  ASSERT_TRUE(stage.world().run_until([&] { return fenced->has_value(); }));
  const auto leads = [&] {
    return stage.image().topic("t")->partition(PartitionIndex(0))->leader == BrokerId(1);
  };
  EXPECT_TRUE(stage.world().run_until(leads, std::chrono::seconds(10)));
}

TEST(OtherBroker, does_not_lose_its_session_to_a_former_process_that_still_runs) {
  Stage stage;
  stage.serve();
  protocol::BrokerHeartbeatRequest former = join_broker_2(stage);
  --former.broker_epoch;
  const auto answer = stage.run(stage.controller().broker_heartbeat(former));
  EXPECT_EQ(answer.error_code, ErrorCode::stale_broker_epoch);
  ASSERT_EQ(stage.create("t"), ErrorCode::none);  // the driver looks for silent brokers, too
  stage.world().run_for(std::chrono::seconds(1));
  EXPECT_TRUE(stage.image().is_active(BrokerId(2)));
}

runtime::Task<bool> write_without_a_pause(Controller& controller, BrokerEpoch epoch) {
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = 1;
  request.broker_epoch = epoch.value();
  while ((co_await controller.allocate_producer_ids(request)).error_code == ErrorCode::none) {
  }
  co_return true;
}

TEST(OtherBroker, is_fenced_when_silent_though_metadata_is_written_without_a_pause) {
  Stage stage;
  stage.serve();
  join_broker_2(stage);
  const BrokerEpoch epoch = stage.image().broker(BrokerId(1))->epoch;
  for (int i = 0; i < 3; ++i) {  // each while another is written
    stage.start(write_without_a_pause(stage.controller(), epoch));
    stage.world().run_for(std::chrono::microseconds(500));
  }
  const auto fenced = [&] { return stage.image().broker(BrokerId(2))->fenced; };
  // The session lasts 9 s, late heartbeats get 1 s more, and then the record must be committed.
  EXPECT_TRUE(stage.world().run_until(fenced, std::chrono::milliseconds(10'100)));
}

}  // namespace
}  // namespace cairn::controller
