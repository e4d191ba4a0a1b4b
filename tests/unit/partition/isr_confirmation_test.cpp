// SPDX-License-Identifier: Apache-2.0
// A leader whose controller sends faulty responses to AlterPartition.
#include "replicas_stage.hpp"

namespace cairn::partition::isr_confirmation_test {

using namespace testing;
using Response = protocol::AlterPartitionResponse;

const std::function<void(Response&)> faults[] = {
    [](Response& response) { response.error_code = ErrorCode::not_controller; },
    [](Response& response) { response.topics.clear(); },
    [](Response& response) { response.topics.at(0).partitions.clear(); },
    [](Response& response) { response.topics.at(0).partitions.at(0).partition_index = 7; }};

using IsrConfirmation = ReplicasTest;

/// The caller deletes remote segments once its leadership is confirmed.
TEST_F(IsrConfirmation, is_not_taken_from_an_error_or_a_response_without_the_partition) {
  lead(4, {self});
  const auto is_in_force = [this] {
    return stage.run(replication->isr_changes().is_in_force(partition->key(), {}));
  };
  EXPECT_TRUE(is_in_force());
  for (const auto& fault : faults) {
    controller->spoil = fault;
    EXPECT_FALSE(is_in_force()) << &fault - faults;
  }
  controller->spoil = nullptr;
  controller->error = ErrorCode::fenced_leader_epoch;
  EXPECT_FALSE(is_in_force());
  controller->error = ErrorCode::none;
  controller->lost = 1;
  EXPECT_FALSE(is_in_force());
}

TEST_F(IsrConfirmation, must_precede_a_commit_without_the_follower_that_has_fallen_behind) {
  lead(4, {self, other});
  ASSERT_TRUE(append());
  for (const auto& fault : faults) {
    controller->spoil = fault;
    const std::size_t requests = controller->requests.size();
    stage.world().run_for(10s);
    EXPECT_GT(controller->requests.size(), requests);
    EXPECT_EQ(stage.log()->high_watermark(), Offset(0)) << &fault - faults;
  }
  controller->spoil = nullptr;
  stage.world().run_for(10s);
  EXPECT_EQ(stage.log()->high_watermark(), Offset(2));
}

}  // namespace cairn::partition::isr_confirmation_test
