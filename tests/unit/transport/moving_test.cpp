// SPDX-License-Identifier: Apache-2.0
// Connections that move between the hosts of a listener, transparently to the client.
#include "scripted_server.hpp"

namespace cairn::transport {
namespace moving_test {

using namespace testing;

/// A server with a second host. Both are on one shard here; each has its own service.
struct TwoHosts {
  explicit TwoHosts(Seams& s)
      : server(s), second(s.shard.clock()), host(s.shard, s.network, second, server.memory) {
    server.other_hosts = {&host};
  }

  Server server;
  Script second;
  ConnectionHost host;
};

template <class Backend>
class Moving : public ::testing::Test {};
TYPED_TEST_SUITE(Moving, runtime::testing::Backends, runtime::testing::BackendNames);

Task<> goes_on(Seams& s) {
  TwoHosts both(s);
  Client client = co_await both.server.connect();
  co_await client.send({"echo 1", "go 1"});
  EXPECT_EQ(co_await client.receive(), "echo 1");
  EXPECT_EQ(co_await client.receive(), "go 1");
  co_await client.send({"echo 2", "go 0"});
  EXPECT_EQ(co_await client.receive(), "echo 2");
  EXPECT_EQ(co_await client.receive(), "go 0");
  co_await client.send({"echo 3"});
  EXPECT_EQ(co_await client.receive(), "echo 3");
  EXPECT_EQ(both.second.started, (Strings{"echo 2", "go 0"}));
  EXPECT_EQ(both.server.script.started, (Strings{"echo 1", "go 1", "echo 3"}));
  EXPECT_EQ(both.server.acceptor->connections(), 1u);
  client.stream->close();
  while (both.server.acceptor->connections() > 0) co_await s.shard.clock().sleep_for(1ms);
  co_await both.server.acceptor->stop(1s);
}
TYPED_TEST(Moving, a_connection_goes_on_at_the_other_host) { TypeParam::run(goes_on); }

Task<> keeps_bytes(Seams& s) {
  TwoHosts both(s);
  Client client = co_await both.server.connect();
  const std::string large = "echo " + std::string(200'000, 'x');
  const Bytes wire = Client::wire_of({"over 1", "go 1", large, "echo 3"});
  const BytesView first[] = {BytesView(wire).first(100'000)};
  co_await client.stream->write(first);
  EXPECT_EQ(co_await client.receive(), "over 1") << "it was answered before the connection moved";
  EXPECT_EQ(co_await client.receive(), "go 1");
  const BytesView rest[] = {BytesView(wire).subspan(100'000)};
  co_await client.stream->write(rest);
  EXPECT_EQ(co_await client.receive(), large);
  EXPECT_EQ(co_await client.receive(), "echo 3");
  EXPECT_EQ(both.second.started.size(), 2u);
  co_await both.server.acceptor->stop(1s);
}
TYPED_TEST(Moving, takes_along_what_has_come_of_the_next_request) { TypeParam::run(keeps_bytes); }

Task<> stops(Seams& s) {
  TwoHosts both(s);
  Client client = co_await both.server.connect();
  co_await client.send({"over 1", "go 1", "slow 2"});
  while (both.server.script.started.size() < 2) co_await s.shard.clock().sleep_for(1ms);
  co_await both.server.acceptor->stop(200s);
  EXPECT_EQ(both.server.acceptor->connections(), 0u);
  EXPECT_EQ(co_await client.receive(), "over 1");
  EXPECT_EQ(co_await client.receive(), "go 1");
}
TYPED_TEST(Moving, a_connection_that_is_about_to_move_ends_with_the_server) {
  TypeParam::run(stops);
}

}  // namespace moving_test
}  // namespace cairn::transport
