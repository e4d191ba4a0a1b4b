// SPDX-License-Identifier: Apache-2.0
// Measures new connections from the client library, each with a full handshake, authentication and
// one request. SCRAM costs the client far more than the server, so the server's CPU time is the
// relevant figure.
#include <cairn/client/security.hpp>
#include <cairn/runtime/asio.hpp>
#include <cairn/transport/peer.hpp>

#include "common/measure.hpp"
#include "options.hpp"

namespace cairn::bench {
namespace {

runtime::Task<> connect_again_and_again(runtime::Shard& shard, runtime::Network& network,
                                        runtime::Endpoint to, std::int64_t until, Samples& times) {
  while (now_ns() < until) {
    const std::int64_t began = now_ns();
    transport::Peer peer(shard, network, to, {});
    const Result<> ready = co_await peer.ready(shard.clock().now() + std::chrono::seconds(30));
    if (!ready) give_up(ready.error().message());
    times.add(now_ns() - began);
    co_await peer.stop();
  }
}

runtime::Task<> connect_side_by_side(runtime::Shard& shard, runtime::asio::Pool& pool,
                                     const Options& options, Samples& times) {
  runtime::asio::Disk disk(shard.context(), pool);
  const Cluster::Configs properties = keys_and_values(options.properties);
  const security::Keys property = [&properties](std::string_view key) {
    const auto found = properties.find(std::string(key));
    return found == properties.end() ? std::nullopt : std::optional(found->second);
  };
  auto security = co_await client::load_security(disk, property);
  if (!security) give_up(security.error());
  runtime::asio::Network plain(shard.context());
  transport::SecureNetwork network(shard, plain, *std::move(security));
  const HostPort at = parse_host_port(options.tls.empty() ? options.bootstrap : options.tls);
  const std::int64_t until = now_ns() + static_cast<std::int64_t>(options.seconds * 1e9);
  std::vector<runtime::Task<>> clients;
  for (std::size_t i = 0; i < options.connections; ++i) {
    clients.push_back(connect_again_and_again(shard, network, {at.host, at.port}, until, times));
  }
  co_await runtime::do_all(shard.context(), std::move(clients));
}

}  // namespace

void measure_connect(const Options& options) {
  runtime::asio::Pool pool;
  Samples times;
  const CpuWatch watch(options.pids);
  const std::int64_t began = now_ns();
  runtime::asio::run_until_done(
      [&](runtime::Shard& shard) { return connect_side_by_side(shard, pool, options, times); });
  const auto count = static_cast<double>(times.count());
  Row("connect")
      .number("connections_per_s", count * 1e9 / static_cast<double>(now_ns() - began))
      .number("server_us_per_connection", watch.server() * 1e6 / count)
      .latency(times)
      .print();
}

}  // namespace cairn::bench
