// SPDX-License-Identifier: Apache-2.0
// A listing of groups or transactions is complete, or fails.
#include "data_stage.hpp"
#include "src/broker/handlers/internal_topics.hpp"

namespace cairn::broker::listings_test {

class Listings : public testing::DataStage {
 protected:
  /// The partitions open their logs only with node.apply().
  void assign_coordinators_to(std::int32_t leader) {
    start();
    node.create_topic("__consumer_offsets", {leader});
    node.create_topic("__transaction_state", {leader});
    broker->publish(std::make_shared<const metadata::Image>(node.metadata().image),
                    broker->effective_config());
  }
};

TEST_F(Listings, fail_until_the_broker_has_opened_the_partitions_that_it_leads) {
  assign_coordinators_to(1);
  EXPECT_EQ(response_to(ask(protocol::ListGroupsRequest())).error_code,
            ErrorCode::coordinator_load_in_progress);
  EXPECT_EQ(response_to(ask(protocol::ListTransactionsRequest())).error_code,
            ErrorCode::coordinator_load_in_progress);
  node.apply();
  EXPECT_FALSE(has_unopened_leadership(*broker, "__consumer_offsets"));
}

TEST_F(Listings, do_not_wait_for_the_partitions_of_another_broker) {
  assign_coordinators_to(2);
  EXPECT_FALSE(has_unopened_leadership(*broker, "__consumer_offsets"));
}

}  // namespace cairn::broker::listings_test
