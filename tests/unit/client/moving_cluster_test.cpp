// SPDX-License-Identifier: Apache-2.0
// Clients whose cluster changes under them: topics that are created anew, brokers that go, move, or
// are not to be reached. Time is simulated, so that "soon" can be told from "after a timeout".
#include <gmock/gmock.h>

#include <cairn/client/producer.hpp>

#include "consuming.hpp"
#include "warnings.hpp"

namespace cairn::client {
namespace moving_cluster_test {

using namespace testing;
using protocol::ApiKey;

/// Says of itself what the test wants. Broker 1 is at the bootstrap address, broker 2 behind it.
class Shifting : public FakeCluster {
 public:
  explicit Shifting(runtime::Shard& shard) : FakeCluster(shard, 6), shard_(shard) {
    script = [this](const Asked& asked) { return serve(asked); };
  }

  std::int32_t partitions = 1;
  int answers_behind = 0;  // that lack the last partition
  std::int32_t leader = 1;
  std::vector<std::int32_t> brokers = {1, 2};
  bool reaches_second = true;
  Duration time_to_connect{};
  std::size_t topics_asked_for = 0;  // lately
  std::function<std::optional<Reply>(const Asked&)> on_produce;

  Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to) override {
    if (to.port != port && !reaches_second) co_await shard_.clock().sleep_for(1h);
    if (time_to_connect > Duration::zero()) co_await shard_.clock().sleep_for(time_to_connect);
    co_return co_await FakeCluster::connect(to);
  }

 private:
  std::optional<Reply> serve(const Asked& asked) {
    if (asked.key == ApiKey::produce && on_produce) return on_produce(asked);
    if (asked.key != ApiKey::metadata) return std::nullopt;
    const auto request = protocol::decode<protocol::MetadataRequest>(asked.body, asked.version);
    topics_asked_for = request->topics->size();
    protocol::MetadataResponse response;
    for (const auto id : brokers) {
      response.brokers.push_back({.node_id = id, .host = "memory", .port = port + id - 1});
    }
    const std::int32_t known = answers_behind > 0 ? partitions - 1 : partitions;
    if (answers_behind > 0) answers_behind--;
    for (const auto& wanted : *request->topics) {
      auto& out = response.topics.emplace_back();
      out.name = wanted.name;
      out.topic_id = topic_id;
      for (std::int32_t i = 0; i < known; ++i) {
        auto& partition = out.partitions.emplace_back();
        partition.partition_index = i;
        partition.leader_id = leader;
        partition.leader_epoch = 0;
      }
    }
    return answer(response, asked.version);
  }

