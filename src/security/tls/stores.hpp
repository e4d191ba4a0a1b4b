// SPDX-License-Identifier: Apache-2.0
// Reads keystores and truststores in PEM, PKCS#12, JKS and JCEKS format. The format is detected
// from the content, since ssl.keystore.type is often left at its default. Errors name the invalid
// key and the remedy, and quote no secret.
#pragma once

#include <optional>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/security/tls_settings.hpp>

#include "openssl.hpp"

namespace cairn::security {

struct Identity {
  KeyPtr key;
  CertificatePtr certificate;
  std::vector<CertificatePtr> chain;  // the issuers
};

/// `file` is the content of the store's location, if it has one.
Result<Identity> read_identity(const StoreSettings& store, BytesView file);
Result<std::vector<CertificatePtr>> read_trusted(const StoreSettings& store, BytesView file);

/// The entries of a store, as Java's KeyStore sees them.
struct StoreContent {
  std::vector<Identity> identities;  // the key is null if it was not opened
  std::vector<CertificatePtr> trusted;
};
using ReadStore = Result<StoreContent>;

/// Older stores and keys are encrypted with ciphers that OpenSSL 3 keeps in a separate module.
bool load_old_ciphers();

/// In each reader, `key_password` decrypts the private keys; if it is null, they are skipped.
bool is_jks(BytesView file);
ReadStore read_jks(BytesView file, const Secret& password, const Secret* key_password);
ReadStore read_pkcs12(BytesView file, const Secret& password, const Secret* key_password);

bool is_pem(std::string_view text);
/// Every certificate of the text, or the position of the first one that cannot be read.
Result<std::vector<CertificatePtr>> read_pem_certificates(std::string_view text);
Result<KeyPtr> read_pem_key(std::string_view text, const Secret& password);

}  // namespace cairn::security
