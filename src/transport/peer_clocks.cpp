// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/version.hpp>
#include <cairn/protocol/clock_tag.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/runtime/task_group.hpp>
#include <cairn/transport/peer_clocks.hpp>

namespace cairn::transport {
namespace {

constexpr Duration clock_request_timeout = std::chrono::seconds(2);

struct ClockResponses {
  std::vector<WallTime> clocks;
  std::size_t without_clock = 0;  // Kafka, or an earlier release
};

runtime::Task<> read_clock_of(Peer& peer, Instant deadline, ClockResponses& responses) {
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

}  // namespace

runtime::Task<std::optional<std::vector<WallTime>>> read_clocks(
    runtime::Shard& shard, std::vector<std::shared_ptr<Peer>> peers) {
  const Instant deadline = shard.clock().now() + clock_request_timeout;
  ClockResponses responses;
  std::vector<runtime::Task<>> requests;
  requests.reserve(peers.size());
  for (const auto& peer : peers) requests.push_back(read_clock_of(*peer, deadline, responses));
  co_await runtime::do_all(shard.context(), std::move(requests));
  if (responses.clocks.empty() && responses.without_clock < peers.size()) co_return std::nullopt;
  co_return std::move(responses.clocks);
}

}  // namespace cairn::transport
