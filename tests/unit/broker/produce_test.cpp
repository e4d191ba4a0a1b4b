// SPDX-License-Identifier: Apache-2.0
// What becomes known of a produce that fails: to its client, to the metrics, to the log.
#include <cairn/base/log.hpp>
#include <cairn/broker/listener_service.hpp>
#include <cairn/protocol/header.hpp>

#include "data_stage.hpp"

namespace cairn::broker {
namespace produce_test {

using namespace std::chrono_literals;
using protocol::ProduceRequest;
using storage::testing::make_batch;

class ProduceTest : public testing::DataStage {
 protected:
  void SetUp() override {
    node.create_topic("orders");
    node.create_topic("copied", {1, 2});
    node.create_topic("elsewhere", {2});
    start();
    context.version = 12;
    logging::set_sink(&ProduceTest::take, this, logging::Level::warn);
  }
  void TearDown() override { logging::set_sink(nullptr, nullptr, logging::Level::info); }

  static ProduceRequest request(const std::string& topic, Bytes batch, std::int16_t acks = -1) {
    ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 5'000;
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.emplace_back().records = protocol::Records::owning(std::move(batch));
    return request;
  }
  /// Over a connection. Whether it stays open.
  bool send(const ProduceRequest& request) {
    if (!service) {
      service = std::make_unique<ListenerService>(*broker, "PLAINTEXT", ListenerRole::broker);
      session = service->open_session({"10.1.2.3", 4711});
    }
    protocol::Writer writer(protocol::Writer::never_splice);
    protocol::write_request_header(writer, protocol::ApiKey::produce, 12, 77, "shop");
    write(writer, request, 12);
    return !node.stage().run(serve(*session, std::move(writer).finish_contiguous())).close;
  }
  static runtime::Task<transport::Reply> serve(transport::Session& session, Bytes frame) {
    runtime::Latch next;
    co_return co_await session.serve({frame, nullptr}, next);
  }

  double counted(std::string_view name, const std::string& error = {}) {
    Labels labels;
    if (!error.empty()) labels = {{"request", "Produce"}, {"error", error}};
    for (const Sample& sample : node.shard().metrics().samples()) {
      if (sample.name == name && sample.labels == labels) return sample.value;
    }
    return 0;
  }
  double errors(const std::string& error) {
    return counted("kafka_network_requestmetrics_errors_total", error);
  }
  static void take(void* test, logging::Level, std::string_view line) {
    static_cast<ProduceTest*>(test)->lines.emplace_back(line);
  }

  std::unique_ptr<ListenerService> service;
  std::unique_ptr<transport::Session> session;
  std::vector<std::string> lines;
};

Bytes corrupt_batch() {
  Bytes batch = make_batch({.records = 2});
  batch.back() ^= std::byte{1};
  return batch;
}

TEST_F(ProduceTest, counts_and_logs_each_kind_of_refusal) {
  const Bytes large = make_batch({.value_size = 2'000'000});
  EXPECT_TRUE(send(request("orders", corrupt_batch())));
  EXPECT_TRUE(send(request("orders", large)));
  EXPECT_TRUE(send(request("orders", make_batch({.timestamp = INT64_MAX / 2}))));
  EXPECT_EQ(errors("CORRUPT_MESSAGE"), 1);
  EXPECT_EQ(errors("MESSAGE_TOO_LARGE"), 1);
  EXPECT_EQ(errors("INVALID_TIMESTAMP"), 1);
  EXPECT_EQ(counted("kafka_server_brokertopicmetrics_bytesrejected_total"), large.size());
  EXPECT_EQ(counted("kafka_server_brokertopicmetrics_failedproducerequests_total"), 3);
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_EQ(lines[0],
            "produce request rejected partition=orders-0 client=10.1.2.3:4711 client_id=shop "
            "error=CORRUPT_MESSAGE reason=\"the record batch does not match its CRC\" count=1");
}

TEST_F(ProduceTest, logs_what_is_refused_again_and_again_now_and_then) {
  for (int i = 0; i < 100; ++i) send(request("orders", corrupt_batch()));
  EXPECT_EQ(lines.size(), 1u);
  run_for(Refusals::pause);
  send(request("orders", corrupt_batch()));
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_TRUE(lines[1].ends_with("count=100")) << lines[1];
  EXPECT_EQ(errors("CORRUPT_MESSAGE"), 101);
}

TEST_F(ProduceTest, counts_what_nobody_wants_an_answer_to) {
  EXPECT_FALSE(send(request("orders", corrupt_batch(), 0)));
  EXPECT_EQ(errors("CORRUPT_MESSAGE"), 1);
}

TEST_F(ProduceTest, names_the_leader_where_it_has_no_replica) {
  const auto response = response_to(ask(request("elsewhere", make_batch({}))));
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  EXPECT_EQ(answer.error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(answer.current_leader.leader_id, 2);
  EXPECT_EQ(answer.current_leader.leader_epoch, 0);
  ASSERT_EQ(response.node_endpoints.size(), 1u);
  EXPECT_EQ(response.node_endpoints[0].host, "host2");
  EXPECT_TRUE(lines.empty()) << "the client helps itself";
}

TEST_F(ProduceTest, names_the_new_leader_to_who_waits_for_its_acknowledgement) {
  const auto asked = ask(request("copied", make_batch({})));
  run_for(100ms);
  ASSERT_FALSE(asked->has_value());
  node.elect_again("copied", 2);
  node.apply();
  const auto response = response_to(asked);
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  EXPECT_EQ(answer.error_code, ErrorCode::not_leader_or_follower);
  EXPECT_EQ(answer.current_leader.leader_epoch, 1);
  EXPECT_EQ(response.node_endpoints.size(), 1u);
}

/// Its follower may need that memory to ask for the records.
TEST_F(ProduceTest, gives_its_request_back_before_it_waits_for_its_acknowledgement) {
  bool released = false;
  transport::Frame frame;
  frame.on_release = [&] { released = true; };
  context.resources.release = [&frame] { frame.release(); };
  const auto asked = ask(request("copied", make_batch({})));
  run_for(100ms);
  EXPECT_FALSE(asked->has_value());
  EXPECT_TRUE(released);
  response_to(asked);
}

}  // namespace produce_test
}  // namespace cairn::broker
