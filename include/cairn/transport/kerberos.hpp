// SPDX-License-Identifier: Apache-2.0
// Both sides of SASL's GSSAPI (RFC 4752) without a security layer, as in Kafka, using the system's
// MIT Kerberos. The library is loaded when it is first needed, so nothing else depends on it; it
// reads krb5.conf (KRB5_CONFIG) and keytabs by itself. Thread-safe, but each exchange must be used
// by one thread at a time.
#pragma once

#include <memory>
#include <string>

#include <cairn/base/result.hpp>
#include <cairn/security/kerberos.hpp>
#include <cairn/security/sasl.hpp>

namespace cairn::transport {

/// Fails if no login could succeed: the library is missing, or the keytab lacks the principal.
Result<> check_kerberos(const security::KerberosRules& rules);
/// Its steps read the keytab and record tickets in the replay cache; they contact no other host.
std::unique_ptr<security::SaslServer> serve_kerberos(security::KerberosRules rules);

/// Gets a ticket for the service at `host`. May block on the KDC, so do not call it on a shard.
Result<std::unique_ptr<security::SaslClient>> log_in_by_kerberos(
    const security::KerberosLogin& login, const std::string& host);

}  // namespace cairn::transport
