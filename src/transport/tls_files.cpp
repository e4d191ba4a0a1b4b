// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/transport/tls_files.hpp>

namespace cairn::transport {

using runtime::Task;

Task<Result<Bytes>> read_store_file(runtime::Disk& disk, const security::StoreSettings& store) {
  if (store.location.empty()) co_return Bytes{};
  auto bytes = co_await runtime::read_file(disk, store.location);
  if (bytes) co_return *std::move(bytes);
  co_return invalid(fmt::format("{}.location {} cannot be read: {}", store.key, store.location,
                                bytes.error().why));
}

Task<LoadedTls> load_tls(runtime::Disk& disk, security::TlsSide side,
                         security::TlsSettings settings) {
  const auto identity = co_await read_store_file(disk, settings.identity);
  if (!identity) co_return std::unexpected(identity.error().message());
  const auto trusted = co_await read_store_file(disk, settings.trusted);
  if (!trusted) co_return std::unexpected(trusted.error().message());
  co_return security::TlsContext::make(side, std::move(settings), *identity, *trusted);
}

}  // namespace cairn::transport
