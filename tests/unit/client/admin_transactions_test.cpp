// SPDX-License-Identifier: Apache-2.0
// Tests which requests Admin sends about transactions, and to which brokers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/client/admin.hpp>
#include <cairn/protocol/messages/describe_producers.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>
#include <cairn/runtime/asio.hpp>

#include "fake_cluster.hpp"

namespace cairn::client {
namespace admin_transactions_test {

using protocol::ApiKey;
using runtime::Shard;
using runtime::Task;
using testing::answer;
using testing::Asked;
using testing::FakeCluster;
using testing::Reply;

const TopicPartition partition{FakeCluster::topic, PartitionIndex(0)};

/// Runs the function with an Admin connected to a scripted cluster.
void run_with_admin(FakeCluster::Script script, const std::function<Task<>(Admin&)>& run) {
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  runtime::asio::run_until_done([&](Shard& shard) -> Task<> {
    FakeCluster cluster(shard, 2);
    cluster.script = script;
    Admin admin(shard, cluster, testing::quick_client());
    co_await run(admin);
    co_await admin.stop();
    co_await cluster.stop();
  });
}

/// Metadata with two brokers that differ only in ID and port.
Reply two_brokers(std::int16_t version) {
  protocol::MetadataResponse response;
  for (const int id : {1, 2}) {
    response.brokers.push_back({.node_id = id, .host = "memory", .port = FakeCluster::port + id});
  }
  return answer(response, version);
}

TEST(AdminTransactions, are_listed_by_all_brokers_and_one_that_is_down_is_named) {
  const auto script = [](const Asked& received) -> std::optional<Reply> {
    if (received.key == ApiKey::metadata) return two_brokers(received.version);
    if (received.key != ApiKey::list_transactions) return std::nullopt;
    if (received.port == FakeCluster::port + 2) return testing::cut();
    protocol::ListTransactionsResponse response;
    for (const char* id : {"b", "a"}) {
      auto& listed = response.transaction_states.emplace_back();
      listed.transactional_id = id;
      listed.producer_id = 7;
      listed.transaction_state = "Ongoing";
    }
    return answer(response, received.version);
  };
  run_with_admin(script, [](Admin& admin) -> Task<> {
    const auto found = co_await admin.list_transactions();
    EXPECT_TRUE(found) << found.error().message();
    if (!found) co_return;
    EXPECT_EQ(found->all.size(), 2U);
    EXPECT_EQ(found->all.front().id, "a");
    EXPECT_EQ(found->all.front().coordinator, BrokerId(1));
    EXPECT_TRUE(found->untold.contains(BrokerId(2)));
    EXPECT_FALSE(found->untold.contains(BrokerId(1)));
    EXPECT_TRUE(found->is_whole);  // there is no state topic, so no ID is missing
  });
}

TEST(AdminTransactions, are_ended_although_the_coordinator_is_busy_with_them) {
  int tries = 0;
  const auto script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key == ApiKey::find_coordinator) {
      const auto request =
          protocol::decode<protocol::FindCoordinatorRequest>(received.body, received.version);
      EXPECT_EQ(request->key_type, 1);  // the transaction coordinator
      protocol::FindCoordinatorResponse response;
      response.coordinators.emplace_back().node_id = 1;
      return answer(response, received.version);
    }
    if (received.key != ApiKey::init_producer_id) return std::nullopt;
    const auto request =
        protocol::decode<protocol::InitProducerIdRequest>(received.body, received.version);
    EXPECT_EQ(request->transactional_id, "pay");
    EXPECT_EQ(request->producer_id, -1);  // so that every owner is fenced
    protocol::InitProducerIdResponse response;
    response.producer_id = 7;
    response.producer_epoch = 3;
    if (++tries < 3) response.error_code = ErrorCode::concurrent_transactions;
    return answer(response, received.version);
  };
  run_with_admin(script, [](Admin& admin) -> Task<> {
    const auto owner = co_await admin.end_transaction("pay");
    EXPECT_TRUE(owner) << owner.error().message();
    if (owner) EXPECT_EQ(owner->epoch, ProducerEpoch(3));
  });
  EXPECT_EQ(tries, 3);
}

