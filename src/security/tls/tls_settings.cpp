// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/config/unsupported.hpp>
#include <cairn/security/tls_settings.hpp>

namespace cairn::security {
namespace {

StoreSettings read_store(const Keys& keys, std::string_view name) {
  const auto text = [&](std::string_view key) {
    return keys(fmt::format("{}.{}", name, key)).value_or("");
  };
  return {.key = std::string(name), .location = text("location"), .password = {text("password")}};
}

std::optional<ClientCertificate> client_certificate_named(std::string_view name) {
  if (name == "none") return ClientCertificate::none;
  if (name == "requested") return ClientCertificate::requested;
  if (name == "required") return ClientCertificate::required;
  return std::nullopt;
}

}  // namespace

std::expected<TlsSettings, std::string> read_tls_settings(const Keys& keys) {
  const auto text = [&](std::string_view key) { return keys(key).value_or(""); };
  for (const std::string_view key : {"ssl.engine.factory.class", "ssl.provider",
                                     "ssl.trustmanager.algorithm", "ssl.keymanager.algorithm"}) {
    const std::string why = config::why_unsupported(key, text(key));
    if (!why.empty()) return std::unexpected(fmt::format("{}: {}", key, why));
  }
  TlsSettings settings;
  settings.identity = read_store(keys, "ssl.keystore");
  settings.identity.key_password = {text("ssl.key.password")};
  settings.identity.certificates = text("ssl.keystore.certificate.chain");
  settings.identity.private_key = {text("ssl.keystore.key")};
  settings.trusted = read_store(keys, "ssl.truststore");
  settings.trusted.certificates = text("ssl.truststore.certificates");
  for (const StoreSettings& store : {settings.identity, settings.trusted}) {
    if (store.location.empty() || store.certificates.empty()) continue;
    return std::unexpected(fmt::format(
        "both {}.location and inline certificates are set; remove one of them", store.key));
  }
  if (settings.identity.certificates.empty() != settings.identity.private_key.empty()) {
    return std::unexpected(
        "ssl.keystore.key and ssl.keystore.certificate.chain must be set together; one is missing");
  }
  const std::string client_auth = keys("ssl.client.auth").value_or("none");
  const auto client_certificate = client_certificate_named(client_auth);
  if (!client_certificate) {
    return std::unexpected(
        fmt::format("ssl.client.auth is {}; use none, requested or required", client_auth));
  }
  settings.client_certificate = *client_certificate;
  settings.protocols =
      config::split_list(keys("ssl.enabled.protocols").value_or("TLSv1.2,TLSv1.3"));
  settings.cipher_suites = config::split_list(text("ssl.cipher.suites"));
  settings.checks_host = !keys("ssl.endpoint.identification.algorithm").value_or("https").empty();
  settings.principal_rules = keys("ssl.principal.mapping.rules").value_or("DEFAULT");
  return settings;
}

}  // namespace cairn::security
