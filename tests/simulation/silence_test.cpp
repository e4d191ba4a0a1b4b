// SPDX-License-Identifier: Apache-2.0
// Nodes that become unresponsive without closing their connections, and nodes that are only slow:
// which are fenced and when, and how a paused node behaves when it resumes.
#include <gtest/gtest.h>

#include <cairn/controller/controller.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>
#include <cairn/protocol/messages/produce.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/transport/peer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace silence_test {

using namespace std::chrono_literals;

constexpr Duration promise = 2s;

bool is_fenced(Scene& scene, int id) {
  const metadata::Broker* broker = scene.cluster.newest_image()->broker(BrokerId(id));
  return broker != nullptr && broker->fenced;
}

bool any_fenced(Scene& scene) {
  for (const auto& [id, broker] : scene.cluster.newest_image()->brokers) {
    if (broker.fenced) return true;
  }
  return false;
}

TEST(Silence, a_broker_that_was_stopped_is_fenced_and_comes_back) {
  for (std::uint64_t seed = 100; seed < 108; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(1s + std::chrono::milliseconds(70 * (seed % 8)));
    const int victim = 1 + *scene.cluster.leader() % 3;
    scene.world.pause(QuorumCluster::host(victim));
    EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, victim); }, promise)) << seed;
    scene.world.resume(QuorumCluster::host(victim));
    EXPECT_TRUE(scene.cluster.run_until([&] { return !any_fenced(scene); }, 2s)) << seed;
  }
}

/// A new active controller must be elected first.
TEST(Silence, the_active_controller_is_replaced_and_fenced_as_a_broker_in_the_same_time) {
  for (std::uint64_t seed = 110; seed < 118; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(1s + std::chrono::milliseconds(70 * (seed % 8)));
    const int victim = *scene.cluster.leader();
    if (seed % 2 == 0) {
      scene.world.pause(QuorumCluster::host(victim));
    } else {
      scene.cluster.isolate(victim);
    }
    EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, victim); }, promise)) << seed;
    scene.world.resume(QuorumCluster::host(victim));
    scene.cluster.heal();
    EXPECT_TRUE(scene.cluster.run_until([&] { return !any_fenced(scene); }, 5s)) << seed;
  }
}

/// Without a majority, the controller cannot commit the fencing, so the detector reports them
/// again.
TEST(Silence, two_of_three_that_were_killed_together_wait_for_no_session) {
  Scene scene(125);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  scene.cluster.run_for(3s);
  const int first = 1 + *scene.cluster.leader() % 3;
  for (const int id : {first, 1 + first % 3}) scene.cluster.kill(id);
  scene.cluster.run_for(800ms);
  scene.cluster.start_missing();
  EXPECT_TRUE(scene.all_ready(3s));
}

/// The broker's metadata fetches wait for its disk, but its process responds to probes.
TEST(Silence, a_broker_with_a_slow_disk_is_not_fenced) {
  Scene scene(120);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int slow = 1 + *scene.cluster.leader() % 3;
  scene.cluster.node(slow).machine().slowest_operation() = 3s;
  EXPECT_FALSE(scene.cluster.run_until([&] { return any_fenced(scene); }, 60s));
}

/// The pause outlasts all sessions. The brokers' heartbeats wait in the controller's sockets.
TEST(Silence, a_stalled_controller_fences_no_broker) {
  for (std::uint64_t seed = 121; seed < 125; ++seed) {
    Scene scene(seed, {Roles::controller, Roles::broker, Roles::broker, Roles::broker});
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(3s);
    scene.world.pause(QuorumCluster::host(1));
    scene.cluster.run_for(13s);
    scene.world.resume(QuorumCluster::host(1));
    EXPECT_FALSE(scene.cluster.run_until([&] { return any_fenced(scene); }, 15s)) << seed;
  }
}

