// SPDX-License-Identifier: Apache-2.0
// What an incremental fetch returns for partitions that it does not name. The test is the fetcher.
#include <list>

#include "data_stage.hpp"

namespace cairn::broker {
namespace fetch_sessions_test {

using namespace std::chrono_literals;
using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr std::int32_t follower = 2;

class FetchSessionTest : public testing::DataStage {
 protected:
  void SetUp() override {
    for (const char* name : {"a", "b", "c"}) node.create_topic(name, {1, follower});
    start();
  }

  /// Fetches all three topics from their start.
  void open(std::int32_t replica, std::int32_t max_wait_ms = 500) {
    next.replica_state.replica_id = replica;
    next.session_epoch = 0;
    next.max_wait_ms = 0;
    next.min_bytes = 1;
    for (const char* name : {"a", "b", "c"}) next.topics.push_back(question(0, name).topics[0]);
    next.session_id = response_to(ask(next)).session_id;
    ASSERT_NE(next.session_id, 0);
    next.topics.clear();
    next.max_wait_ms = max_wait_ms;
  }
  auto fetch_next() {
    ++next.session_epoch;
    auto pending = ask(next);
    next.topics.clear();
    return pending;
  }
  /// The names of the topics in the response.
  std::vector<std::string> response_topics(std::shared_ptr<std::optional<FetchResponse>> pending) {
    std::vector<std::string> names;
    last = response_to(std::move(pending));
    for (const auto& topic : last.responses) names.push_back(*node.table().name_of(topic.topic_id));
    return names;
  }
  Instant last_fetch(const std::string& topic) {
    return node.find(topic)->leader_state()->follower(BrokerId(follower))->last_fetch();
  }

