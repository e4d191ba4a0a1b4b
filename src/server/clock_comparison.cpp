// SPDX-License-Identifier: Apache-2.0
#include "clock_comparison.hpp"

#include <algorithm>

#include <cairn/transport/peer_clocks.hpp>
#include <cairn/transport/peer_pool.hpp>

namespace cairn::server {

namespace {

constexpr std::size_t most_compared_brokers = 4;
constexpr Duration comparison_interval = std::chrono::seconds(10);
constexpr Duration comparison_retry_interval = std::chrono::milliseconds(500);

using ClockPeers = std::vector<std::shared_ptr<transport::Peer>>;

/// The unfenced brokers that follow this one in the order of IDs, so that all share the requests.
ClockPeers peers_to_compare(const metadata::Image& image, const config::ServerConfig& config,
                            transport::PeerPool& pool) {
  std::vector<BrokerId> ids;
  for (const auto& [id, broker] : image.brokers) {
    if (id != config.node_id && !broker.fenced) ids.push_back(id);
  }
  std::ranges::sort(ids, {}, [&config](BrokerId id) { return std::pair(id < config.node_id, id); });
  ClockPeers peers;
  for (const BrokerId id : ids) {
    const metadata::Endpoint* at = image.broker(id)->endpoint(config.inter_broker_listener_name);
    if (at != nullptr && peers.size() < most_compared_brokers)
      peers.push_back(pool.to(id, {at->host, at->port}));
  }
  return peers;
}

/// Empty if no other broker is able to report its clock. Null if that is not known.
runtime::Task<std::optional<std::vector<WallTime>>> read_other_clocks(DataSide& side,
                                                                      transport::PeerPool& pool) {
  const std::shared_ptr<const metadata::Image> image = side.broker->image();
  ClockPeers peers = peers_to_compare(*image, side.config, pool);
  if (peers.empty() && image->brokers.size() > 1) co_return std::nullopt;
  co_return co_await transport::read_clocks(side.shard(), std::move(peers));
}

}  // namespace

runtime::Task<> compare_clocks(const std::vector<std::unique_ptr<DataSide>>& shards) {
  DataSide& first = *shards.front();
  transport::PeerPool pool(first.shard(), first.to_brokers, first.config.node_id, "clock");
  for (bool is_running = true; is_running;) {
    const std::optional<std::vector<WallTime>> clocks = co_await read_other_clocks(first, pool);
    if (clocks) {
      auto compare = [&others = *clocks](DataSide& side) {
        side.environment.compare_clocks(others);
      };
      co_await runtime::call_on_each(first.shard(), shards, compare);
    }
    const Duration pause = clocks ? comparison_interval : comparison_retry_interval;
    is_running = co_await first.shard().clock().sleep_for(pause);
  }
  co_await pool.stop();
}

}  // namespace cairn::server
