// SPDX-License-Identifier: Apache-2.0
// Reads the key stores and trust stores that settings name, for both sides of TLS. It keeps
// nothing.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include <cairn/base/result.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::transport {

using LoadedTls = std::expected<std::shared_ptr<const security::TlsContext>, std::string>;

/// The file of a store, followed by that of its private key; empty if it has no location.
runtime::Task<Result<Bytes>> read_store_file(runtime::Disk& disk,
                                             const security::StoreSettings& store);

/// An error names the problem and its configuration key.
runtime::Task<LoadedTls> load_tls(runtime::Disk& disk, security::TlsSide side,
                                  security::TlsSettings settings);

}  // namespace cairn::transport