  runtime::Shard& shard_;
};

void with_cluster(const std::function<Task<>(runtime::Shard&, Shifting&)>& body) {
  struct Run {
    static Task<> all(runtime::Shard& shard,
                      std::function<Task<>(runtime::Shard&, Shifting&)> test) {
      Shifting cluster(shard);
      co_await test(shard, cluster);
      co_await cluster.stop();
    }
  };
  runtime::testing::SimulatedBackend::run(
      [&](runtime::testing::Seams& seams) { return Run::all(seams.shard, body); });
}

ProducerRecord keyed(std::string_view key) {
  ProducerRecord record;
  record.topic = FakeCluster::topic;
  record.key = as_bytes(key);
  return record;
}

/// Where it arrived; nothing if it did not.
Task<std::optional<PartitionIndex>> deliver(Producer& producer, std::string_view key) {
  const auto sent = co_await producer.send(keyed(key));
  EXPECT_TRUE(sent);
  if (!sent) co_return std::nullopt;
  const auto delivered = co_await sent->wait();
  EXPECT_TRUE(delivered);
  co_return delivered ? std::optional(delivered->partition) : std::nullopt;
}

Task<> fewer_partitions(runtime::Shard& shard, Shifting& cluster) {
  cluster.partitions = 6;
  ProducerOptions options;
  options.delivery_timeout = 1s;
  Producer producer(shard, cluster, quick_client(), options);
  co_await deliver(producer, "first");
  cluster.partitions = 2;
  cluster.topic_id = {8, 8};
  EXPECT_TRUE(co_await producer.cluster().refresh(shard.clock().now() + 1s));
  for (int i = 0; i < 20; ++i) {
    const std::string key = fmt::format("key {}", i);
    EXPECT_EQ(co_await deliver(producer, key), partition_of_key(as_bytes(key), 2)) << key;
  }
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, keys_go_where_they_belong_in_a_topic_created_anew_with_fewer_partitions) {
  with_cluster(fewer_partitions);
}

Task<> more_partitions(runtime::Shard& shard, Shifting& cluster) {
  Producer producer(shard, cluster, quick_client(), {});
  co_await deliver(producer, "first");
  cluster.partitions = 2;
  cluster.answers_behind = 2;
  ProducerRecord record = keyed("k");
  record.partition = PartitionIndex(1);
  EXPECT_TRUE(co_await producer.send(record));
  record.partition = PartitionIndex(2);
  const auto sent = co_await producer.send(record);
  EXPECT_EQ(code_of(sent), ErrorCode::unknown_topic_or_partition);
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, finds_a_partition_that_was_added_meanwhile) { with_cluster(more_partitions); }

Task<> idle_topic(runtime::Shard& shard, Shifting& cluster) {
  Producer producer(shard, cluster, quick_client(), {});
  co_await deliver(producer, "one");
  EXPECT_EQ(cluster.topics_asked_for, 1U);
  co_await shard.clock().sleep_for(16min);
  EXPECT_EQ(cluster.topics_asked_for, 0U);
  co_await deliver(producer, "two");
  EXPECT_EQ(cluster.topics_asked_for, 1U);
  EXPECT_EQ(cluster.log(0).values.size(), 2U) << "the broker took the second for the first again";
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, asks_no_more_for_a_topic_that_nobody_writes_to) { with_cluster(idle_topic); }

Task<> absent_topic(runtime::Shard& shard, Shifting& cluster) {
  cluster.partitions = 0;
  ProducerOptions options;
  options.max_block = 1s;
  Producer producer(shard, cluster, quick_client(), options);
  EXPECT_FALSE(co_await producer.send(keyed("k")));
  EXPECT_EQ(cluster.topics_asked_for, 1U);
  co_await shard.clock().sleep_for(16min);
  EXPECT_EQ(cluster.topics_asked_for, 0U);
  cluster.partitions = 1;
  co_await deliver(producer, "k");
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, asks_no_more_for_a_topic_that_it_could_not_write_to) { with_cluster(absent_topic); }

/// A broker that has not heard of a new topic yet answers a refresh while records are under way.
Task<> forgotten_id(runtime::Shard& shard, Shifting& cluster) {
  ProducerOptions options;
  options.idempotent = false;
  Producer producer(shard, cluster, quick_client(), options);
  cluster.slow_script = [&](Asked asked) -> Task<std::optional<Reply>> {
    if (asked.key != ApiKey::produce) co_return std::nullopt;
    const Reply written = cluster.produce(asked);
    const TopicId id = std::exchange(cluster.topic_id, {});
    cluster.partitions = 0;
    EXPECT_TRUE(co_await producer.cluster().refresh(shard.clock().now() + 1s));
    cluster.topic_id = id;
    cluster.partitions = 1;
    co_return written;
  };
  co_await deliver(producer, "k");
  EXPECT_EQ(cluster.log(0).values.size(), 1U);
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, takes_an_answer_for_a_topic_whose_id_metadata_forgot) { with_cluster(forgotten_id); }

Task<> unreachable_leader(runtime::Shard& shard, Shifting& cluster) {
  cluster.leader = 2;
  cluster.reaches_second = false;
  Producer producer(shard, cluster, quick_client(), {});
  const auto sent = co_await producer.send(keyed("k"));
  EXPECT_TRUE(sent);
  co_await shard.clock().sleep_for(1s);
  EXPECT_FALSE(sent->settled());
  cluster.leader = 1;
  EXPECT_TRUE(co_await producer.cluster().refresh(shard.clock().now() + 1s));
  co_await shard.clock().sleep_for(1s);
  EXPECT_TRUE(sent->settled()) << "it waits for a connection to who does not lead any more";
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 60s));
}
TEST(Producer, sends_to_the_new_leader_while_the_old_one_cannot_be_reached) {
  with_cluster(unreachable_leader);
}

/// A broker that limits the rate of connections, or one that is far away.
Task<> slow_connection(runtime::Shard& shard, Shifting& cluster) {
  cluster.time_to_connect = 5s;
  Producer producer(shard, cluster, quick_client(), {});
  EXPECT_TRUE(co_await producer.cluster().refresh(shard.clock().now() + 10s));
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Cluster, waits_for_a_connection_that_takes_seconds) { with_cluster(slow_connection); }

Task<> late_for_a_leader(runtime::Shard& shard, Shifting& cluster) {
  cluster.leader = 2;
  cluster.reaches_second = false;
  const Warnings warnings;
  Producer producer(shard, cluster, quick_client(), {});
  const auto sent = co_await producer.send(keyed("k"));
  EXPECT_TRUE(sent);
  const auto result = co_await sent->wait();
  EXPECT_EQ(code_of(result), ErrorCode::request_timed_out);
  if (!result) EXPECT_THAT(result.error().message(), ::testing::HasSubstr("the node"));
  EXPECT_THAT(warnings.lines, ::testing::ElementsAre(::testing::HasSubstr("endpoint=memory:9093")));
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 60s));
}
TEST(Producer, names_the_leader_that_it_could_not_reach) { with_cluster(late_for_a_leader); }

/// What the log hears of a consumer whose cluster is `during` for so long, and sound again after.
Task<std::vector<std::string>> consume_through(runtime::Shard& shard, Shifting& cluster,
                                               std::function<void()> during, Duration time) {
  const Warnings warnings;
  Consumer consumer(shard, cluster, quick_client(), {});
  EXPECT_TRUE(consumer.assign({part(0)}));
  consumer.seek_to(part(0), OffsetReset::earliest);
  during();
  const Instant sound_at = shard.clock().now() + time;
  const Instant end = sound_at + 20s;
  while (shard.clock().now() < end) {
    if (shard.clock().now() >= sound_at) cluster.leader = 1;
    EXPECT_TRUE(co_await consumer.poll(200ms));
  }
  EXPECT_TRUE(co_await consumer.close());
  co_return warnings.lines;
}

