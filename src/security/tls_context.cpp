// SPDX-License-Identifier: Apache-2.0
#include "tls_context.hpp"

#include <algorithm>
#include <ctime>

#include <fmt/format.h>

#include "stores.hpp"
#include "subject.hpp"

namespace cairn::security {
namespace {

using Refusal = std::unexpected<std::string>;
using Checked = std::expected<void, std::string>;

struct ProtocolVersion {
  std::string_view name;
  int number;
};
constexpr ProtocolVersion versions[] = {{"TLSv1.2", TLS1_2_VERSION}, {"TLSv1.3", TLS1_3_VERSION}};

Checked choose_versions(SSL_CTX* context, const std::vector<std::string>& names) {
  int least = 0;
  int most = 0;
  for (const auto& [name, number] : versions) {
    if (std::ranges::find(names, name) == names.end()) continue;
    if (least == 0) least = number;
    most = number;
  }
  if (least == 0) {
    return Refusal("ssl.enabled.protocols names neither TLSv1.2 nor TLSv1.3; others are not safe");
  }
  SSL_CTX_set_min_proto_version(context, least);
  SSL_CTX_set_max_proto_version(context, most);
  return {};
}

/// Java and IANA have one name for a suite, OpenSSL another for those before TLS 1.3.
Checked choose_suites(SSL_CTX* context, const std::vector<std::string>& names) {
  if (names.empty()) {  // OpenSSL's own, but the cheapest first
    SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    return {};
  }
  std::string newer;
  std::string older;
  const auto add = [](std::string& list, std::string_view name) {
    list += list.empty() ? "" : ":";
    list += name;
  };
  for (const std::string& name : names) {
    const std::string_view known = OPENSSL_cipher_name(name.c_str());
    if (known == "(NONE)") {
      return Refusal(
          fmt::format("ssl.cipher.suites: {} is not a suite that this machine has", name));
    }
    const bool is_newer = name.starts_with("TLS_") && !name.contains("_WITH_");
    add(is_newer ? newer : older, is_newer ? std::string_view(name) : known);
  }
  SSL_CTX_set_ciphersuites(context, newer.c_str());
  if (!older.empty()) SSL_CTX_set_cipher_list(context, older.c_str());
  return {};
}

Checked show(SSL_CTX* context, const StoreSettings& store, BytesView file) {
  auto identity = read_identity(store, file);
  if (!identity) return Refusal(identity.error());
  const bool used = SSL_CTX_use_certificate(context, identity->certificate.get()) == 1 &&
                    SSL_CTX_use_PrivateKey(context, identity->key.get()) == 1;
  if (!used) {
    return Refusal(fmt::format("{}: {}", store.key, openssl_trouble("it cannot be used")));
  }
  for (const CertificatePtr& each : identity->chain) SSL_CTX_add1_chain_cert(context, each.get());
  return {};
}

Checked trust(SSL_CTX* context, const StoreSettings& store, BytesView file, TlsSide side) {
  const auto trusted = read_trusted(store, file);
  if (!trusted) return Refusal(trusted.error());
  X509_STORE* into = SSL_CTX_get_cert_store(context);
  for (const CertificatePtr& each : *trusted) {
    X509_STORE_add_cert(into, each.get());
    if (side == TlsSide::server) SSL_CTX_add_client_CA(context, each.get());
  }
  // A store may hold the very certificate of the peer, without the authority behind it.
  X509_STORE_set_flags(into, X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

int verify_mode(TlsSide side, const TlsSettings& settings) {
  if (side == TlsSide::client) return SSL_VERIFY_PEER;
  switch (settings.client_certificate) {
    case ClientCertificate::none:
      return SSL_VERIFY_NONE;
    case ClientCertificate::requested:
      return SSL_VERIFY_PEER;
    case ClientCertificate::required:
      return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  return SSL_VERIFY_PEER;
}

Checked configure(SSL_CTX* context, TlsSide side, const TlsSettings& settings, BytesView identity,
                  BytesView trusted) {
  const bool is_server = side == TlsSide::server;
  if (is_server && !settings.identity.is_given()) {
    return Refusal("ssl.keystore.location is not set: a listener needs a certificate and its key");
  }
  const bool asks = is_server && settings.client_certificate != ClientCertificate::none;
  if (asks && !settings.trusted.is_given()) {
    return Refusal(
        "ssl.client.auth asks for certificates, but ssl.truststore.location does not say whose");
  }
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // The chain that is shown is the key store's, as by Kafka; none is built for each handshake.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_dh_auto(context, 1);
  constexpr std::string_view session_context = "cairn";
  SSL_CTX_set_session_id_context(context,
                                 reinterpret_cast<const unsigned char*>(session_context.data()),
                                 static_cast<unsigned>(session_context.size()));
  SSL_CTX_set_verify(context, verify_mode(side, settings), nullptr);
  if (auto done = choose_versions(context, settings.protocols); !done) return done;
  if (auto done = choose_suites(context, settings.cipher_suites); !done) return done;
  if (settings.identity.is_given()) {
    if (auto done = show(context, settings.identity, identity); !done) return done;
  }
  if (settings.trusted.is_given()) return trust(context, settings.trusted, trusted, side);
  if (side == TlsSide::client) SSL_CTX_set_default_verify_paths(context);
  return {};
}

}  // namespace

std::expected<std::shared_ptr<const TlsContext>, std::string> TlsContext::make(TlsSide side,
                                                                               TlsSettings settings,
                                                                               BytesView identity,
                                                                               BytesView trusted) {
  auto rules = PrincipalRules::parse(settings.principal_rules);
  if (!rules) return Refusal(fmt::format("ssl.principal.mapping.rules: {}", rules.error()));
  auto native = std::make_unique<Native>();
  native->ssl.reset(
      SSL_CTX_new(side == TlsSide::server ? TLS_server_method() : TLS_client_method()));
  const Checked done = configure(native->ssl.get(), side, settings, identity, trusted);
  if (!done) return Refusal(done.error());
  return std::make_shared<const TlsContext>(side, std::move(settings), *std::move(rules),
                                            std::move(native));
}

TlsContext::TlsContext(TlsSide side, TlsSettings settings, PrincipalRules rules,
                       std::unique_ptr<Native> native)
    : side_(side),
      settings_(std::move(settings)),
      rules_(std::move(rules)),
      native_(std::move(native)),
      own_(facts_of(SSL_CTX_get0_certificate(native_->ssl.get()))) {}

TlsContext::~TlsContext() = default;

}  // namespace cairn::security
