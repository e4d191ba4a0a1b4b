// SPDX-License-Identifier: Apache-2.0
// Coordinators that were replaced without learning of it, and that clients can still reach. Their
// state is stale, so no response may present it as current.
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>
#include <cairn/transport/peer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace deposed_test {

using namespace std::chrono_literals;
using coordinator::offsets_topic;
using coordinator::transactions_topic;

/// Node 1 is the controller; brokers 2 to 4 hold one partition of each internal topic.
class Deposed : public ::testing::Test {
 protected:
  void start(int min_isr) {
    const std::string least = std::to_string(min_isr);
    scene_.emplace(
        150, std::vector{Roles::controller, Roles::broker, Roles::broker, Roles::broker},
        std::map<std::string, std::string>{{"offsets.topic.num.partitions", "1"},
                                           {"offsets.topic.replication.factor", "3"},
                                           {"transaction.state.log.num.partitions", "1"},
                                           {"transaction.state.log.replication.factor", "3"},
                                           {"transaction.state.log.min.isr", least},
                                           {"min.insync.replicas", least}});
    client_ = &scene_->world.start("client");
    cluster().start_all();
    ASSERT_TRUE(scene_->all_ready());
    for (const int kind : {0, 1}) {
      protocol::FindCoordinatorRequest find;
      find.key_type = static_cast<std::int8_t>(kind);
      find.coordinator_keys = {"a"};
      send_request(2, std::move(find));
    }
    const auto in_sync = [this] { return isr(offsets_topic) == 3 && isr(transactions_topic) == 3; };
    ASSERT_TRUE(cluster().run_until(in_sync, 30s));
    cluster().run_for(2s);
  }

  template <class Request>
  runtime::Task<> call(int at, Request request,
                       std::optional<typename Request::Response>& response) {
    transport::Peer peer(client_->shard(), client_->network(), cluster().node(at).endpoint(),
                         {.request_timeout = 1min});
    EXPECT_TRUE(co_await peer.ready(client_->clock().now() + 1s));
    auto reply = co_await peer.call(std::move(request));
    co_await peer.stop();
    if (reply) response = *std::move(reply);
  }
  template <class Request>
  Request::Response send_request(int at, Request request) {
    std::optional<typename Request::Response> response;
    client_->shard().tasks().spawn(call(at, std::move(request), response));
    EXPECT_TRUE(cluster().run_until([&] { return response.has_value(); }, 2min));
    return response.value();
  }
  protocol::InitProducerIdResponse init_producer_at(int broker) {
    protocol::InitProducerIdRequest request;
    request.transactional_id = "a";
    request.transaction_timeout_ms = 60'000;
    return send_request(broker, std::move(request));
  }
  ErrorCode stable_offsets_at(int broker) {
    protocol::OffsetFetchRequest request;
    request.require_stable = true;
    request.groups.emplace_back().group_id = "a";
    return send_request(broker, std::move(request)).groups.at(0).error_code;
  }

  QuorumCluster& cluster() { return scene_->cluster; }
  const metadata::Partition* state(std::string_view name) {
    const metadata::Topic* topic = cluster().newest_image()->topic(name);
    return topic == nullptr ? nullptr : topic->partition(PartitionIndex(0));
  }
  std::size_t isr(std::string_view topic) { return state(topic) ? state(topic)->isr.size() : 0; }
  int leader(std::string_view topic) { return state(topic)->leader.value(); }
  static int next(int broker) { return broker == 4 ? 2 : broker + 1; }
  bool is_replaced(std::string_view topic, int old) {
    return cluster().run_until([&] { return leader(topic) > 0 && leader(topic) != old; }, 1min);
  }
  /// Returns once the leader knows that it is alone in the ISR.
  void cut_off_followers(int of) {
    for (const int follower : {next(of), next(next(of))}) {
      cluster().isolate(follower);
      cluster().run_for(15s);
    }
    ASSERT_EQ(isr(offsets_topic), 1u);
  }

  std::optional<Scene> scene_;
  world::Process* client_ = nullptr;
};

TEST_F(Deposed, a_leader_is_confirmed_without_waiting_for_idle_followers) {
  start(2);
  for (int i = 0; i < 5; ++i) {
    const Instant requested_at = scene_->world.now();
    EXPECT_EQ(stable_offsets_at(leader(offsets_topic)), ErrorCode::none);
    EXPECT_LT(scene_->world.now() - requested_at, 50ms);
    cluster().run_for(130ms);
  }
}

TEST_F(Deposed, a_follower_that_is_cut_off_with_its_leader_confirms_nothing_L42) {
  start(1);
  const int old = leader(offsets_topic);
  for (const int lost : {old, next(old)}) {
    for (const int other : {1, next(next(old))}) {
      scene_->world.fabric().cut(QuorumCluster::host(lost), QuorumCluster::host(other));
    }
  }
  ASSERT_TRUE(cluster().run_until([&] { return leader(offsets_topic) == next(next(old)); }, 1min));
  EXPECT_EQ(stable_offsets_at(old), ErrorCode::not_coordinator);
}

