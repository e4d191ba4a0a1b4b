// SPDX-License-Identifier: Apache-2.0
#include "loopback_address.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::server {
namespace {

using runtime::Task;

/// The other controllers, except those whose host names refer to this machine.
std::vector<runtime::Endpoint> controllers_elsewhere(const config::ServerConfig& config) {
  std::vector<runtime::Endpoint> found;
  for (const config::VoterConfig& voter : config.quorum.voters) {
    if (voter.id != config.node_id) found.push_back({voter.host, voter.port});
  }
  for (const config::HostPort& server : config.quorum.bootstrap_servers) {
    found.push_back({server.host, server.port});
  }
  std::erase_if(found, [](const runtime::Endpoint& at) { return config::is_loopback(at.host); });
  return found;
}

struct Ends {
  std::string here, there;
  runtime::Latch known;
};

Task<> look_at_ends(runtime::Network& network, runtime::Endpoint at, Ends& ends) {
  const auto stream = co_await network.connect(std::move(at));
  if (stream) {
    ends.here = (*stream)->local().host;
    ends.there = (*stream)->peer().host;
  }
  ends.known.set();
}

/// The local address of a connection to `at`; empty if `at` is on this machine or unreachable.
Task<std::string> address_towards(runtime::Shard& shard, runtime::Network& network,
                                  runtime::Endpoint at) {
  constexpr Duration lookup_timeout = std::chrono::seconds(1);
  Ends ends;
  runtime::TaskGroup connecting(shard.context());
  connecting.spawn(look_at_ends(network, std::move(at), ends));
  if (!co_await ends.known.wait_until(shard.clock(), shard.clock().now() + lookup_timeout)) {
    connecting.cancel();
  }
  co_await connecting.join();
  co_return ends.here == ends.there ? std::string() : ends.here;
}

std::string advice(const config::ServerConfig& config, const metadata::Endpoint& endpoint,
                   const std::string& address) {
  const auto url = [&endpoint](const std::string& host) {
    return fmt::format("{}://{}", endpoint.listener,
                       to_string(runtime::Endpoint{host, endpoint.port}));
  };
  const auto own =
      std::ranges::find(config.listeners, endpoint.listener, &config::ListenerConfig::name);
  const bool listens_here_alone = own != config.listeners.end() && config::is_loopback(own->host);
  return fmt::format(
      "this broker would advertise the loopback address {}, which other hosts cannot reach: set {} "
      "to {}, or use a hostname that they can resolve",
      url(endpoint.host), listens_here_alone ? "listeners" : "advertised.listeners", url(address));
}

}  // namespace

Task<std::string> why_others_cannot_reach(runtime::Shard& shard, runtime::Network& network,
                                          const config::ServerConfig& config,
                                          std::vector<metadata::Endpoint> endpoints) {
  const auto advertised = std::ranges::find(endpoints, config.inter_broker_listener_name,
                                            &metadata::Endpoint::listener);
  if (advertised == endpoints.end() || !config::is_loopback(advertised->host)) co_return "";
  for (const runtime::Endpoint& controller : controllers_elsewhere(config)) {
    const std::string address = co_await address_towards(shard, network, controller);
    if (!address.empty()) co_return advice(config, *advertised, address);
  }
  co_return "";
}

}  // namespace cairn::server
