// SPDX-License-Identifier: Apache-2.0
// The step of a survey that reads a broker's certificate in a TLS handshake.
#include <cairn/transport/shown_certificate.hpp>

#include "inquiry.hpp"

namespace cairn::survey {

runtime::Task<> add_certificate(Inquiry& inquiry, runtime::Network& network,
                                client::BrokerNode broker) {
  constexpr Duration handshake_timeout = std::chrono::seconds(2);
  constexpr std::chrono::days warning_period(30);
  runtime::Shard& shard = inquiry.cluster.shard();
  const auto tls = inquiry.cluster.options().security.tls;
  if (tls == nullptr) co_return;
  auto shown = co_await transport::shown_certificate(shard, network, broker.endpoint, tls,
                                                     handshake_timeout);
  if (shown && shown->expires - shard.clock().wall() < warning_period) {
    inquiry.facts.status.ending.push_back({broker.id, *std::move(shown)});
  }
}

}  // namespace cairn::survey
