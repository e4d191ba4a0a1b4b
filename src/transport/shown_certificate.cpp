// SPDX-License-Identifier: Apache-2.0
#include <cairn/runtime/task_group.hpp>
#include <cairn/transport/shown_certificate.hpp>
#include <cairn/transport/tls_stream.hpp>

namespace cairn::transport {

using Shown = std::optional<security::CertificateFacts>;

namespace {

runtime::Task<> fetch_certificate(runtime::Network& network, runtime::Endpoint at,
                                  std::shared_ptr<const security::TlsContext> tls, Shown& shown,
                                  runtime::Latch& ended) {
  std::string host = at.host;
  auto connected = co_await network.connect(std::move(at));
  if (connected) {
    auto engine = std::make_unique<security::TlsEngine>(std::move(tls), std::move(host));
    TlsStream stream(*std::move(connected), std::move(engine));
    if (co_await stream.shake_hands()) shown = stream.peer_certificate();
    stream.close();
  }
  ended.set();
}

}  // namespace

runtime::Task<Shown> shown_certificate(runtime::Shard& shard, runtime::Network& network,
                                       runtime::Endpoint at,
                                       std::shared_ptr<const security::TlsContext> tls,
                                       Duration timeout) {
  Shown shown;
  runtime::Latch ended;
  runtime::TaskGroup probes(shard.context());
  probes.spawn(fetch_certificate(network, std::move(at), std::move(tls), shown, ended));
  const Instant deadline = shard.clock().now() + timeout;
  if (!co_await ended.wait_until(shard.clock(), deadline)) probes.cancel();
  co_await probes.join();
  co_return shown;
}

}  // namespace cairn::transport
