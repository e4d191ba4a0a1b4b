// SPDX-License-Identifier: Apache-2.0
// A share group (KIP-932) on three nodes that crash or are cut off, while members release records
// and are killed.
#include <cairn/client/share_admin.hpp>
#include <cairn/client/share_consumer.hpp>

#include "group_scene.hpp"

namespace cairn::simulation {
namespace share_group_test {

using namespace std::chrono_literals;
using runtime::Task;
constexpr int partition_count = 3, member_count = 3, delivery_limit = 10;

struct Observed {
  Numbers numbers{.partitions = partition_count, .pause = 100ms};
  std::set<std::string> delivered;
  std::set<std::string> accepted;  // and confirmed by the broker
  bool has_topic = false, is_drained = false;
  bool has_stale_leader = false;  // a leader that is cut off still delivers what it has
};

Task<> produce(world::Process& process, client::ClientOptions options, Observed& observed) {
  client::Admin admin(process.shard(), process.network(), options);
  client::ShareAdmin shares(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics{{"work", partition_count, 3, {}, {}}};
  const auto created = co_await admin.create_topics(std::move(topics));
  std::map<TopicPartition, Offset> starts;
  for (int i = 0; i < partition_count; ++i) starts[{"work", PartitionIndex(i)}] = Offset(0);
  const auto altered = co_await shares.alter_offsets("workers", std::move(starts));
  observed.has_topic = created && altered;
  co_await produce_numbers(process, std::move(options), observed.numbers);
  while (!observed.is_drained) {
    if (!co_await process.clock().sleep_for(1s)) co_return;
    const auto offsets = co_await shares.offsets("workers");
    observed.is_drained =
        offsets && offsets->size() == partition_count &&
        std::ranges::all_of(*offsets, [](const auto& one) { return one.second.lag == 0; });
  }
  co_await process.clock().sleep_for(1h);
}

Task<> consume(world::Process& process, client::ClientOptions options, Observed& observed) {
  client::ShareConsumer consumer(process.shard(), process.network(), std::move(options),
                                 {.group_id = "workers"});
  EXPECT_TRUE(consumer.subscribe({"work"}));
  Random& random = process.shard().random();
  while (true) {
    const auto polled = co_await consumer.poll(1s);
    if (co_await runtime::cancelled()) co_return;
    if (!polled) {
      ADD_FAILURE() << to_string(polled.error().code) << ": " << polled.error().message();
      break;
    }
    std::vector<std::string> accepted;
    for (const auto& part : *polled) {
      EXPECT_LE(part.delivery_count, delivery_limit);
      for (const auto& record : part.records) {
        const std::string value(as_text(*record.value));
        observed.delivered.insert(value);
        EXPECT_TRUE(observed.has_stale_leader || !observed.accepted.contains(value))
            << value << " returned";
        const bool accepts = part.delivery_count > 2 || random.chance(0.8);
        if (accepts) accepted.push_back(value);
        EXPECT_TRUE(consumer.acknowledge(
            part.partition, record.offset,
            accepts ? client::Acknowledge::accept : client::Acknowledge::release));
      }
    }
    if (!co_await process.clock().sleep_for(std::chrono::milliseconds(random.below(200))))
      co_return;
    const auto committed = co_await consumer.commit();
    if (!committed) continue;
    observed.accepted.insert(accepted.begin(), accepted.end());
  }
  co_await process.clock().sleep_for(1h);
}

void run(std::uint64_t seed) {
  Random random(seed);
  Observed observed;
  observed.has_stale_leader = seed % 3 == 0;
  Scene scene(seed, three,
              {{"offsets.topic.num.partitions", "2"},
               {"share.coordinator.state.topic.num.partitions", "2"},
               {"share.coordinator.snapshot.update.records.per.snapshot", "5"},
               {"share.coordinator.state.topic.prune.interval.ms", "3000"},
               {"share.coordinator.cold.partition.snapshot.interval.ms", "4000"},
               {"group.share.delivery.count.limit", std::to_string(delivery_limit)},
               {"min.insync.replicas", "2"}});
  QuorumCluster& cluster = scene.cluster;
  cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  client::ClientOptions options;
  options.bootstrap = cluster.brokers();
  world::Process& producer = scene.world.start("producer");
  producer.shard().tasks().spawn(produce(producer, options, observed));
  ASSERT_TRUE(cluster.run_until([&] { return observed.has_topic; }, 1min));
  for (int round = 0; round < 10; ++round) {
    const std::string host = "member-" + std::to_string(round % member_count);
    if (round >= member_count) scene.world.kill(host);
    world::Process& member = scene.world.start(host);
    member.shard().tasks().spawn(consume(member, options, observed));
    cluster.run_for(std::chrono::milliseconds(500 + random.below(1'500)));
    if (random.chance(0.4)) continue;
    fail_a_node(scene, random, observed.has_stale_leader ? NodeFault::isolation : NodeFault::crash);
  }
  observed.numbers.is_produced = false;
  EXPECT_TRUE(cluster.run_until([&] { return observed.is_drained; }, 3min));
  EXPECT_TRUE(std::ranges::includes(observed.delivered, observed.numbers.acknowledged));
  EXPECT_GT(observed.accepted.size(), 20u);
}

TEST(ShareGroup, delivers_every_record_and_never_an_accepted_one_under_faults) {
  for_each_group_seed(run);
}

}  // namespace share_group_test
}  // namespace cairn::simulation
