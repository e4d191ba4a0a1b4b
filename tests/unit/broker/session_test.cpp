// SPDX-License-Identifier: Apache-2.0
// Kafka's rules for a connection: what is answered, and what closes it.
#include <algorithm>

#include <cairn/broker/listener_service.hpp>
#include <cairn/protocol/header.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/heartbeat.hpp>

#include "unit/runtime/backends.hpp"

namespace cairn::broker {
namespace session_test {

using protocol::ApiKey;
using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using runtime::Task;
using runtime::testing::Seams;

/// A broker whose parts are not reached by what is tested here.
struct Fixture {
  explicit Fixture(Seams& seams, ListenerRole role = ListenerRole::broker)
      : broker(Broker::Parts{
            .config = config,
            .shard = seams.shard,
            .network = *reinterpret_cast<runtime::Network*>(nowhere),
            .controller_shard = seams.shard,
            .partitions = *reinterpret_cast<partition::PartitionTable*>(nowhere),
            .groups = *reinterpret_cast<coordinator::GroupCoordinator*>(nowhere),
            .transactions = *reinterpret_cast<coordinator::TransactionCoordinator*>(nowhere),
            .markers = *reinterpret_cast<coordinator::MarkerWriter*>(nowhere),
            .controller = *reinterpret_cast<controller::Controller*>(nowhere),
            .cluster_id = "c",
        }),
        service(broker, "PLAINTEXT", role),
        session(service.open_session({"10.1.2.3", 4711})) {}

  Task<transport::Reply> send(Bytes frame) {
    kept = std::move(frame);
    runtime::Latch next;
    co_return co_await session->serve({kept, nullptr}, next);
  }

