// SPDX-License-Identifier: Apache-2.0
// Owning pointers for OpenSSL objects, and OpenSSL's errors as text. Only this module includes
// OpenSSL's headers; other modules use Cairn's own types.
#pragma once

#include <memory>
#include <string>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <cairn/base/bytes.hpp>

namespace cairn::security {

template <auto free>
struct FreeBy {
  template <class T>
  void operator()(T* object) const {
    free(object);
  }
};

using BioPtr = std::unique_ptr<BIO, FreeBy<BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, FreeBy<X509_free>>;
using SslPtr = std::unique_ptr<SSL, FreeBy<SSL_free>>;
using SslContextPtr = std::unique_ptr<SSL_CTX, FreeBy<SSL_CTX_free>>;

/// A BIO that reads `bytes`, which must outlive it.
BioPtr reading(BytesView bytes);
/// Returns the first error in this thread's queue, or `otherwise`, and clears the queue.
std::string take_openssl_error(std::string_view otherwise);

}  // namespace cairn::security