Task<> silent_leader(runtime::Shard& shard, Shifting& cluster) {
  const auto go = [&] {
    cluster.leader = 2;
    cluster.reaches_second = false;
  };
  EXPECT_THAT(co_await consume_through(shard, cluster, go, 60s),
              ::testing::ElementsAre(::testing::HasSubstr("endpoint=memory:9093")));
}
TEST(Consumer, names_once_the_leader_that_it_cannot_reach) { with_cluster(silent_leader); }

Task<> no_leader(runtime::Shard& shard, Shifting& cluster) {
  const auto go = [&] { cluster.leader = -1; };
  EXPECT_THAT(co_await consume_through(shard, cluster, go, 60s),
              ::testing::ElementsAre(::testing::HasSubstr("partition=events-0")));
}
TEST(Consumer, says_once_that_a_partition_has_no_leader) { with_cluster(no_leader); }

Task<> election(runtime::Shard& shard, Shifting& cluster) {
  const auto go = [&] { cluster.leader = -1; };
  EXPECT_THAT(co_await consume_through(shard, cluster, go, 3s), ::testing::IsEmpty());
}
TEST(Consumer, says_nothing_of_an_election) { with_cluster(election); }

Task<> named_leader(runtime::Shard& shard, Shifting& cluster) {
  int refused = 0;
  cluster.on_produce = [&](const Asked& asked) -> std::optional<Reply> {
    if (refused++ > 0) return std::nullopt;
    protocol::ProduceResponse response;
    auto& topic = response.responses.emplace_back();
    topic.topic_id = cluster.topic_id;
    auto& partition = topic.partition_responses.emplace_back();
    partition.error_code = ErrorCode::not_leader_or_follower;
    partition.current_leader.leader_id = 2;
    partition.current_leader.leader_epoch = 1;
    response.node_endpoints.push_back(
        {.node_id = 2, .host = "memory", .port = FakeCluster::port + 1});
    return answer(response, asked.version);
  };
  auto options = quick_client();
  options.retry_backoff = options.retry_backoff_max = 10s;
  Producer producer(shard, cluster, options, {});
  const Instant began = shard.clock().now();
  co_await deliver(producer, "k");
  EXPECT_LT(shard.clock().now() - began, 5s);
  EXPECT_EQ(refused, 2);
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, goes_at_once_to_the_leader_that_a_refusal_names) { with_cluster(named_leader); }

/// With acks=0 a broker that does not lead can only hang up.
Task<> hangs_up(runtime::Shard& shard, Shifting& cluster) {
  cluster.on_produce = [&](const Asked&) -> std::optional<Reply> {
    if (cluster.leader == 2) return std::nullopt;
    cluster.leader = 2;
    return cut();
  };
  ProducerOptions options;
  options.acks = Acks::none;
  options.idempotent = false;
  Producer producer(shard, cluster, quick_client(), options);
  co_await deliver(producer, "lost");
  co_await shard.clock().sleep_for(1s);
  const auto* partition = producer.cluster().metadata().partition(part(0));
  EXPECT_EQ(partition->leader, BrokerId(2));
  EXPECT_TRUE(co_await producer.close(shard.clock().now() + 5s));
}
TEST(Producer, asks_who_leads_when_its_connection_breaks) { with_cluster(hangs_up); }

/// For a moment metadata do not name the coordinator: it restarts, say.
Task<> absent_coordinator(Stage& stage) {
  ConsumerOptions options;
  options.group_id = FakeGroup::id;
  options.auto_commit = false;
  Consumer consumer(stage.shard, stage.cluster, quick_client(), options);
  EXPECT_TRUE(co_await consumer.commit({{part(0), {Offset(1), no_epoch, ""}}}));
  co_await stage.pass(1s);
  bool is_there = false;
  stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::metadata || std::exchange(is_there, true)) return std::nullopt;
    protocol::MetadataResponse response;
    response.brokers.push_back({.node_id = 2, .host = "memory", .port = FakeCluster::port});
    return answer(response, asked.version);
  };
  EXPECT_TRUE(co_await consumer.cluster().refresh(stage.shard.clock().now() + 1s));
  EXPECT_FALSE(consumer.cluster().metadata().broker(BrokerId(1)));
  EXPECT_TRUE(co_await consumer.commit({{part(0), {Offset(2), no_epoch, ""}}}));
  EXPECT_EQ(stage.group.committed(0), 2);
  EXPECT_TRUE(co_await consumer.close());
}
TEST(Consumer, a_commit_looks_for_the_coordinator_again_when_metadata_lost_it) {
  on_stage(1, absent_coordinator);
}

}  // namespace moving_cluster_test
}  // namespace cairn::client
