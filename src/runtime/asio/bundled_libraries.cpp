// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include <unistd.h>

#include <cairn/runtime/asio.hpp>

namespace cairn::runtime::asio {

void locate_bundled_libraries() {
  const std::string own_certificates = Processes().own_folder() + "/../lib/cairn/cacert.pem";
  if (::access(own_certificates.c_str(), F_OK) != 0) return;
  // The machine's file comes first, because it has the CAs that its administrator has added.
  for (const char* const file : {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
                                 "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Red Hat
                                 "/etc/ssl/ca-bundle.pem",                             // SUSE
                                 own_certificates.c_str()}) {
    if (::access(file, R_OK) == 0) ::setenv("SSL_CERT_FILE", file, /*replace=*/0);
  }
}

}  // namespace cairn::runtime::asio
