// SPDX-License-Identifier: Apache-2.0
#include <cairn/transport/provider.hpp>
#include <cairn/transport/tls_files.hpp>

#include "http_transfer.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

using ProviderResult = Result<ProviderAnswer>;

constexpr Duration between_polls = std::chrono::milliseconds(2);

}  // namespace

Task<ProviderResult> ask_provider(ProviderSeams seams, security::ProviderEndpoint endpoint,
                                  std::optional<security::TokenRequest> request) {
  if (endpoint.url.scheme == security::Url::Scheme::file) {
    CO_TRY(const auto bytes, co_await runtime::read_file(seams.disk, endpoint.url.path));
    co_return ProviderAnswer{.body = std::string(as_text(bytes))};
  }
  Result<> library;
  co_await seams.disk.compute_for(runtime::Work::transfer,
                                  [&library] { library = HttpTransfer::load_library(); });
  if (!library) co_return std::unexpected(library.error());
  // Also for http:, which may be redirected to https:.
  const auto tls = co_await load_tls(seams.disk, security::TlsSide::client, endpoint.tls);
  if (!tls) co_return invalid(tls.error());
  runtime::Clock& clock = seams.shard.clock();
  const Instant deadline = clock.now() + endpoint.patience;
  HttpTransfer transfer(endpoint, (*tls)->exported(), request);
  std::optional<ProviderResult> outcome;
  while (true) {
    // A handshake and loading the system's CAs take milliseconds: too long for the shard's thread.
    co_await seams.disk.compute_for(runtime::Work::transfer, [&] { outcome = transfer.poll(); });
    if (outcome || clock.now() >= deadline || !co_await clock.sleep_for(between_polls)) break;
  }
  co_return std::move(outcome).value_or(invalid("the request timed out"));
}

}  // namespace cairn::transport
