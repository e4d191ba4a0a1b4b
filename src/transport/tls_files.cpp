// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/transport/tls_files.hpp>

namespace cairn::transport {

using runtime::Task;

namespace {

Task<Result<Bytes>> read_part(runtime::Disk& disk, std::string key, std::string path) {
  auto bytes = co_await runtime::read_file(disk, path);
  if (bytes) co_return *std::move(bytes);
  co_return invalid(fmt::format("{} {} cannot be read: {}", key, path, bytes.error().why));
}

}  // namespace

Task<Result<Bytes>> read_store_file(runtime::Disk& disk, const security::StoreSettings& store) {
  if (store.location.empty()) co_return Bytes{};
  if (store.key_location.empty())
    co_return co_await read_part(disk, store.key + ".location", store.location);
  std::string pem;
  const std::vector<std::string> paths{store.location, store.key_location};
  for (const std::string& path : paths) {
    CO_TRY(const Bytes part, co_await read_part(disk, store.key + " file", path));
    const Result<std::string> text = decode_text(as_text(part));
    if (!text) co_return invalid(fmt::format("{} is not PEM: {}", path, text.error().message()));
    pem += *text + "\n";
  }
  const BytesView joined = as_bytes(pem);
  co_return Bytes(joined.begin(), joined.end());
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
