// SPDX-License-Identifier: Apache-2.0
// Dead letters that are pending when the leader of their partition fails.
#include <cairn/client/admin.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/client/share_consumer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace dead_letter_test {

using namespace std::chrono_literals;

/// Broker 3 leads "work", which gets one record. Broker 2 follows it, and alone has "dlq.work".
runtime::Task<> set_up(world::Process& process, client::ClientOptions options, bool& is_done) {
  client::Admin admin(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics(2);
  topics[0].name = "work";
  topics[0].assignment = {{0, {BrokerId(3), BrokerId(2)}}};
  topics[0].configs["min.insync.replicas"] = "2";
  topics[1].name = "dlq.work";
  topics[1].assignment = {{0, {BrokerId(2)}}};
  topics[1].configs["errors.deadletterqueue.group.enable"] = "true";
  const auto created = co_await admin.create_topics(std::move(topics));
  EXPECT_TRUE(created);
  client::Configs configs;
  configs["share.auto.offset.reset"] = "earliest";
  configs["errors.deadletterqueue.topic.name"] = "dlq.work";
  const auto configured =
      co_await admin.alter_configs(client::ResourceKind::group, "workers", std::move(configs));
  EXPECT_TRUE(configured && configured->error == ErrorCode::none);
  co_await admin.stop();

  client::Producer producer(process.shard(), process.network(), options, {});
  client::ProducerRecord record;
  record.topic = "work";
  const auto sent = co_await producer.send(record);
  const auto closed = co_await producer.close(process.clock().now() + 10s);
  is_done = sent && closed;
}

struct Rejection {
  bool has_record = false, may_reject = false, is_confirmed = false;
};

runtime::Task<> reject(world::Process& process, client::ClientOptions options, Rejection& state) {
  client::ShareConsumer consumer(process.shard(), process.network(), std::move(options),
                                 {.group_id = "workers"});
  EXPECT_TRUE(consumer.subscribe({"work"}));
  while (true) {
    const auto polled = co_await consumer.poll(100ms);
    if (co_await runtime::cancelled()) co_return;
    state.has_record = state.has_record || (polled && !polled->empty());
    if (!std::exchange(state.may_reject, false)) continue;
    EXPECT_TRUE(
        consumer.acknowledge({"work", PartitionIndex(0)}, Offset(0), client::Acknowledge::reject));
    const auto committed = co_await consumer.commit();
    state.is_confirmed = committed.has_value();
  }
}

TEST(DeadLetters, are_written_by_a_leader_whose_high_watermark_is_still_below_them) {
  Scene scene(7, {Roles::combined, Roles::broker, Roles::broker},
              {{"offsets.topic.num.partitions", "1"},
               {"offsets.topic.replication.factor", "3"},
               {"share.coordinator.state.topic.num.partitions", "1"},
               {"share.coordinator.state.topic.replication.factor", "3"},
               {"share.coordinator.state.topic.min.isr", "1"},
               {"replica.high.watermark.checkpoint.interval.ms", "600000"},
               {"min.insync.replicas", "1"}});
  QuorumCluster& cluster = scene.cluster;
  cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  client::ClientOptions options;
  options.bootstrap = cluster.brokers();
  options.request_timeout = 1s;
  world::Process& client = scene.world.start("client");
  bool is_set_up = false;
  client.shard().tasks().spawn(set_up(client, options, is_set_up));
  ASSERT_TRUE(cluster.run_until([&] { return is_set_up; }, 30s));
  Rejection rejection;
  client.shard().tasks().spawn(reject(client, options, rejection));
  ASSERT_TRUE(cluster.run_until([&] { return rejection.has_record; }, 30s));
  cluster.kill(2);
  rejection.may_reject = true;
  ASSERT_TRUE(cluster.run_until([&] { return rejection.is_confirmed; }, 30s));

  // Below min.insync.replicas, the restarted leader's high watermark stays at its checkpoint.
  cluster.kill(3);
  cluster.start(3);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).ready(); }, 30s));
  scene.elect_uncleanly();  // otherwise the election waits for broker 2
  const auto replica = [&](int node, const std::string& topic) {
    const NodeReplicas partitions = cluster.node(node).partitions();
    return partitions ? partitions->find(topic, PartitionIndex(0)) : nullptr;
  };
  const auto leads = [&] { return replica(3, "work") && replica(3, "work")->leads(); };
  ASSERT_TRUE(cluster.run_until(leads, 30s));
  cluster.run_for(3s);
  ASSERT_EQ(replica(3, "work")->log().high_watermark(), Offset(0));

  cluster.start(2);
  const auto is_written = [&] {
    return replica(2, "dlq.work") && replica(2, "dlq.work")->log().log_end() == Offset(1);
  };
  EXPECT_TRUE(cluster.run_until(is_written, 30s));
}

}  // namespace dead_letter_test
}  // namespace cairn::simulation
