// SPDX-License-Identifier: Apache-2.0
// OpenSSL's part of a TlsContext, for the engines of this module. It is shared by connections on
// several threads, which OpenSSL allows. Owner: the TlsContext.
#pragma once

#include <cairn/security/tls.hpp>

#include "openssl.hpp"

namespace cairn::security {

struct TlsContext::Native {
  SslContextPtr ssl;
};

}  // namespace cairn::security
