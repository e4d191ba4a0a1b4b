// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <ranges>

#include <cairn/protocol/header.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/runtime/task_group.hpp>
#include <cairn/transport/liveness_probe.hpp>
#include <cairn/transport/secure_network.hpp>

namespace cairn::transport {

using runtime::Task;

namespace {

/// The probe request, in version 0, which every node supports.
protocol::OutgoingFrame question() {
  protocol::Writer writer;
  const std::size_t length = writer.reserve_length();
  protocol::write_request_header(writer, protocol::ApiVersionsRequest::api_key, 0, 0, "cairn");
  write(writer, protocol::ApiVersionsRequest{}, 0);
  writer.set_length(length);
  return std::move(writer).finish();
}

/// The probe is plaintext. A TLS listener responds with an alert, which is enough to show that the
/// process is alive, so neither a handshake nor a login is needed.
runtime::Network& without_protection(runtime::Network& network) {
  auto* secure = dynamic_cast<SecureNetwork*>(&network);
  return secure == nullptr ? network : secure->below();
}

enum class ProbeDepth : std::uint8_t { connection, request };

Task<> send_probe(runtime::Network& network, runtime::Endpoint at, ProbeDepth depth,
                  const std::function<void(Sign)>& on_sign, runtime::Latch& ended) {
  const auto stream = co_await network.connect(std::move(at));
  if (stream) on_sign(Sign::accepted);
  if (stream && depth == ProbeDepth::request) {
    const protocol::OutgoingFrame frame = question();
    std::vector<BytesView> parts;
    frame.append_chunks(parts);
    std::array<std::byte, 64> response{};
    if (co_await (*stream)->write(parts)) {
      const Result<std::size_t> read = co_await (*stream)->read_some(response);
      if (read && *read > 0) on_sign(Sign::answered);
    }
  } else if (!stream && runtime::is_refused(stream.error())) {
    on_sign(Sign::refused);
  }
  ended.set();
}

Task<> probe_within(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
                    ProbeDepth depth, Duration timeout, std::function<void(Sign)> on_sign) {
  runtime::Latch ended;
  runtime::TaskGroup probes(shard.context());
  probes.spawn(send_probe(without_protection(network), std::move(at), depth, on_sign, ended));
  const Instant deadline = shard.clock().now() + timeout;
  if (!co_await ended.wait_until(shard.clock(), deadline)) probes.cancel();
  co_await probes.join();
}

}  // namespace

bool asks_for_sign(BytesView begun) {
  const protocol::OutgoingFrame frame = question();
  std::vector<BytesView> parts;
  frame.append_chunks(parts);
  return std::ranges::equal(begun, std::views::join(parts));
}

Task<> ask_for_sign(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
                    Duration timeout, std::function<void(Sign)> on_sign) {
  return probe_within(shard, network, std::move(at), ProbeDepth::request, timeout,
                      std::move(on_sign));
}

Task<> probe_address(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
                     Duration timeout, std::function<void(Sign)> on_sign) {
  return probe_within(shard, network, std::move(at), ProbeDepth::connection, timeout,
                      std::move(on_sign));
}

}  // namespace cairn::transport
