// SPDX-License-Identifier: Apache-2.0
// Broker 1 with partitions, as the handlers of data see it; what serves no data is not reached.
// Clients, followers and leaders are the test. Owner: a test.
#pragma once

#include "src/broker/apis.hpp"
#include "unit/partition/table_stage.hpp"

namespace cairn::broker::testing {

class DataStage : public ::testing::Test {
 protected:
  /// Once the topics are made.
  void start() {
    node.start();
    broker.emplace(parts_with(node.table()));
    context.version = 17;
    context.caller.listener = "PLAINTEXT";
  }
  Broker::Parts parts_with(partition::PartitionTable& table) {
    return {.config = node.config(),
            .shard = node.shard(),
            .network = *reinterpret_cast<runtime::Network*>(nowhere),
            .controller_shard = node.shard(),
            .partitions = table,
            .groups = *reinterpret_cast<coordinator::GroupCoordinator*>(nowhere),
            .transactions = *reinterpret_cast<coordinator::TransactionCoordinator*>(nowhere),
            .markers = *reinterpret_cast<coordinator::MarkerWriter*>(nowhere),
            .controller = *reinterpret_cast<controller::Controller*>(nowhere),
            .cluster_id = "c"};
  }

  protocol::FetchRequest question(std::int64_t offset, const std::string& topic = "orders") const {
    protocol::FetchRequest request;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    auto& asked = request.topics.emplace_back();
    asked.topic = topic;
    asked.topic_id = node.id_of(topic);
    auto& partition = asked.partitions.emplace_back();
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1 << 20;
    return request;
  }
  template <class Request>
  auto ask(Request request) {
    return node.stage().start(handle(*broker, context, std::move(request)));
  }
  template <class Response>
  Response response_to(std::shared_ptr<std::optional<Response>> asked) {
    using namespace std::chrono_literals;
    EXPECT_TRUE(node.stage().world().run_until([&] { return asked->has_value(); }, 10s));
    return **asked;
  }
  /// Of the only partition.
  protocol::FetchResponse::PartitionData answer_to(
      std::shared_ptr<std::optional<protocol::FetchResponse>> asked) {
    return response_to(std::move(asked)).responses.at(0).partitions.at(0);
  }
  void run_for(Duration duration) { node.stage().world().run_for(duration); }

  partition::testing::TableStage node;
  alignas(64) std::byte nowhere[64] = {};
  std::optional<Broker> broker;
  RequestContext context;
};

}  // namespace cairn::broker::testing
