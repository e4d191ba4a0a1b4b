// SPDX-License-Identifier: Apache-2.0
// A client whose process ends while its requests are in flight.
#include <cairn/client/admin.hpp>
#include <cairn/client/consumer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace ended_client_test {

using namespace std::chrono_literals;

const TopicPartition only{"quiet", PartitionIndex(0)};

runtime::Task<> create(world::Process& process, client::ClientOptions options, bool& done) {
  client::Admin admin(process.shard(), process.network(), std::move(options));
  std::vector<client::NewTopic> topics(1);
  topics[0].name = only.topic;
  const auto created = co_await admin.create_topics(std::move(topics));
  done = created && created->at(0).error == ErrorCode::none;
  co_await admin.stop();
}

runtime::Task<> follow(world::Process& process, client::ClientOptions options, bool& follows) {
  client::Consumer consumer(process.shard(), process.network(), std::move(options), {});
  EXPECT_TRUE(consumer.assign({only}));
  while (co_await consumer.poll(10s)) follows = true;
}

/// The coroutine frame that holds the consumer can be destroyed before the frames of its fetches.
TEST(EndedClient, leaves_nothing_that_its_requests_refer_to) {
  Scene scene(152);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  client::ClientOptions options;
  options.bootstrap = scene.cluster.brokers();
  const auto start = [&](auto&& task, bool& done) {
    world::Process& process = scene.world.start("client");
    process.shard().tasks().spawn(task(process, options, done));
  };
  bool created = false;
  start(create, created);
  ASSERT_TRUE(scene.cluster.run_until([&] { return created; }, 60s));
  for (int steps = 0; steps < 300; steps += 4) {
    scene.world.kill("client");
    bool follows = false;
    start(follow, follows);
    int left = steps;
    scene.cluster.run_until([&] { return left-- == 0; }, 10s);
  }
}

}  // namespace ended_client_test
}  // namespace cairn::simulation
