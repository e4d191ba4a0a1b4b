// SPDX-License-Identifier: Apache-2.0
#include "stores.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>

#include <cairn/base/text_encoding.hpp>

namespace cairn::security {
namespace {

std::unexpected<Error> unreadable(const StoreSettings& store, std::string_view why) {
  if (store.location.empty()) return invalid(fmt::format("{}: {}", store.key, why));
  return invalid(fmt::format("{}.location {}: {}", store.key, store.location, why));
}

/// The store's text if it is PEM.
std::optional<std::string> pem_of(const StoreSettings& store, BytesView file) {
  if (store.location.empty()) return store.certificates;
  auto text = decode_text(as_text(file));
  if (is_jks(file) || !text || !is_pem(*text)) return std::nullopt;
  return *std::move(text);
}

ReadStore read_binary(const StoreSettings& store, BytesView file, const Secret* key_password) {
  return (is_jks(file) ? read_jks : read_pkcs12)(file, store.password, key_password);
}

/// Selects the certificate that matches the key, whatever the order in the file.
Result<Identity> joined(const StoreSettings& store, KeyPtr key,
                        std::vector<CertificatePtr> certificates) {
  if (certificates.empty()) return unreadable(store, "no certificate found");
  const auto own = std::ranges::find_if(certificates, [&](const CertificatePtr& each) {
    return X509_check_private_key(each.get(), key.get()) == 1;
  });
  ERR_clear_error();
  if (own == certificates.end()) {
    return unreadable(store, "the private key does not match any of the certificates");
  }
  Identity identity{.key = std::move(key), .certificate = std::move(*own), .chain = {}};
  certificates.erase(own);
  identity.chain = std::move(certificates);
  return identity;
}

}  // namespace

Result<Identity> read_identity(const StoreSettings& store, BytesView file) {
  const Secret& key_password = store.key_password.empty() ? store.password : store.key_password;
  if (const auto pem = pem_of(store, file)) {
    auto key = read_pem_key(store.location.empty() ? store.private_key.value : *pem, key_password);
    if (!key) return unreadable(store, key.error().message());
    auto certificates = read_pem_certificates(*pem);
    if (!certificates) return unreadable(store, certificates.error().message());
    return joined(store, *std::move(key), *std::move(certificates));
  }
  auto content = read_binary(store, file, &key_password);
  if (!content) return unreadable(store, content.error().message());
  if (content->identities.empty()) return unreadable(store, "no private key found");
  for (Identity& identity : content->identities) {
    if (identity.key == nullptr) continue;
    identity.chain.insert(identity.chain.begin(), std::move(identity.certificate));
    return joined(store, std::move(identity.key), std::move(identity.chain));
  }
  return unreadable(store, "ssl.key.password does not decrypt the private key");
}

/// Of a key entry Java trusts the first certificate only, not the CAs of its chain.
Result<std::vector<CertificatePtr>> read_trusted(const StoreSettings& store, BytesView file) {
  std::vector<CertificatePtr> found;
  if (const auto pem = pem_of(store, file)) {
    auto certificates = read_pem_certificates(*pem);
    if (!certificates) return unreadable(store, certificates.error().message());
    found = *std::move(certificates);
  } else {
    auto content = read_binary(store, file, nullptr);
    if (!content) return unreadable(store, content.error().message());
    found = std::move(content->trusted);
    for (Identity& identity : content->identities) found.push_back(std::move(identity.certificate));
  }
  if (found.empty()) return unreadable(store, "no certificate found");
  return found;
}

}  // namespace cairn::security
