// SPDX-License-Identifier: Apache-2.0
// A certificate's names as text, and its validity period. The subject is formatted as Java does
// (RFC 2253), because Kafka's ACLs and super.users use that form and OpenSSL's differs. Pure.
#pragma once

#include <cairn/security/tls.hpp>

#include "openssl.hpp"

namespace cairn::security {

/// "CN=a,OU=b,O=c", the last part of the name first.
std::string subject_of(const X509& certificate);
/// The subject alternative names, such as "a.example, 10.0.0.1"; empty if there are none.
std::string hosts_of(const X509& certificate);

/// Nullopt if `certificate` is null.
std::optional<CertificateFacts> facts_of(const X509* certificate);

}  // namespace cairn::security