/// Partition 0 ends at offset 9, with last stable offset 5; partition 1 is empty.
Reply offsets_of(const Asked& received, std::vector<std::size_t>& sizes) {
  const auto request =
      protocol::decode<protocol::ListOffsetsRequest>(received.body, received.version);
  const bool committed = request->isolation_level == 1;
  protocol::ListOffsetsResponse response;
  auto& topic = response.topics.emplace_back();
  topic.name = FakeCluster::topic;
  for (const auto& wanted : request->topics.front().partitions) {
    auto& out = topic.partitions.emplace_back();
    out.partition_index = wanted.partition_index;
    out.offset = wanted.partition_index == 1 ? 0 : committed ? 5 : 9;
  }
  sizes.push_back(topic.partitions.size());
  return answer(response, received.version);
}

TEST(AdminTransactions, hold_up_partitions_that_are_found_by_two_questions_a_leader) {
  std::vector<std::size_t> sizes;
  const auto script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key != ApiKey::list_offsets) return std::nullopt;
    return offsets_of(received, sizes);
  };
  run_with_admin(script, [](Admin& admin) -> Task<> {
    std::map<BrokerId, Partitions> where;
    where[BrokerId(1)] = {partition, {partition.topic, PartitionIndex(1)}};
    const auto undecided = co_await admin.undecided_offsets(std::move(where));
    EXPECT_TRUE(undecided) << undecided.error().message();
    if (!undecided) co_return;
    EXPECT_EQ(undecided->size(), 1U);
    EXPECT_EQ(undecided->at(partition), Offset(5));
  });
  EXPECT_THAT(sizes, ::testing::ElementsAre(2, 1));  // the empty partition is queried once
}

TEST(AdminTransactions, are_unknown_in_a_partition_that_returns_no_offsets_REP5) {
  ErrorCode error = ErrorCode::unknown_server_error;
  const auto script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key != ApiKey::list_offsets) return std::nullopt;
    std::vector<std::size_t> sizes;
    if (error == ErrorCode::none) return offsets_of(received, sizes);
    protocol::ListOffsetsResponse response;
    response.topics.emplace_back().name = FakeCluster::topic;
    response.topics.back().partitions.emplace_back().error_code = error;
    if (is_retriable(error)) error = ErrorCode::none;
    return answer(response, received.version);
  };
  const std::map<BrokerId, Partitions> where{{BrokerId(1), {partition}}};
  Result<std::map<TopicPartition, Offset>> undecided;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives its calls
  const auto query = [&](Admin& admin) -> Task<> {
    undecided = co_await admin.undecided_offsets(where);
  };
  run_with_admin(script, query);
  EXPECT_EQ(code_of(undecided), ErrorCode::unknown_server_error);
  error = ErrorCode::not_leader_or_follower;
  run_with_admin(script, query);
  EXPECT_THAT(undecided.value(), ::testing::ElementsAre(std::pair(partition, Offset(5))));
}

TEST(AdminTransactions, that_hang_are_aborted_with_their_own_epoch) {
  std::optional<protocol::WriteTxnMarkersRequest> seen;
  const auto script = [&](const Asked& received) -> std::optional<Reply> {
    if (received.key != ApiKey::write_txn_markers) return std::nullopt;
    seen = *protocol::decode<protocol::WriteTxnMarkersRequest>(received.body, received.version);
    protocol::WriteTxnMarkersResponse response;
    response.markers.emplace_back().topics.emplace_back().partitions.emplace_back();
    return answer(response, received.version);
  };
  run_with_admin(script, [](Admin& admin) -> Task<> {
    ActiveProducer producer;
    producer.id = ProducerId(7);
    producer.epoch = 4;
    EXPECT_TRUE(co_await admin.end_hanging(partition, producer, machine::Outcome::abort));
  });
  ASSERT_TRUE(seen);
  const auto& marker = seen->markers.front();
  EXPECT_EQ(marker.producer_epoch, 4);
  EXPECT_EQ(marker.coordinator_epoch, 0);  // the producer never had a marker
  EXPECT_EQ(marker.transaction_version, 0);
  EXPECT_FALSE(marker.transaction_result);
}

}  // namespace admin_transactions_test
}  // namespace cairn::client
