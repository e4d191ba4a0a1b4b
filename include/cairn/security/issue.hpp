// SPDX-License-Identifier: Apache-2.0
// Issues a CA and certificates for development and tests. The private keys are unencrypted and
// there is no revocation, so use your organization's CA in production. Results are in PEM; nothing
// is stored here.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::security {

struct IssuedCertificate {
  std::string certificate;  // PEM
  Secret key;               // PEM, PKCS#8
};

struct CertificateWish {
  std::string name;                // the subject's CN
  std::vector<std::string> hosts;  // a server's DNS names and addresses; empty for a client
  WallTime from;
  std::chrono::days valid_for{365};
};

IssuedCertificate issue_authority(const CertificateWish& wish);
/// Fails if the CA's certificate or key cannot be parsed.
Result<IssuedCertificate> issue_certificate(const IssuedCertificate& authority,
                                            const CertificateWish& wish);

}  // namespace cairn::security