  alignas(64) std::byte nowhere[64] = {};
  config::ServerConfig config{};
  Broker broker;
  ListenerService service;
  std::unique_ptr<transport::Session> session;
  Bytes kept;
};

Bytes api_versions(std::int16_t version, std::string name = "test-client",
                   std::string software = "1.0") {
  ApiVersionsRequest request;
  request.client_software_name = std::move(name);
  request.client_software_version = std::move(software);
  protocol::Writer writer(protocol::Writer::never_splice);
  protocol::write_request_header(writer, ApiKey::api_versions, version, 77, "id");
  write(writer, request, std::min<std::int16_t>(version, 5));
  return std::move(writer).finish_contiguous();
}

/// What a client says that believes to talk to that node of that cluster.
Bytes api_versions_for(std::optional<std::string> cluster, std::int32_t node) {
  ApiVersionsRequest request;
  request.client_software_name = request.client_software_version = "1";
  request.cluster_id = std::move(cluster);
  request.node_id = node;
  protocol::Writer writer(protocol::Writer::never_splice);
  protocol::write_request_header(writer, ApiKey::api_versions, 5, 77, "id");
  write(writer, request, 5);
  return std::move(writer).finish_contiguous();
}

Bytes bare_header(std::int16_t key, std::int16_t version) {
  Bytes frame(14);
  store_big_endian(frame.data(), key);
  store_big_endian(frame.data() + 2, version);
  store_big_endian(frame.data() + 4, std::int32_t{5});
  store_big_endian(frame.data() + 8, std::int16_t{-1});
  return frame;
}

ApiVersionsResponse decode_answer(transport::Reply& reply, std::int16_t version) {
  EXPECT_TRUE(reply.frame);
  const Bytes bytes = std::move(*reply.frame).contiguous();
  EXPECT_EQ(load_big_endian<std::int32_t>(bytes.data()), static_cast<int>(bytes.size()) - 4);
  EXPECT_EQ(load_big_endian<std::int32_t>(bytes.data() + 4), 77);
  auto response = protocol::decode<ApiVersionsResponse>(BytesView(bytes).subspan(8), version);
  EXPECT_TRUE(response);
  return response ? *response : ApiVersionsResponse{};
}

Task<> ranges(Seams& s) {
  Fixture fixture(s);
  for (std::int16_t version = 0; version <= 5; ++version) {
    auto reply = co_await fixture.send(api_versions(version));
    const auto response = decode_answer(reply, version);
    EXPECT_FALSE(reply.close);
    EXPECT_EQ(response.error_code, ErrorCode::none);
    EXPECT_TRUE(
        std::ranges::is_sorted(response.api_keys, {}, &ApiVersionsResponse::ApiVersion::api_key));
    const auto& produce = response.api_keys.front();
    EXPECT_EQ(produce.api_key, 0);
    EXPECT_EQ(produce.min_version, 0);  // although 0-2 are refused
    EXPECT_EQ(produce.max_version, 13);
    const bool zero = std::ranges::any_of(response.supported_features,
                                          [](const auto& f) { return f.min_version == 0; });
    EXPECT_TRUE(version >= 4 || !zero);
  }
}
TEST(ApiVersions, lists_what_is_served_in_every_version) {
  runtime::testing::SimulatedBackend::run(ranges);
}

std::vector<std::int16_t> range_in(const ApiVersionsResponse& response, ApiKey key) {
  const auto found = std::ranges::find(response.api_keys, static_cast<std::int16_t>(key),
                                       &ApiVersionsResponse::ApiVersion::api_key);
  if (found == response.api_keys.end()) return {};
  return {found->min_version, found->max_version};
}

Task<> older_controller(Seams& s) {
  Fixture fixture(s);
  protocol::ApiRanges known;
  for (const auto& api : protocol::api_table()) known[api.key] = api.advertised;
  EXPECT_TRUE(protocol::narrowed_by(known).empty());
  known[ApiKey::create_topics] = {0, 5};
  known[ApiKey::heartbeat] = {0, 1};  // a broker's own
  known[ApiKey::delete_topics] = {90, 91};
  known.erase(ApiKey::elect_leaders);
  fixture.broker.narrow(protocol::narrowed_by(known));
  auto reply = co_await fixture.send(api_versions(4));
  const auto response = decode_answer(reply, 4);
  EXPECT_EQ(range_in(response, ApiKey::create_topics), (std::vector<std::int16_t>{2, 5}));
  EXPECT_EQ(range_in(response, ApiKey::heartbeat), (std::vector<std::int16_t>{0, 4}));
  EXPECT_TRUE(range_in(response, ApiKey::delete_topics).empty());
  EXPECT_TRUE(range_in(response, ApiKey::elect_leaders).empty());
}
TEST(ApiVersions, what_is_forwarded_is_offered_as_far_as_the_active_controller_has_it) {
  runtime::testing::SimulatedBackend::run(older_controller);
}

Task<> unknown_version(Seams& s) {
  Fixture fixture(s);
  auto reply = co_await fixture.send(api_versions(9));
  const auto response = decode_answer(reply, 0);
  EXPECT_FALSE(reply.close);
  EXPECT_EQ(response.error_code, ErrorCode::unsupported_version);
  EXPECT_EQ(response.api_keys.size(), 1u);
  EXPECT_EQ(response.api_keys.front().api_key, 18);
  EXPECT_EQ(response.api_keys.front().max_version, 5);
}
TEST(ApiVersions, a_version_we_do_not_know_is_answered_in_version_0) {
  runtime::testing::SimulatedBackend::run(unknown_version);
}

Task<> software(Seams& s) {
  Fixture fixture(s);
  for (const std::string name : {"", "-a", "a-", "a b", "a\n", "$"}) {
    auto reply = co_await fixture.send(api_versions(3, name));
    EXPECT_EQ(decode_answer(reply, 3).error_code, ErrorCode::invalid_request) << name;
  }
  auto reply = co_await fixture.send(api_versions(3, "apache-kafka-java", "4.3.1"));
  EXPECT_EQ(decode_answer(reply, 3).error_code, ErrorCode::none);
}
TEST(ApiVersions, a_bad_software_name_is_an_invalid_request) {
  runtime::testing::SimulatedBackend::run(software);
}

Task<> destination(Seams& s) {
  struct Case {
    std::optional<std::string> cluster;
    std::int32_t node;
    ErrorCode on_broker, on_controller;
  };
  const auto none = ErrorCode::none, invalid = ErrorCode::invalid_request;
  const auto elsewhere = ErrorCode::rebootstrap_required;
  const Case cases[] = {{{}, -1, none, none},        {"c", 3, none, none},
                        {"c", -1, invalid, invalid}, {{}, 3, invalid, invalid},
                        {"c", 4, elsewhere, none},   {"d", 3, elsewhere, none},
                        {"", 3, elsewhere, none},    {"c", -2, elsewhere, none}};
  Fixture broker(s), controller(s, ListenerRole::controller);
  broker.config.node_id = controller.config.node_id = BrokerId(3);
  for (const Case& one : cases) {
    auto reply = co_await broker.send(api_versions_for(one.cluster, one.node));
    const auto response = decode_answer(reply, 5);
    EXPECT_EQ(response.error_code, one.on_broker) << one.cluster.value_or("-") << one.node;
    EXPECT_EQ(response.api_keys.empty(), one.on_broker != none);
    EXPECT_FALSE(reply.close);
    reply = co_await controller.send(api_versions_for(one.cluster, one.node));
    EXPECT_EQ(decode_answer(reply, 5).error_code, one.on_controller);
  }
}
TEST(ApiVersions, a_client_that_looks_for_another_node_or_cluster_is_told_to_begin_anew) {
  runtime::testing::SimulatedBackend::run(destination);
}

Task<> features(Seams& s) {
  Fixture fixture(s);
  auto image = std::make_shared<metadata::Image>();
  image->offset = Offset{42};
  image->features.set("metadata.version", 30);
  image->features.set("share.version", 1);        // kept for Kafka: a promise we do not make
  image->features.set("transaction.version", 2);  // nor do all brokers make this one
  image->brokers.set(BrokerId(2), {});
  fixture.broker.publish(image, fixture.broker.effective_config());
  fixture.broker.set_kraft_version(1);
  auto reply = co_await fixture.send(api_versions(4));
  const auto response = decode_answer(reply, 4);
  EXPECT_EQ(response.finalized_features_epoch, 42);
  EXPECT_EQ(response.finalized_features.size(), 2u);
  EXPECT_EQ(response.finalized_features.front().name, "metadata.version");
  EXPECT_EQ(response.finalized_features.front().max_version_level, 30);
  auto upgraded = std::make_shared<metadata::Image>(*image);
  upgraded->brokers.own(BrokerId(2))->features["transaction.version"] = {0, 2};
  fixture.broker.publish(upgraded, fixture.broker.effective_config());
  reply = co_await fixture.send(api_versions(4));
  EXPECT_EQ(decode_answer(reply, 4).finalized_features.size(), 3u);
}
TEST(ApiVersions, finalized_features_come_from_the_image) {
  runtime::testing::SimulatedBackend::run(features);
}

Task<> refusals(Seams& s) {
  Fixture fixture(s);
  EXPECT_TRUE((co_await fixture.send(bare_header(999, 0))).close);  // no such API
  EXPECT_TRUE((co_await fixture.send(bare_header(0, 2))).close);    // Produce 2: gone
  EXPECT_TRUE((co_await fixture.send(bare_header(12, 0))).close);   // Heartbeat without a body
  EXPECT_TRUE((co_await fixture.send(Bytes(3))).close);
  EXPECT_TRUE((co_await fixture.send(bare_header(52, 0))).close);  // Vote: only for controllers
}
TEST(ClientSession, what_cannot_be_served_closes_the_connection) {
  runtime::testing::SimulatedBackend::run(refusals);
}

Task<> memory_of_requests(Seams& s) {
  Fixture fixture(s);
  constexpr std::size_t size = 10 << 20;
  EXPECT_EQ(fixture.session->memory_for(bare_header(0, 9), size), size);  // Produce
  EXPECT_EQ(fixture.session->memory_for(bare_header(19, 7), size), 5 * size);
  EXPECT_EQ(fixture.session->memory_for({}, size), 5 * size) << "it may become any";
  co_return;
}
TEST(ClientSession, a_request_counts_with_what_it_is_decoded_to) {
  runtime::testing::SimulatedBackend::run(memory_of_requests);
}

}  // namespace session_test
}  // namespace cairn::broker
