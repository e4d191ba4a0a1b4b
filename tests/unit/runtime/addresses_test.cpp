// SPDX-License-Identifier: Apache-2.0
// Names that have several addresses.
#include "backends.hpp"

namespace cairn::runtime {
namespace addresses_test {

using namespace std::chrono_literals;
using Addresses = std::vector<std::string>;

Task<> listen_by_name(Shard& shard) {
  asio::Network network(shard.context(),
                        [](const std::string&) { return Addresses{"::1", "127.0.0.1"}; });
  const auto listener = co_await network.listen({"localhost", 0});
  EXPECT_TRUE(listener && (*listener)->local().host == "127.0.0.1");
}
TEST(Addresses, of_ipv4_come_first_for_a_listener) { asio::run_until_done(listen_by_name); }

Task<> connect(Network& network, Endpoint to, bool& connected) {
  connected = (co_await network.connect(std::move(to))).has_value();
}

Task<> connect_past_silence(Shard& shard) {
  asio::Network network(shard.context(),
                        [](const std::string&) { return Addresses{"127.0.0.2", "127.0.0.1"}; });
  // A port that is free on one address may be in use on the other.
  Result<std::unique_ptr<Listener>> listener, silent;
  std::uint16_t port = 0;
  for (int attempts = 0; attempts < 100 && !(silent && *silent); ++attempts) {
    network.configure({});
    listener = co_await network.listen({"127.0.0.1", 0});
    port = (*listener)->local().port;
    network.configure({.backlog = 0});
    silent = co_await network.listen({"127.0.0.2", port});
  }
  const auto only_one = co_await network.connect({"127.0.0.2", port});  // the next gets no answer
  EXPECT_TRUE(silent && only_one);
  bool connected = false;
  for (int attempts = 0; attempts < 100 && !connected; ++attempts) {
    TaskGroup impatient(shard.context());
    impatient.spawn(connect(network, {"both", port}, connected));
    co_await shard.clock().sleep_for(10ms);
    impatient.cancel();
    co_await impatient.join();
  }
  EXPECT_TRUE(connected);
}
TEST(Addresses, that_are_silent_are_passed_over_the_next_time) {
  asio::run_until_done(connect_past_silence);
}

}  // namespace addresses_test
}  // namespace cairn::runtime