/// The broker leads "orders", and receives a produce request with acks=1 while it is paused.
class Awakened : public ::testing::Test {
 protected:
  template <class Request>
  runtime::Task<> send_request(int at, Request request,
                               std::optional<typename Request::Response>& response) {
    transport::Peer peer(client_.shard(), client_.network(), scene_.cluster.node(at).endpoint(),
                         {.request_timeout = 2min});
    EXPECT_TRUE(co_await peer.ready(client_.clock().now() + 1s));
    while (waits_) co_await client_.clock().sleep_for(1ms);
    auto reply = co_await peer.call(std::move(request));
    if (reply) response = *std::move(reply);
    co_await peer.stop();
  }
  template <class Request>
  void send(int at, Request request, std::optional<typename Request::Response>& response) {
    client_.shard().tasks().spawn(send_request(at, std::move(request), response));
  }

  const metadata::Partition* orders() const {
    const metadata::Topic* topic = scene_.cluster.newest_image()->topic("orders");
    return topic == nullptr ? nullptr : topic->partition(PartitionIndex(0));
  }

  protocol::ProduceRequest one_record() const {
    record::BatchBuilder batch;
    batch.append(0, std::nullopt, as_bytes("value"));
    protocol::ProduceRequest request;
    request.acks = 1;
    request.timeout_ms = 1'000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "orders";
    topic.topic_id = scene_.cluster.newest_image()->topic("orders")->id;
    auto& partition = topic.partition_data.emplace_back();
    partition.records = protocol::Records::owning(batch.build());
    return request;
  }

  Scene scene_{130};
  world::Process& client_ = scene_.world.start("client");
  bool waits_ = false;
};

TEST_F(Awakened, takes_no_records_for_what_another_leads_by_now_L41) {
  scene_.cluster.start_all();
  ASSERT_TRUE(scene_.all_ready());
  protocol::CreateTopicsRequest topic;
  topic.timeout_ms = 10'000;
  topic.topics.push_back({.name = "orders", .num_partitions = 1, .replication_factor = 3});
  std::optional<protocol::CreateTopicsResponse> created;
  send(1, std::move(topic), created);
  const auto in_sync = [&] { return orders() != nullptr && orders()->isr.size() == 3; };
  ASSERT_TRUE(scene_.cluster.run_until(in_sync, 20s));
  scene_.cluster.run_for(1s);

  const int victim = orders()->leader.value();
  std::optional<protocol::ProduceResponse> response;
  waits_ = true;
  send(victim, one_record(), response);
  scene_.cluster.run_for(100ms);
  scene_.world.pause(QuorumCluster::host(victim));
  waits_ = false;
  scene_.cluster.run_for(5s);
  ASSERT_NE(orders()->leader.value(), victim);
  ASSERT_FALSE(response);
  scene_.world.resume(QuorumCluster::host(victim));
  ASSERT_TRUE(scene_.cluster.run_until([&] { return response.has_value(); }, 5s));
  EXPECT_EQ(response->responses.at(0).partition_responses.at(0).error_code,
            ErrorCode::not_leader_or_follower);
}

TEST_F(Awakened, returns_no_offsets_of_a_group_that_has_another_coordinator) {
  scene_.cluster.start_all();
  ASSERT_TRUE(scene_.all_ready());
  const auto coordinator = [&](int asked) {
    protocol::FindCoordinatorRequest request;
    request.coordinator_keys = {"readers"};
    std::optional<protocol::FindCoordinatorResponse> found;
    send(asked, std::move(request), found);
    EXPECT_TRUE(scene_.cluster.run_until([&] { return found.has_value(); }, 20s));
    return found.value().coordinators.at(0).node_id;
  };
  coordinator(1);  // creates the topic of the offsets
  scene_.cluster.run_for(5s);
  const int victim = coordinator(1);
  protocol::OffsetFetchRequest request;
  request.groups.emplace_back().group_id = "readers";
  std::optional<protocol::OffsetFetchResponse> response;
  waits_ = true;
  send(victim, std::move(request), response);
  scene_.cluster.run_for(100ms);
  scene_.world.pause(QuorumCluster::host(victim));
  waits_ = false;
  scene_.cluster.run_for(5s);
  ASSERT_NE(coordinator(victim == 1 ? 2 : 1), victim);
  ASSERT_FALSE(response);
  scene_.world.resume(QuorumCluster::host(victim));
  ASSERT_TRUE(scene_.cluster.run_until([&] { return response.has_value(); }, 5s));
  EXPECT_EQ(response.value().groups.at(0).error_code, ErrorCode::not_coordinator);
}

}  // namespace silence_test
}  // namespace cairn::simulation
