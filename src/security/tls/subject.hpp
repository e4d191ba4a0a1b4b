// SPDX-License-Identifier: Apache-2.0
// A certificate's names as text, and its end. The subject reads as Java writes it (RFC 2253):
// Kafka's ACLs and super.users hold that form, and OpenSSL's own differs from it. Pure; the
// certificate is only read.
#pragma once

#include <cairn/security/tls.hpp>

#include "openssl.hpp"

namespace cairn::security {

/// "CN=a,OU=b,O=c", the last part of the name first.
std::string subject_of(const X509& certificate);
/// The hosts that it is for, "a.example, 10.0.0.1"; empty if it names none.
std::string hosts_of(const X509& certificate);

/// None of none.
std::optional<CertificateFacts> facts_of(const X509* certificate);

}  // namespace cairn::security
