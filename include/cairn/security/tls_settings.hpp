// SPDX-License-Identifier: Apache-2.0
// The typed values of Kafka's ssl.* keys for one listener or client. The files that they name are
// read elsewhere. A value type; its passwords have no formatter.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/security/secret.hpp>

namespace cairn::security {

/// Returns the effective value of a key such as "ssl.keystore.location", or nullopt if it is unset.
using Keys = std::function<std::optional<std::string>(std::string_view key)>;

/// A key store or a trust store.
struct StoreSettings {
  std::string key = {};           // the prefix of its keys, such as "ssl.keystore"
  std::string location = {};      // a file; empty if the store is inline (below) or absent
  Secret password = {};           // of the store
  Secret key_password = {};       // of the private key; empty: the store's
  std::string certificates = {};  // in PEM
  Secret private_key = {};        // in PEM
  std::string key_location =
      {};  // a PEM file with the private key, if `location` has only certificates

  bool is_given() const { return !location.empty() || !certificates.empty(); }
  bool operator==(const StoreSettings&) const = default;
};

enum class ClientCertificate : unsigned char { none, requested, required };

struct TlsSettings {
  StoreSettings identity;  // the keystore
  StoreSettings trusted;   // the truststore
  ClientCertificate client_certificate = ClientCertificate::none;
  std::vector<std::string> protocols;
  std::vector<std::string> cipher_suites;  // by their IANA names; empty: the library's
  bool checks_host = true;                 // for a client: verify the server's host name
  std::string principal_rules;

  bool operator==(const TlsSettings&) const = default;
};

/// An error names the invalid key.
std::expected<TlsSettings, std::string> read_tls_settings(const Keys& keys);

}  // namespace cairn::security
