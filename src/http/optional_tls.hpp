// SPDX-License-Identifier: Apache-2.0
// Lets HTTPS and plain HTTP share a port, so that enabling TLS for the console does not break
// scrapers and health checks. The first byte of a connection tells the two apart. Owner of the
// stream: the connection, which may close it meanwhile.
#pragma once

#include <memory>

#include <cairn/runtime/network.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::http {

/// Replaces `stream` by one that is ready for requests. Returns whether it uses TLS.
runtime::Task<Result<bool>> accept_optional_tls(std::unique_ptr<runtime::Stream>& stream,
                                                std::shared_ptr<const security::TlsContext> tls);

}  // namespace cairn::http
