// SPDX-License-Identifier: Apache-2.0
// Fetches of a replica that is repairing its log, and fetches from a corrupt one.
#include <cairn/partition/repairs.hpp>

#include "data_stage.hpp"

namespace cairn::broker::repair_fetch_test {

using namespace std::chrono_literals;

/// It follows broker 2, and has one committed batch.
class RepairFetchTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders", {2, 1});
    start();
    record::stamp_leader_epoch(batch, Epoch(0));
    ASSERT_TRUE(
        node.stage().run(node.find("orders")->take_fetched({.epoch = Epoch(0),
                                                            .at = Offset(0),
                                                            .records = batch,
                                                            .leader_high_watermark = Offset(2),
                                                            .leader_log_start = Offset(0)})));
    ASSERT_TRUE(node.stage().run(node.find("orders")->log().flush()));
    run_for(2s);
  }
  void flip_a_bit() {
    const std::string file = node.find("orders")->log().directory() + "/00000000000000000000.log";
    node.stage().machine().flip_bit(file, 70, 0);
  }

  Bytes batch = storage::testing::make_batch({.records = 2});
};

TEST_F(RepairFetchTest, a_follower_serves_a_repairing_replica) {
  protocol::FetchRequest request = question(0);
  request.replica_state.replica_id = partition::debugging_replica_id;
  const auto served = answer_to(ask(request));
  ASSERT_EQ(served.error_code, ErrorCode::none);
  EXPECT_EQ(to_bytes(served.records->view()), batch);
}

TEST_F(RepairFetchTest, a_corrupt_batch_of_a_replicated_partition_is_a_retriable_error_D9) {
  flip_a_bit();
  EXPECT_EQ(answer_to(ask(question(0))).error_code, ErrorCode::kafka_storage_error);
  EXPECT_TRUE(node.find("orders")->log().healthy());
  flip_a_bit();
  EXPECT_EQ(answer_to(ask(question(0))).error_code, ErrorCode::none);
}

}  // namespace cairn::broker::repair_fetch_test