  FetchRequest next;
  FetchResponse last;
};

using Names = std::vector<std::string>;

TEST_F(FetchSessionTest, wakes_for_a_partition_that_it_does_not_name) {
  open(follower);
  EXPECT_EQ(response_topics(fetch_next()), Names{});
  const auto pending = fetch_next();
  run_for(100ms);
  EXPECT_FALSE(pending->has_value());
  ASSERT_EQ(node.append("b"), 0);
  EXPECT_EQ(response_topics(pending), Names{"b"});
  EXPECT_FALSE(last.responses[0].partitions[0].records->empty());
  EXPECT_EQ(response_topics(fetch_next()), Names{"b"}) << "it did not ask for what comes behind";
}

TEST_F(FetchSessionTest, sends_a_new_high_watermark_to_a_follower_once) {
  open(follower);
  ASSERT_EQ(node.append("b"), 0);
  run_for(100ms);
  next.topics = question(2, "b").topics;
  EXPECT_EQ(response_topics(fetch_next()), Names{"b"});
  EXPECT_EQ(last.responses[0].partitions[0].high_watermark, 2);
  EXPECT_EQ(response_topics(fetch_next()), Names{});
}

TEST_F(FetchSessionTest, reports_the_new_log_start_after_retention) {
  open(follower);
  ASSERT_EQ(node.append("b"), 0);
  ASSERT_TRUE(node.stage().run(node.find("b")->log().roll()));
  ASSERT_EQ(node.append("b"), 2);
  run_for(100ms);
  next.topics = question(4, "b").topics;
  EXPECT_EQ(response_topics(fetch_next()), Names{"b"});
  EXPECT_EQ(response_topics(fetch_next()), Names{});
  node.stage().run(node.table().directories().apply_retention());
  const Offset start = node.find("b")->log().log_start();
  ASSERT_GT(start, Offset(0));
  EXPECT_EQ(response_topics(fetch_next()), Names{"b"});
  EXPECT_EQ(last.responses[0].partitions[0].log_start_offset, start.value());
}

TEST_F(FetchSessionTest, repeats_an_error_until_it_is_over) {
  open(follower);
  next.topics = question(0, "c").topics;
  next.topics[0].partitions[0].current_leader_epoch = 1;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(response_topics(fetch_next()), Names{"c"});
    EXPECT_EQ(last.responses[0].partitions[0].error_code, ErrorCode::unknown_leader_epoch);
  }
  node.elect_again("c");
  node.apply();
  EXPECT_EQ(response_topics(fetch_next()), Names{"c"});
  EXPECT_EQ(last.responses[0].partitions[0].error_code, ErrorCode::none);
  EXPECT_EQ(response_topics(fetch_next()), Names{});
}

TEST_F(FetchSessionTest, reports_a_leader_change_at_once) {
  open(-1, 5'000);
  next.topics = question(0, "a").topics;
  next.topics[0].partitions[0].current_leader_epoch = 0;
  response_topics(fetch_next());
  const auto pending = fetch_next();
  run_for(100ms);
  EXPECT_FALSE(pending->has_value());
  node.elect_again("a");
  node.apply();
  run_for(100ms);
  ASSERT_TRUE(pending->has_value());
  EXPECT_EQ(response_topics(pending), Names{"a"});
  EXPECT_EQ(last.responses[0].partitions[0].error_code, ErrorCode::fenced_leader_epoch);
}

TEST_F(FetchSessionTest, reports_a_disk_failure) {
  open(-1, 5'000);
  const auto pending = fetch_next();
  run_for(100ms);
  node.find("a")->log().health().fail({ErrorCode::kafka_storage_error, "broken"}, "the test");
  EXPECT_EQ(response_topics(pending), (Names{"a", "b", "c"}));
  EXPECT_EQ(last.responses[0].partitions[0].error_code, ErrorCode::kafka_storage_error);
}

TEST_F(FetchSessionTest, finds_a_recreated_topic) {
  next.session_id = 0;
  context.version = 12;  // by name
  open(-1);
  EXPECT_EQ(response_topics(fetch_next()), Names{});
  node.delete_topic("a");
  node.create_topic("a");
  node.apply();
  ASSERT_EQ(node.append("a"), 0);
  run_for(100ms);
  const auto response = response_to(fetch_next());
  ASSERT_EQ(response.responses.size(), 1u);
  EXPECT_EQ(response.responses[0].topic, "a");
  EXPECT_FALSE(response.responses[0].partitions[0].records->empty());
}

/// A follower has two sessions, and a partition goes from one to the other: a request of the first
/// may be late.
TEST_F(FetchSessionTest, hears_again_where_a_follower_ends_after_a_late_request) {
  open(follower);
  ASSERT_EQ(node.append("b"), 0);
  run_for(100ms);
  next.topics = question(2, "b").topics;
  for (int i = 0; i < 2; ++i) response_topics(fetch_next());
  const auto end = [this] {
    return node.find("b")->leader_state()->follower(BrokerId(follower))->log_end();
  };
  ASSERT_EQ(end(), Offset(2));
  FetchRequest late = question(0, "b");
  late.replica_state.replica_id = follower;
  response_to(ask(late));
  EXPECT_EQ(end(), Offset(0));
  response_topics(fetch_next());
  EXPECT_EQ(end(), Offset(2));
}

/// Joining the ISR depends on the metadata, so its fetches count even if the log is unchanged.
TEST_F(FetchSessionTest, counts_each_request_of_a_follower_that_is_not_in_sync) {
  open(follower);
  response_topics(fetch_next());
  const Instant rested = last_fetch("a");
  response_topics(fetch_next());
  EXPECT_EQ(last_fetch("a"), rested);
  protocol::PartitionChangeRecord change;
  change.topic_id = node.id_of("a");
  change.partition_id = 0;
  change.isr = {1};
  node.metadata().apply_all({{std::move(change), 0}});
  node.apply();
  for (int i = 0; i < 2; ++i) {
    const Instant before = last_fetch("a");
    response_topics(fetch_next());
    EXPECT_GT(last_fetch("a"), before);
  }
}

TEST_F(FetchSessionTest, leaves_what_has_moved_to_the_request_that_overtook_another) {
  open(follower, 5'000);
  const auto lost = fetch_next();
  run_for(100ms);
  const auto pending = fetch_next();
  run_for(100ms);
  ASSERT_EQ(node.append("c"), 0);
  EXPECT_EQ(response_topics(pending), Names{"c"});
  EXPECT_EQ(response_to(lost).error_code, ErrorCode::invalid_fetch_session_epoch);
}

TEST_F(FetchSessionTest, serves_partitions_in_turn_when_only_one_fits) {
  open(follower);
  for (const char* name : {"a", "b", "c"}) ASSERT_EQ(node.append(name), 0);
  next.max_bytes = 1;
  Names served;
  for (int i = 0; i < 4; ++i) {
    const Names names = response_topics(fetch_next());
    for (std::size_t k = 0; k < names.size(); ++k) {
      if (!last.responses[k].partitions[0].records->empty()) served.push_back(names[k]);
    }
  }
  EXPECT_EQ(served, (Names{"a", "b", "c", "a"}));
}

TEST_F(FetchSessionTest, leaves_nothing_behind_at_the_final_epoch) {
  open(follower);
  next.session_epoch = NodeFetchSession::final_epoch;
  EXPECT_EQ(response_to(ask(next)).session_id, 0);
  run_for(1ms);
  EXPECT_EQ(broker->fetch_sessions.size(), 0u);
  EXPECT_TRUE(broker->session_partitions.empty());
}

/// Requests arrive at a shard that has no partitions; the other one owns the topic.
class TwoShardsTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders");
    start();
    empty.start();
    const int owner = ShardSlot::owner("orders", PartitionIndex(0), 2);
    for (const int index : {0, 1}) {
      Broker::Parts parts = parts_with(index == owner ? node.table() : empty.table());
      parts.share = {.index = index, .shards = 2};
      shards.push_back(&brokers.emplace_back(std::move(parts)));
    }
    for (Broker& one : brokers) one.shards = shards;
    here = shards[static_cast<std::size_t>(1 - owner)];
  }
  FetchResponse fetch(FetchRequest request) {
    return response_to(node.stage().start(handle(*here, context, std::move(request))));
  }

  partition::testing::TableStage empty;
  std::list<Broker> brokers;
  std::vector<Broker*> shards;
  Broker* here = nullptr;
};

TEST_F(TwoShardsTest, serves_a_topic_that_was_unknown_when_the_session_began) {
  FetchRequest request = question(0);
  request.session_epoch = 0;
  request.session_id = fetch(request).session_id;
  ASSERT_NE(request.session_id, 0);
  request.topics.clear();
  ASSERT_EQ(node.append("orders"), 0);
  run_for(100ms);  // until it is committed
  for (int i = 0; i < 2; ++i) {
    ++request.session_epoch;
    const FetchResponse response = fetch(request);
    ASSERT_EQ(response.responses.size(), 1u);
    ASSERT_EQ(response.responses[0].partitions.size(), 1u);
    EXPECT_EQ(response.responses[0].partitions[0].error_code, ErrorCode::none);
    EXPECT_FALSE(response.responses[0].partitions[0].records->empty());
    here->publish(std::make_shared<metadata::Image>(node.metadata().image),
                  here->effective_config());
  }
}

}  // namespace fetch_sessions_test
}  // namespace cairn::broker
