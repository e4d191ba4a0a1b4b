// SPDX-License-Identifier: Apache-2.0
// What a leader reads out, and what it makes of a follower's question. The follower is the test.
#include <deque>

#include <cairn/transport/request_memory.hpp>

#include "data_stage.hpp"

namespace cairn::broker {
namespace fetch_test {

using namespace std::chrono_literals;
using protocol::FetchRequest;

constexpr std::int32_t follower = 2;

/// It leads a partition that has a follower.
class FetchTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders", {1, follower});
    start();
  }
  Offset high_watermark() const { return node.find("orders")->high_watermark(); }
};

TEST_F(FetchTest, gives_a_consumer_nothing_that_came_uncommitted_while_it_waited_L14) {
  const auto asked = ask(question(0));
  run_for(100ms);
  ASSERT_EQ(node.append("orders"), 0);
  const auto answer = answer_to(asked);
  EXPECT_EQ(answer.high_watermark, 0);
  EXPECT_TRUE(answer.records->empty());
}

TEST_F(FetchTest, counts_no_follower_whose_log_parts_from_its_own_L3) {
  ASSERT_EQ(node.append("orders"), 0);
  node.elect_again("orders");
  node.apply();
  ASSERT_EQ(node.append("orders"), 2);
  run_for(100ms);
  // The follower's four records are all of the first epoch, which ended after two here.
  FetchRequest request = question(4);
  request.replica_state.replica_id = follower;
  request.topics[0].partitions[0].last_fetched_epoch = 0;
  const auto answer = answer_to(ask(std::move(request)));
  EXPECT_EQ(answer.diverging_epoch.end_offset, 2);
  EXPECT_EQ(high_watermark(), Offset(0));
}

TEST_F(FetchTest, gives_nothing_that_it_read_while_another_began_to_lead) {
  ASSERT_EQ(node.append("orders"), 0);
  node.stage().machine().faults().fails = [&](std::string_view operation, const std::string& path) {
    if (operation == "read" && path.ends_with(".log")) {
      node.find("orders")->follow(BrokerId(follower), Epoch(1));
    }
    return false;
  };
  FetchRequest request = question(0);
  request.replica_state.replica_id = follower;
  request.topics[0].partitions[0].current_leader_epoch = 0;
  const auto answer = answer_to(ask(std::move(request)));
  EXPECT_EQ(answer.error_code, ErrorCode::fenced_leader_epoch);
  EXPECT_TRUE(answer.records->empty());
}

/// As Kafka: they would take an error that they do not know for one that lasts.
TEST_F(FetchTest, names_a_broken_disk_only_to_clients_that_know_the_error) {
  ASSERT_EQ(node.append("orders"), 0);
  node.find("orders")->log().health().fail({ErrorCode::kafka_storage_error, "broken"}, "the test");
  context.version = 6;
  EXPECT_EQ(answer_to(ask(question(0))).error_code, ErrorCode::kafka_storage_error);
  context.version = 5;
  EXPECT_EQ(answer_to(ask(question(0))).error_code, ErrorCode::not_leader_or_follower);
}

TEST_F(FetchTest, lets_nobody_wait_who_is_behind_by_a_segment) {
  ASSERT_EQ(node.append("orders"), 0);
  ASSERT_TRUE(node.stage().run(node.find("orders")->log().roll()));
  ASSERT_EQ(node.append("orders"), 2);
  const auto ask_at = [&](std::int64_t offset) {
    FetchRequest request = question(offset);
    request.replica_state.replica_id = follower;
    request.max_wait_ms = 5'000;
    request.min_bytes = 1 << 20;
    return ask(std::move(request));
  };
  const auto behind = ask_at(0);
  const auto near = ask_at(2);
  run_for(1s);
  EXPECT_TRUE(behind->has_value());
  EXPECT_FALSE(near->has_value());
  EXPECT_FALSE(answer_to(behind).records->empty());
  EXPECT_FALSE(answer_to(near).records->empty());
  answer_to(near);
}

TEST_F(FetchTest, waits_for_no_more_bytes_than_it_may_answer_with) {
  ASSERT_EQ(node.append("orders"), 0);
  FetchRequest request = question(0);
  request.replica_state.replica_id = follower;
  request.min_bytes = 1'000'000;
  request.max_bytes = 10;
  request.max_wait_ms = 60'000;
  const auto asked = ask(std::move(request));
  run_for(100ms);
  EXPECT_FALSE(answer_to(asked).records->empty());
}

TEST_F(FetchTest, names_the_leader_where_it_has_no_replica) {
  node.create_topic("elsewhere", {follower});
  node.apply();
  const auto response = response_to(ask(question(0, "elsewhere")));
  const auto& answer = response.responses.at(0).partitions.at(0);
  EXPECT_EQ(answer.error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(answer.current_leader.leader_id, follower);
  ASSERT_EQ(response.node_endpoints.size(), 1u);
  EXPECT_EQ(response.node_endpoints[0].node_id, follower);
  EXPECT_EQ(response.node_endpoints[0].host, "host2");
}

/// Consumers whose answers share memory, as those of all connections do.
class AnswerMemoryTest : public testing::DataStage {
 protected:
  static constexpr std::size_t all = 2'000'000;
  static constexpr std::size_t batch = 100'000;

  void SetUp() override {
    node.create_topic("orders");
    start();
  }
  /// From the beginning, once there are so many batches.
  auto ask_for(std::size_t batches) {
    answers.emplace_back(memory);
    RequestContext& own = contexts.emplace_back(context);
    own.resources.answer = &answers.back();
    FetchRequest request = question(0);
    request.max_wait_ms = 10'000;
    request.min_bytes = static_cast<std::int32_t>(batches * batch);
    return node.stage().start(handle(*broker, own, std::move(request)));
  }
  /// On return they are committed.
  void append(int batches) {
    for (int i = 0; i < batches; ++i) ASSERT_GE(node.append("orders", batch / 2), 0);
    run_for(100ms);
  }

  transport::RequestMemory memory{all};
  std::deque<transport::AnswerMemory> answers;
  std::deque<RequestContext> contexts;
};

TEST_F(AnswerMemoryTest, is_shared_by_those_that_one_append_wakes) {
  append(9);
  std::vector<decltype(ask_for(1))> asked;
  for (int i = 0; i < 8; ++i) asked.push_back(ask_for(10));
  append(1);
  std::size_t taken = 0;
  for (const auto& one : asked) {
    const std::size_t bytes = answer_to(one).records->size();
    EXPECT_GE(bytes, batch);
    taken += bytes;
  }
  EXPECT_LE(taken, all);
}

TEST_F(AnswerMemoryTest, has_room_for_one_batch_when_others_hold_it_all) {
  append(1);
  const auto asked = ask_for(2);
  run_for(100ms);
  transport::AnswerMemory others(memory);
  others.hold(all);
  append(1);
  const std::size_t bytes = answer_to(asked).records->size();
  EXPECT_GE(bytes, batch);
  EXPECT_LT(bytes, 2 * batch);
}

}  // namespace fetch_test
}  // namespace cairn::broker
