// SPDX-License-Identifier: Apache-2.0
// A share consumer does not keep the locks of records that its application never acknowledges.
#include <cairn/client/admin.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/client/share_consumer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation::share_locks_test {
namespace {

using namespace std::chrono_literals;

runtime::Task<> produce_two_jobs(world::Process& process, client::ClientOptions options) {
  client::Admin admin(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics(1);
  topics[0].name = "work";
  const auto created = co_await admin.create_topics(std::move(topics));
  client::Configs configs;
  configs["share.auto.offset.reset"] = "earliest";
  const auto configured =
      co_await admin.alter_configs(client::ResourceKind::group, "workers", std::move(configs));
  EXPECT_TRUE(created && configured);
  co_await admin.stop();

  client::Producer producer(process.shard(), process.network(), options, {});
  client::ProducerRecord record;
  record.topic = "work";
  record.value = as_bytes("job");
  for (int i = 0; i < 2; ++i) {
    const auto sent = co_await producer.send(record);
    EXPECT_TRUE(sent);
  }
  const auto closed = co_await producer.close(process.clock().now() + 10s);
  EXPECT_TRUE(closed);
}

runtime::Task<> poll_for(client::ShareConsumer& consumer, runtime::Clock& clock, Duration time) {
  for (const Instant end = clock.now() + time; clock.now() < end;) {
    const auto polled = co_await consumer.poll(1s);
    EXPECT_TRUE(polled);
  }
}

/// The broker delivers each record five times, for 30 s each.
runtime::Task<> acknowledge_late(world::Process& process, client::ClientOptions options,
                                 bool& is_done) {
  co_await produce_two_jobs(process, options);
  client::ShareConsumer consumer(process.shard(), process.network(), options,
                                 {.group_id = "workers"});
  EXPECT_TRUE(consumer.subscribe({"work"}));
  const TopicPartition work{"work", PartitionIndex(0)};
  co_await poll_for(consumer, process.clock(), 5min);
  EXPECT_TRUE(consumer.acknowledge(work, Offset(0), client::Acknowledge::accept));
  co_await poll_for(consumer, process.clock(), 10min);
  EXPECT_EQ(code_of(consumer.acknowledge(work, Offset(1), client::Acknowledge::accept)),
            ErrorCode::invalid_record_state);
  const auto closed = co_await consumer.close();
  is_done = closed.has_value();
}

}  // namespace

TEST(ShareLocks, are_dropped_by_the_consumer_long_after_they_have_expired) {
  bool is_done = false;
  Scene scene(7, {Roles::combined},
              {{"num.partitions", "1"},
               {"default.replication.factor", "1"},
               {"min.insync.replicas", "1"},
               {"offsets.topic.num.partitions", "1"},
               {"offsets.topic.replication.factor", "1"},
               {"share.coordinator.state.topic.num.partitions", "1"},
               {"share.coordinator.state.topic.replication.factor", "1"},
               {"share.coordinator.state.topic.min.isr", "1"}});
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  client::ClientOptions options;
  options.bootstrap = scene.cluster.brokers();
  world::Process& process = scene.world.start("client");
  process.shard().tasks().spawn(acknowledge_late(process, options, is_done));
  EXPECT_TRUE(scene.cluster.run_until([&] { return is_done; }, 20min));
}

}  // namespace cairn::simulation::share_locks_test
