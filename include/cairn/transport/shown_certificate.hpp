// SPDX-License-Identifier: Apache-2.0
// Fetches a node's certificate over a separate connection, which is closed after the handshake.
// Owner: the calling actor.
#pragma once

#include <memory>
#include <optional>

#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::transport {

/// Empty if the node presents no certificate within `timeout`, or one that `tls` does not trust.
runtime::Task<std::optional<security::CertificateFacts>> shown_certificate(
    runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
    std::shared_ptr<const security::TlsContext> tls, Duration timeout);

}  // namespace cairn::transport
