// SPDX-License-Identifier: Apache-2.0
// The limits of connections as they are configured, for clients and for other nodes.
#include "src/server/acceptors.hpp"

#include "unit/config/testing.hpp"
#include "unit/transport/scripted_server.hpp"

namespace cairn::server {
namespace acceptors_test {

using namespace transport::testing;

std::shared_ptr<const config::ServerConfig> configured(config::testing::Pairs settings) {
  settings.push_back({"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"});
  settings.push_back({"controller.listener.names", "CONTROLLER"});
  return std::make_shared<const config::ServerConfig>(config::testing::server(settings));
}

/// One listener, and clients that connect to it.
struct Stage {
  Stage(Seams& s, const config::testing::Pairs& settings,
        transport::ConnectionDescriptors* descriptors = nullptr)
      : seams(s),
        script(s.shard.clock()),
        acceptors(s.shard, s.network, configured(settings), 0, descriptors) {}

  Task<> open(std::string name) {
    auto listener = co_await seams.network.listen({"127.0.0.1", 0});
    at = (*listener)->local();
    acceptors.open(std::move(name), *std::move(listener), nullptr, script);
  }
  /// Whether one more client is served; then it stays.
  Task<bool> serves_another() {
    auto stream = co_await seams.network.connect(at);
    Client client{.stream = *std::move(stream)};
    co_await client.send({"echo"});
    const bool served = co_await client.receive() == "echo";
    if (served) clients.push_back(std::move(client));
    co_return served;
  }

  Seams& seams;
  Script script;
  Acceptors acceptors;
  runtime::Endpoint at;
  std::vector<Client> clients;
};

Task<> for_controllers(Seams& s) {
  Stage stage(s, {{"max.connections.per.ip", "2"}, {"max.connections", "1"}});
  co_await stage.open("CONTROLLER");
  EXPECT_TRUE(co_await stage.serves_another());
  EXPECT_TRUE(co_await stage.serves_another()) << "the total is one of clients";
  EXPECT_FALSE(co_await stage.serves_another());
  stage.acceptors.configure(configured({{"max.connections.per.ip", "3"}}));
  EXPECT_TRUE(co_await stage.serves_another());
  EXPECT_FALSE(co_await stage.serves_another());
  co_await stage.acceptors.stop(1s);
}
TEST(Acceptors, limit_the_connections_of_an_address_to_a_controller_too) {
  runtime::testing::SimulatedBackend::run(for_controllers);
}

/// This broker and one other, whose inter-broker listener is on `host`.
metadata::Image with_broker_at(std::string host) {
  metadata::Broker other;
  other.id = BrokerId(77);
  other.endpoints.push_back({.listener = "PLAINTEXT", .host = std::move(host), .port = 9092});
  metadata::Image image;
  image.brokers.set(BrokerId(77), std::move(other));
  return image;
}

Task<> reserve(Seams& s) {
  Stage stage(s, {{"max.connections.per.ip", "2"}});
  co_await stage.open("PLAINTEXT");
  stage.acceptors.reserve_for_brokers(with_broker_at("127.0.0.1"));
  while (stage.clients.size() < 2 + 56) co_await stage.serves_another();  // until it is looked up
  EXPECT_FALSE(co_await stage.serves_another()) << "the reserve is bounded";
  co_await stage.acceptors.stop(1s);
}
TEST(Acceptors, reserve_connections_for_the_address_of_another_broker) {
  runtime::testing::RealBackend::run(reserve);
}

Task<> few_descriptors(Seams& s) {
  transport::ConnectionDescriptors descriptors{.for_clients = 1, .for_all = 2};
  Stage stage(s, {}, &descriptors), control(s, {}, &descriptors);
  co_await stage.open("PLAINTEXT");
  EXPECT_TRUE(co_await stage.serves_another());
  EXPECT_FALSE(co_await stage.serves_another());
  stage.clients.clear();
  while (!co_await stage.serves_another()) co_await s.shard.clock().sleep_for(1ms);
  co_await control.open("CONTROLLER");
  EXPECT_TRUE(co_await control.serves_another()) << "nodes have a share of their own";
  EXPECT_FALSE(co_await control.serves_another()) << "the rest is for files";
  co_await control.acceptors.stop(1s);
  co_await stage.acceptors.stop(1s);
}
TEST(Acceptors, refuse_connections_that_the_process_has_no_descriptors_for) {
  runtime::testing::SimulatedBackend::run(few_descriptors);
}

Task<> slow_everywhere(Seams& s) {
  constexpr Duration patience = 20ms;
  Stage stage(s, {});
  for (const char* const listener : {"PLAINTEXT", "CONTROLLER"}) {
    co_await stage.open(listener);
    auto stream = co_await s.network.connect(stage.at);
    Client client{.stream = *std::move(stream)};
    co_await client.send({"slow"});
    stage.clients.push_back(std::move(client));
  }
  while (stage.script.started.size() < 2) co_await s.shard.clock().sleep_for(1ms);
  const Instant began = s.shard.clock().now();
  co_await stage.acceptors.stop(patience);
  EXPECT_LT(s.shard.clock().now() - began, 2 * patience);
}
TEST(Acceptors, wait_for_the_answers_of_all_listeners_at_once) {
  runtime::testing::SimulatedBackend::run(slow_everywhere);
}

Task<> by_name(Seams& s) {
  Stage stage(
      s, {{"max.connections.per.ip", "0"}, {"max.connections.per.ip.overrides", "localhost:2"}});
  co_await stage.open("PLAINTEXT");
  while (!co_await stage.serves_another()) co_await s.shard.clock().sleep_for(1ms);  // looked up
  EXPECT_TRUE(co_await stage.serves_another());
  EXPECT_FALSE(co_await stage.serves_another());
  co_await stage.acceptors.stop(1s);
}
TEST(Acceptors, know_the_addresses_of_hosts_with_limits_of_their_own) {
  runtime::testing::RealBackend::run(by_name);
}

}  // namespace acceptors_test
}  // namespace cairn::server
