// SPDX-License-Identifier: Apache-2.0
#include "src/server/loopback_address.hpp"

#include <gmock/gmock.h>

#include "simulation/world/world.hpp"
#include "unit/config/testing.hpp"

namespace cairn::server {
namespace loopback_address_test {

using runtime::Task;
using ::testing::HasSubstr;

constexpr std::uint16_t controller_port = 9093;

config::ServerConfig broker(const std::string& voters, const std::string& advertised) {
  return config::testing::server({{"node.id", "9"},
                                  {"process.roles", "broker"},
                                  {"controller.quorum.voters", voters},
                                  {"listeners", "PLAINTEXT://:9092,LOCAL://127.0.0.1:9094"},
                                  {"listener.security.protocol.map",
                                   "PLAINTEXT:PLAINTEXT,LOCAL:PLAINTEXT,CONTROLLER:PLAINTEXT"},
                                  {"advertised.listeners", advertised}});
}

Task<> listen(world::Process& process, bool& listens) {
  const auto listener = co_await process.network().listen({"", controller_port});
  listens = true;
  co_await (*listener)->accept();
}

Task<> query_advice(world::Process& process, config::ServerConfig config, std::string& advice,
                    bool& done) {
  std::vector<metadata::Endpoint> endpoints;
  for (const auto& each : config.advertised_listeners) {
    endpoints.push_back({.listener = each.name, .host = each.host, .port = each.port});
  }
  advice = co_await why_others_cannot_reach(process.shard(), process.network(), config, endpoints);
  done = true;
}

/// The error for a broker on the machine "here", with controllers on "here" and on "there".
std::string advice_for(const config::ServerConfig& config) {
  world::World world(1);
  bool listens[2] = {};
  world::Process& here = world.start("here");
  here.shard().tasks().spawn(listen(here, listens[0]));
  world::Process& there = world.start("there");
  there.shard().tasks().spawn(listen(there, listens[1]));
  EXPECT_TRUE(world.run_until([&] { return listens[0] && listens[1]; }));
  std::string advice;
  bool done = false;
  here.shard().tasks().spawn(query_advice(here, config, advice, done));
  EXPECT_TRUE(world.run_until([&] { return done; }));
  return advice;
}

}  // namespace loopback_address_test

using namespace loopback_address_test;

TEST(LoopbackAddress, of_a_broker_is_refused_where_a_controller_is_on_another_machine) {
  EXPECT_THAT(advice_for(broker("1@there:9093", "PLAINTEXT://localhost:9092")),
              HasSubstr("advertise the loopback address PLAINTEXT://localhost:9092, which other "
                        "hosts cannot reach: set advertised.listeners to PLAINTEXT://here:9092"));
  EXPECT_THAT(advice_for(config::testing::server({{"node.id", "9"},
                                                  {"process.roles", "broker"},
                                                  {"controller.quorum.voters", "1@there:9093"}})),
              HasSubstr("set listeners to PLAINTEXT://here:9092"));
}

TEST(LoopbackAddress, is_right_where_everything_is_on_one_machine) {
  EXPECT_EQ(advice_for(broker("1@here:9093", "PLAINTEXT://localhost:9092")), "");
  EXPECT_EQ(advice_for(broker("1@localhost:9093", "PLAINTEXT://localhost:9092")), "");
}

TEST(LoopbackAddress, is_right_for_a_listener_of_clients_on_this_machine) {
  EXPECT_EQ(advice_for(broker("1@there:9093", "PLAINTEXT://here:9092,LOCAL://localhost:9094")), "");
}

TEST(LoopbackAddress, does_not_wait_for_controllers_that_are_silent) {
  EXPECT_EQ(advice_for(broker("1@there:1", "PLAINTEXT://localhost:9092")), "");
}

}  // namespace cairn::server
