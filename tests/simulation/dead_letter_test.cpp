// SPDX-License-Identifier: Apache-2.0
// Dead letters that are pending when the leader of their partition changes.
#include <cairn/client/admin.hpp>
#include <cairn/client/consumer.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/client/share_consumer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace dead_letter_test {

using namespace std::chrono_literals;

using Replicas = std::vector<BrokerId>;

/// "work" gets one record. Each topic has one partition, and needs all its replicas for a write.
runtime::Task<> set_up(world::Process& process, client::ClientOptions options, Replicas work,
                       Replicas dead_letters, bool& is_done) {
  client::Admin admin(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics(2);
  topics[0].name = "work";
  topics[0].assignment = {{0, work}};
  topics[0].configs["min.insync.replicas"] = std::to_string(work.size());
  topics[1].name = "dlq.work";
  topics[1].assignment = {{0, dead_letters}};
  topics[1].configs["min.insync.replicas"] = std::to_string(dead_letters.size());
  topics[1].configs["errors.deadletterqueue.group.enable"] = "true";
  const auto created = co_await admin.create_topics(std::move(topics));
  EXPECT_TRUE(created);
  client::Configs configs;
  configs["share.auto.offset.reset"] = "earliest";
  configs["errors.deadletterqueue.topic.name"] = "dlq.work";
  configs["errors.deadletterqueue.copy.record.enable"] = "true";
  const auto configured =
      co_await admin.alter_configs(client::ResourceKind::group, "workers", std::move(configs));
  EXPECT_TRUE(configured && configured->error == ErrorCode::none);
  co_await admin.stop();

  client::Producer producer(process.shard(), process.network(), options, {});
  client::ProducerRecord record;
  record.topic = "work";
  record.value = as_bytes("job");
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

runtime::Task<> move_work(world::Process& process, client::ClientOptions options, BrokerId to) {
  client::Admin admin(process.shard(), process.network(), std::move(options));
  client::Placements placements;
  placements[{"work", PartitionIndex(0)}] = Replicas(1, to);
  const auto moved = co_await admin.alter_reassignments(std::move(placements));
  EXPECT_TRUE(moved);
  co_await admin.stop();
}

runtime::Task<> read_values(world::Process& process, client::ClientOptions options,
                            std::vector<std::string>& values) {
  client::ConsumerOptions from_start;
  from_start.offset_reset = client::OffsetReset::earliest;
  client::Consumer consumer(process.shard(), process.network(), std::move(options), from_start);
  EXPECT_TRUE(consumer.assign({{"dlq.work", PartitionIndex(0)}}));
  while (true) {
    const auto polled = co_await consumer.poll(100ms);
    if (co_await runtime::cancelled()) co_return;
    if (!polled) continue;
    for (const client::PolledRecords& part : *polled) {
      for (const record::RecordView& record : part.records)
        values.emplace_back(record.value ? as_text(*record.value) : "no value");
    }
  }
}

class DeadLetters : public testing::Test {
 protected:
  /// Ends when the record has been rejected while broker 2 was down.
  void reject_without_broker_2(Replicas work, Replicas dead_letters) {
    cluster_.start_all();
    ASSERT_TRUE(scene_.all_ready());
    options_.bootstrap = cluster_.brokers();
    options_.request_timeout = 1s;
    tasks().spawn(set_up(client_, options_, std::move(work), std::move(dead_letters), is_set_up_));
    ASSERT_TRUE(cluster_.run_until([&] { return is_set_up_; }, 30s));
    tasks().spawn(reject(client_, options_, rejection_));
    ASSERT_TRUE(cluster_.run_until([&] { return rejection_.has_record; }, 30s));
    cluster_.kill(2);
    cluster_.run_for(3s);
    rejection_.may_reject = true;
    ASSERT_TRUE(cluster_.run_until([&] { return rejection_.is_confirmed; }, 30s));
  }

  auto replica(int node, const std::string& topic) {
    const NodeReplicas partitions = cluster_.node(node).partitions();
    return partitions ? partitions->find(topic, PartitionIndex(0)) : nullptr;
  }

  /// Restarts broker 2, and returns the values of the dead letters after all retries.
  std::vector<std::string> values_with_broker_2() {
    cluster_.start(2);
    tasks().spawn(read_values(client_, options_, values_));
    cluster_.run_for(30s);
    return values_;
  }

  runtime::TaskGroup& tasks() { return client_.shard().tasks(); }

  bool is_set_up_ = false;
  Rejection rejection_;
  std::vector<std::string> values_;
  client::ClientOptions options_;
  Scene scene_{7,
               {Roles::combined, Roles::broker, Roles::broker},
               {{"offsets.topic.num.partitions", "1"},
                {"offsets.topic.replication.factor", "3"},
                {"share.coordinator.state.topic.num.partitions", "1"},
                {"share.coordinator.state.topic.replication.factor", "3"},
                {"share.coordinator.state.topic.min.isr", "1"},
                {"replica.high.watermark.checkpoint.interval.ms", "600000"},
                {"min.insync.replicas", "1"}}};
  QuorumCluster& cluster_ = scene_.cluster;
  world::Process& client_ = scene_.world.start("client");
};

TEST_F(DeadLetters, are_written_by_a_leader_whose_high_watermark_is_still_below_them) {
  ASSERT_NO_FATAL_FAILURE(reject_without_broker_2({BrokerId(3), BrokerId(2)}, {BrokerId(2)}));

  // Below min.insync.replicas, the restarted leader's high watermark stays at its checkpoint.
  cluster_.kill(3);
  cluster_.start(3);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.node(3).ready(); }, 30s));
  scene_.elect_uncleanly();  // otherwise the election waits for broker 2
  const auto leads = [&] { return replica(3, "work") && replica(3, "work")->leads(); };
  ASSERT_TRUE(cluster_.run_until(leads, 30s));
  cluster_.run_for(3s);
  ASSERT_EQ(replica(3, "work")->log().high_watermark(), Offset(0));

  EXPECT_EQ(values_with_broker_2(), std::vector<std::string>{"job"});
}

TEST_F(DeadLetters, are_left_to_the_new_leader_by_a_broker_whose_replica_was_removed) {
  ASSERT_NO_FATAL_FAILURE(reject_without_broker_2({BrokerId(3)}, {BrokerId(1), BrokerId(2)}));

  tasks().spawn(move_work(client_, options_, BrokerId(1)));
  ASSERT_TRUE(cluster_.run_until([&] { return !replica(3, "work"); }, 3s));

  EXPECT_EQ(values_with_broker_2(), std::vector<std::string>{"job"});
}

}  // namespace dead_letter_test
}  // namespace cairn::simulation