TEST_F(Deposed, a_leader_alone_in_its_isr_is_confirmed_by_the_controller_L42) {
  start(2);
  const int old = leader(offsets_topic);
  cut_off_followers(old);
  EXPECT_EQ(stable_offsets_at(old), ErrorCode::none) << "consumers go on below the minimum";
  cluster().heal();
  cluster().isolate(old);
  ASSERT_TRUE(is_replaced(offsets_topic, old));
  EXPECT_EQ(stable_offsets_at(old), ErrorCode::not_coordinator);
}

TEST_F(Deposed, a_group_coordinator_expels_no_member_and_repeats_no_assignment_from_memory) {
  start(2);
  const int old = leader(offsets_topic);
  protocol::ConsumerGroupHeartbeatRequest full{
      .group_id = "a", .member_id = "known", .rebalance_timeout_ms = 60'000};
  full.subscribed_topic_names = {"t"};
  full.topic_partitions.emplace();
  full.member_epoch = send_request(old, full).member_epoch;
  const protocol::ConsumerGroupHeartbeatRequest consumer{
      .group_id = "a", .member_id = "new", .member_epoch = 7};
  const protocol::ShareGroupHeartbeatRequest share{
      .group_id = "b", .member_id = "new", .member_epoch = 7};
  const protocol::HeartbeatRequest classic{.group_id = "c", .generation_id = 7, .member_id = "new"};
  EXPECT_TRUE(send_request(old, full).assignment);
  EXPECT_EQ(send_request(old, consumer).error_code, ErrorCode::unknown_member_id);
  cluster().isolate(old);
  ASSERT_TRUE(is_replaced(offsets_topic, old));
  EXPECT_EQ(send_request(old, full).error_code, ErrorCode::not_coordinator);
  EXPECT_EQ(send_request(old, consumer).error_code, ErrorCode::not_coordinator);
  EXPECT_EQ(send_request(old, share).error_code, ErrorCode::not_coordinator);
  EXPECT_EQ(send_request(old, classic).error_code, ErrorCode::not_coordinator);
}

/// Before transaction.version 2, the EndTxn of the next transaction looks like a retry of the last.
TEST_F(Deposed, a_transaction_coordinator_confirms_no_end_from_memory_T10) {
  start(2);
  const int old = leader(transactions_topic);
  const auto granted = init_producer_at(old);
  ASSERT_EQ(granted.error_code, ErrorCode::none);
  protocol::EndTxnRequest end;
  end.transactional_id = "a";
  end.producer_id = granted.producer_id;
  end.producer_epoch = granted.producer_epoch;
  ASSERT_EQ(send_request(old, end).error_code, ErrorCode::none);
  cluster().run_for(1s);
  EXPECT_EQ(send_request(old, end).error_code, ErrorCode::none) << "a repeat";
  cluster().isolate(old);
  ASSERT_TRUE(is_replaced(transactions_topic, old));
  EXPECT_EQ(send_request(old, end).error_code, ErrorCode::not_coordinator);
}

/// From transaction.version 2 on, partition leaders add partitions. So a whole transaction can
/// reach the new coordinator, while the producer still sends its EndTxn to the old one.
TEST_F(Deposed, a_transaction_coordinator_rejects_no_producer_from_memory_T10) {
  start(2);
  const int old = leader(transactions_topic);
  const auto granted = init_producer_at(old);
  ASSERT_EQ(granted.error_code, ErrorCode::none);
  const auto commit = [&](const std::string& id, int epoch) {
    protocol::EndTxnRequest end;
    end.transactional_id = id;
    end.producer_id = granted.producer_id;
    end.producer_epoch = static_cast<std::int16_t>(epoch);
    end.committed = true;
    return send_request(old, std::move(end)).error_code;
  };
  const auto add = [&](int epoch, bool verify_only) {
    protocol::AddPartitionsToTxnRequest request;
    auto& one = request.transactions.emplace_back();
    one.transactional_id = "a";
    one.producer_id = granted.producer_id;
    one.producer_epoch = static_cast<std::int16_t>(epoch);
    one.verify_only = verify_only;
    one.topics.push_back({.name = std::string(offsets_topic), .partitions = {0}});
    const auto added = send_request(old, std::move(request)).results_by_transaction.at(0);
    return added.topic_results.at(0).results_by_partition.at(0).partition_error_code;
  };
  const auto errors = [&] {
    return std::vector{commit("a", 0), commit("a", 1), commit("b", 0), add(1, false), add(0, true)};
  };
  EXPECT_EQ(errors(), (std::vector{ErrorCode::invalid_txn_state, ErrorCode::producer_fenced,
                                   ErrorCode::invalid_producer_id_mapping,
                                   ErrorCode::producer_fenced, ErrorCode::transaction_abortable}));
  cluster().isolate(old);
  ASSERT_TRUE(is_replaced(transactions_topic, old));
  EXPECT_EQ(errors(), std::vector(5, ErrorCode::not_coordinator));
}

}  // namespace deposed_test
}  // namespace cairn::simulation
