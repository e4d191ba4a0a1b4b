// SPDX-License-Identifier: Apache-2.0
// Makes certificates for first steps and tests: an authority of one's own, and what it vouches for.
// Their keys lie in clear text and nothing can be revoked, so a company's own authority is the
// better one. In PEM; nothing is stored here.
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
  std::vector<std::string> hosts;  // names and addresses of a server; empty: a client's
  WallTime from;
  std::chrono::days valid_for{365};
};

IssuedCertificate issue_authority(const CertificateWish& wish);
/// Fails if the authority cannot be read.
Result<IssuedCertificate> issue_certificate(const IssuedCertificate& authority,
                                            const CertificateWish& wish);

}  // namespace cairn::security
