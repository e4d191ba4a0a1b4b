// SPDX-License-Identifier: Apache-2.0
#include <cairn/transport/provider.hpp>
#include <cairn/transport/tls_files.hpp>

#include "http_transfer.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

using Asked = std::expected<ProviderAnswer, std::string>;

constexpr Duration between_polls = std::chrono::milliseconds(2);

}  // namespace

Task<Asked> ask_provider(ProviderSeams seams, security::ProviderEndpoint endpoint,
                         std::optional<security::TokenRequest> request) {
  if (endpoint.url.scheme == security::Url::Scheme::file) {
    const auto bytes = co_await runtime::read_file(seams.disk, endpoint.url.path);
    if (!bytes) co_return std::unexpected(bytes.error().why);
    co_return ProviderAnswer{.body = std::string(as_text(*bytes))};
  }
  std::expected<void, std::string> library;
  co_await seams.disk.compute([&library] { library = HttpTransfer::load_library(); });
  if (!library) co_return std::unexpected(library.error());
  // Also for http:, which may be redirected to https:.
  const auto tls = co_await load_tls(seams.disk, security::TlsSide::client, endpoint.tls);
  if (!tls) co_return std::unexpected(tls.error());
  runtime::Clock& clock = seams.shard.clock();
  const Instant deadline = clock.now() + endpoint.patience;
  HttpTransfer transfer(endpoint, (*tls)->exported(), request);
  std::optional<Asked> asked;
  do {  // a handshake and the system's CAs take milliseconds, which the shard must not wait for
    co_await seams.disk.compute([&] { asked = transfer.poll(); });
  } while (!asked && clock.now() < deadline && co_await clock.sleep_for(between_polls));
  co_return std::move(asked).value_or(std::unexpected("it does not answer in time"));
}

}  // namespace cairn::transport
