// SPDX-License-Identifier: Apache-2.0
// A leader whose follower fetches while it flushes. The test is that follower.
#include <cairn/replication/early_fetch.hpp>

#include "data_stage.hpp"

namespace cairn::broker::early_fetch_test {

using namespace std::chrono_literals;

class EarlyFetch : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders", {1, 2});
    start();
    for (int i = 0; i < 3; ++i) {
      Bytes batch = storage::testing::make_batch({.records = 1});
      ASSERT_TRUE(node.stage().run(node.find("orders")->append({.batches = batch})));
    }
    run_for(100ms);
  }

  protocol::FetchRequest early(std::int64_t offset, std::int64_t durable) const {
    protocol::FetchRequest request = question(offset);
    request.replica_state.replica_id = 2;
    replication::set_durable_offset(request.topics[0].partitions[0], Offset(durable));
    return request;
  }
  protocol::FetchRequest report(std::int64_t offset, std::int64_t durable) const {
    protocol::FetchRequest request = early(offset, durable);
    replication::mark_as_flush_report(request);
    return request;
  }
  Offset high_watermark() { return node.find("orders")->high_watermark(); }
};

TEST_F(EarlyFetch, reads_from_the_fetch_offset_and_commits_only_what_is_durable) {
  const auto answer = answer_to(ask(early(2, 1)));
  ASSERT_TRUE(answer.records);
  EXPECT_EQ(record::BatchView::parse(answer.records->view())->base_offset(), Offset(2));
  EXPECT_EQ(high_watermark(), Offset(1));
}

TEST_F(EarlyFetch, a_flush_report_commits_while_the_fetch_waits_and_returns_nothing) {
  const auto waiting = ask(early(3, 0));
  run_for(10ms);
  EXPECT_EQ(high_watermark(), Offset(0));
  EXPECT_TRUE(response_to(ask(report(3, 2))).responses.empty());
  EXPECT_EQ(high_watermark(), Offset(2));
  EXPECT_FALSE(waiting->has_value());
  response_to(waiting);
}

TEST_F(EarlyFetch, a_report_of_another_epoch_or_a_diverged_log_counts_for_nothing) {
  protocol::FetchRequest other_epoch = report(3, 3);
  other_epoch.topics[0].partitions[0].current_leader_epoch = 7;
  response_to(ask(other_epoch));
  protocol::FetchRequest diverged = report(5, 3);
  diverged.topics[0].partitions[0].last_fetched_epoch = 0;
  response_to(ask(diverged));
  EXPECT_EQ(high_watermark(), Offset(0));
}

}  // namespace cairn::broker::early_fetch_test
