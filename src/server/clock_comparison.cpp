// SPDX-License-Identifier: Apache-2.0
#include "clock_comparison.hpp"

#include <algorithm>

#include <cairn/protocol/clock_tag.hpp>
#include <cairn/transport/peer_pool.hpp>

namespace cairn::server {

namespace {

constexpr std::size_t most_compared_brokers = 4;
constexpr Duration clock_request_timeout = std::chrono::seconds(2);
constexpr Duration comparison_interval = std::chrono::seconds(10);
constexpr Duration comparison_retry_interval = std::chrono::milliseconds(500);

using ClockPeers = std::vector<std::shared_ptr<transport::Peer>>;

struct ClockResponses {
  std::vector<WallTime> clocks;
  std::size_t without_clock = 0;  // Kafka, or an earlier release
};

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

runtime::Task<> read_clock_of(transport::Peer& peer, Instant deadline, ClockResponses& responses) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "cairn";
  request.client_software_version = version();
  protocol::request_clock(request.unknown_tags);
  const auto response = co_await peer.call_by(std::move(request), std::nullopt, deadline);
  if (!response || response->error_code != ErrorCode::none) co_return;
  if (const auto clock = protocol::clock_of(response->unknown_tags)) {
    responses.clocks.push_back(*clock);
  } else {
    ++responses.without_clock;
  }
}

/// Empty if no other broker is able to report its clock. Null if that is not known.
runtime::Task<std::optional<std::vector<WallTime>>> read_other_clocks(DataSide& side,
                                                                      transport::PeerPool& pool) {
  const std::shared_ptr<const metadata::Image> image = side.broker->image();
  const ClockPeers peers = peers_to_compare(*image, side.config, pool);
  const Instant deadline = side.shard().clock().now() + clock_request_timeout;
  ClockResponses responses;
  std::vector<runtime::Task<>> requests;
  requests.reserve(peers.size());
  for (const auto& peer : peers) requests.push_back(read_clock_of(*peer, deadline, responses));
  co_await runtime::do_all(side.shard().context(), std::move(requests));
  const bool none_is_able =
      peers.empty() ? image->brokers.size() < 2 : responses.without_clock == peers.size();
  if (responses.clocks.empty() && !none_is_able) co_return std::nullopt;
  co_return std::move(responses.clocks);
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
