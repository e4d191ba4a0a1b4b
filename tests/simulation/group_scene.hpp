// SPDX-License-Identifier: Apache-2.0
// What the simulations of the group types have in common: seeds, a producer and node faults.
// Owner: a test.
#pragma once

#include <cstdlib>

#include <cairn/client/producer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {

/// CAIRN_GROUP_SEEDS sets the number of seeds.
inline void for_each_group_seed(const std::function<void(std::uint64_t)>& run) {
  const char* chosen = std::getenv("CAIRN_GROUP_SEEDS");
  const std::uint64_t seeds = chosen != nullptr ? std::stoull(chosen) : 6;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(seed);
    run(seed);
  }
}

struct Numbers {
  int partitions;
  Duration pause;
  bool is_produced = true;
  std::set<std::string> acknowledged = {};
};

/// Writes 0, 1, 2 and so on to the partitions of the topic "work" in turn.
inline runtime::Task<> produce_numbers(world::Process& process, client::ClientOptions options,
                                       Numbers& numbers) {
  client::Producer producer(process.shard(), process.network(), std::move(options), {});
  for (int i = 0; numbers.is_produced; ++i) {
    const std::string value = std::to_string(i);
    client::ProducerRecord record;
    record.topic = "work";
    record.partition = PartitionIndex(i % numbers.partitions);
    record.value = as_bytes(value);
    const auto delivery = co_await producer.send(record);
    const auto flushed = co_await producer.flush();
    if (delivery && flushed && delivery->settled() && delivery->result())
      numbers.acknowledged.insert(value);
    if (!co_await process.clock().sleep_for(numbers.pause)) co_return;
  }
  const auto closed = co_await producer.close(process.clock().now() + std::chrono::seconds(1));
  static_cast<void>(closed);
}

enum class NodeFault : std::uint8_t { crash, kill, isolation };

/// The fault is shorter than the session timeout, so no running member is removed.
inline void fail_a_node(Scene& scene, Random& random, NodeFault fault) {
  QuorumCluster& cluster = scene.cluster;
  const int node = static_cast<int>(random.between(1, 3));
  if (fault == NodeFault::crash) cluster.crash(node);
  if (fault == NodeFault::kill) cluster.kill(node);
  if (fault == NodeFault::isolation) cluster.isolate(node);
  cluster.run_for(std::chrono::milliseconds(random.below(4'000)));
  cluster.heal();
  cluster.start_missing();
  EXPECT_TRUE(scene.all_ready());
}

}  // namespace cairn::simulation
