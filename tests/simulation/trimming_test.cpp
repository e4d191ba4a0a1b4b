// SPDX-License-Identifier: Apache-2.0
// Deleted records stay deleted on the brokers to which their partition is reassigned.
#include <cairn/client/admin.hpp>
#include <cairn/client/producer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace trimming_test {

using namespace std::chrono_literals;

const std::string topic = "trimmed";
const TopicPartition only{topic, PartitionIndex(0)};

/// One batch of two records on broker 1, of which the first is deleted; then broker 3 gets it.
runtime::Task<> trim_and_move(world::Process& process, client::ClientOptions options, bool& moves) {
  client::Admin admin(process.shard(), process.network(), options);
  std::vector<client::NewTopic> topics(1);
  topics[0].name = topic;
  topics[0].assignment = {{0, {BrokerId(1)}}};
  const auto created = co_await admin.create_topics(std::move(topics));
  EXPECT_TRUE(created && created->at(0).error == ErrorCode::none);

  client::Producer producer(process.shard(), process.network(), options, {});
  client::ProducerRecord record;
  record.topic = topic;
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(co_await producer.send(record));
  EXPECT_TRUE(co_await producer.close(process.clock().now() + 10s));

  const auto trimmed = co_await admin.delete_records({{only, Offset(1)}});
  EXPECT_TRUE(trimmed && trimmed->at(only) == Offset(1));
  const auto moved = co_await admin.alter_reassignments({{only, {{BrokerId(3)}}}});
  EXPECT_TRUE(moved && moved->at(only).error == ErrorCode::none);
  co_await admin.stop();
  moves = true;
}

TEST(Trimming, outlives_a_power_loss_of_a_replica_that_began_inside_a_batch) {
  Scene scene(141);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  world::Process& process = scene.world.start("client");
  client::ClientOptions options;
  options.bootstrap = scene.cluster.brokers();
  bool moves = false;
  process.shard().tasks().spawn(trim_and_move(process, options, moves));
  const auto leads_alone = [&] {
    const auto* known = moves ? scene.cluster.newest_image()->topic(topic) : nullptr;
    return known && known->partition(only.partition)->isr == std::vector{BrokerId(3)};
  };
  ASSERT_TRUE(scene.cluster.run_until(leads_alone, 60s));

  scene.cluster.crash(3);
  scene.cluster.start(3);
  const auto found = [&] {
    const NodeReplicas partitions = scene.cluster.node(3).partitions();
    return partitions ? partitions->find(topic, only.partition) : nullptr;
  };
  ASSERT_TRUE(scene.cluster.run_until([&] { return found() && found()->leads(); }, 60s));
  EXPECT_EQ(found()->log().log_start(), Offset(1));
  EXPECT_EQ(found()->log().log_end(), Offset(2));
}

}  // namespace trimming_test
}  // namespace cairn::simulation
