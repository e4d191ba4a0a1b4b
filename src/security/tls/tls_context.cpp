// SPDX-License-Identifier: Apache-2.0
#include "tls_context.hpp"

#include <algorithm>
#include <ctime>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "stores.hpp"
#include "subject.hpp"

namespace cairn::security {
namespace {

using Checked = Result<>;

/// Java and IANA have one name for a suite; OpenSSL has another for those before TLS 1.3.
struct Suites {
  std::string newer, older;  // for TLS 1.3 and 1.2, separated by colons
};

Result<Suites> suites_named(const std::vector<std::string>& names) {
  Suites suites;
  for (const std::string& name : names) {
    if (name == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV")
      continue;  // a signal that Java lists as a suite
    const std::string_view known = OPENSSL_cipher_name(name.c_str());
    if (known == "(NONE)") {
      return invalid(fmt::format(
          "ssl.cipher.suites: {} is not supported by the OpenSSL library in use", name));
    }
    std::string& list = name.contains("_WITH_") ? suites.older : suites.newer;
    list.append(list.empty() ? "" : ":").append(known);
  }
  return suites;
}

/// As in Java, a version is disabled if ssl.cipher.suites lists none of its suites.
Checked choose_versions_and_suites(SSL_CTX* context, const TlsSettings& settings) {
  bool older = std::ranges::count(settings.protocols, "TLSv1.2") > 0;
  bool newer = std::ranges::count(settings.protocols, "TLSv1.3") > 0;
  if (!older && !newer) {
    return invalid(
        "ssl.enabled.protocols must include TLSv1.2 or TLSv1.3; older versions are insecure");
  }
  if (settings.cipher_suites.empty()) {  // OpenSSL's default suites, cheapest first
    SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  } else {
    TRY(const auto suites, suites_named(settings.cipher_suites));
    const bool has_newer = SSL_CTX_set_ciphersuites(context, suites.newer.c_str()) == 1;
    newer = newer && has_newer && !suites.newer.empty();
    older = older && SSL_CTX_set_cipher_list(context, suites.older.c_str()) == 1 &&
            !suites.older.empty();
    ERR_clear_error();
  }
  if (!older && !newer) {
    return invalid("ssl.cipher.suites has no usable suite for a version in ssl.enabled.protocols");
  }
  SSL_CTX_set_min_proto_version(context, older ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, newer ? TLS1_3_VERSION : TLS1_2_VERSION);
  return {};
}

/// A suite of TLS 1.2 names the type of the server's key.
Checked check_suites_fit_key(SSL_CTX* context) {
  if (SSL_CTX_get_max_proto_version(context) == TLS1_3_VERSION) return {};
  const bool is_rsa = EVP_PKEY_is_a(SSL_CTX_get0_privatekey(context), "RSA") == 1;
  const STACK_OF(SSL_CIPHER)* suites = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const int signer = SSL_CIPHER_get_auth_nid(sk_SSL_CIPHER_value(suites, i));
    if (signer == (is_rsa ? NID_auth_rsa : NID_auth_ecdsa)) return {};
  }
  return invalid(
      fmt::format("ssl.cipher.suites has no suite for the key of ssl.keystore; add one such as "
                  "TLS_ECDHE_{}_WITH_AES_256_GCM_SHA384",
                  is_rsa ? "RSA" : "ECDSA"));
}

Checked use_identity(SSL_CTX* context, const StoreSettings& store, BytesView file) {
  TRY(auto identity, read_identity(store, file));
  const bool used = SSL_CTX_use_certificate(context, identity.certificate.get()) == 1 &&
                    SSL_CTX_use_PrivateKey(context, identity.key.get()) == 1;
  if (!used) {
    return invalid(fmt::format("{}: {}", store.key,
                               take_openssl_error("the certificate or key cannot be used")));
  }
  for (const CertificatePtr& each : identity.chain) SSL_CTX_add1_chain_cert(context, each.get());
  return {};
}

Checked trust(SSL_CTX* context, const StoreSettings& store, BytesView file, TlsSide side) {
  TRY(const auto trusted, read_trusted(store, file));
  X509_STORE* into = SSL_CTX_get_cert_store(context);
  for (const CertificatePtr& each : trusted) {
    X509_STORE_add_cert(into, each.get());
    if (side == TlsSide::server) SSL_CTX_add_client_CA(context, each.get());
  }
  // A truststore may contain the peer's own certificate without its CA.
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
    return invalid(
        "ssl.keystore.location is not set: a TLS listener needs a certificate and a private key");
  }
  const bool requests_certificate =
      is_server && settings.client_certificate != ClientCertificate::none;
  if (requests_certificate && !settings.trusted.is_given()) {
    return invalid(
        "ssl.client.auth requests client certificates, but ssl.truststore.location is not set");
  }
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // As in Kafka, present the keystore's chain instead of building one for each handshake.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_dh_auto(context, 1);
  constexpr std::string_view session_context = "cairn";
  SSL_CTX_set_session_id_context(context,
                                 reinterpret_cast<const unsigned char*>(session_context.data()),
                                 static_cast<unsigned>(session_context.size()));
  SSL_CTX_set_verify(context, verify_mode(side, settings), nullptr);
  TRY(choose_versions_and_suites(context, settings));
  if (settings.identity.is_given()) {
    TRY(use_identity(context, settings.identity, identity));
  }
  TRY(is_server ? check_suites_fit_key(context) : Checked());
  if (settings.trusted.is_given()) return trust(context, settings.trusted, trusted, side);
  if (side == TlsSide::client) SSL_CTX_set_default_verify_paths(context);
  return {};
}

template <class Write>
std::string written_by(Write write) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  write(bio.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return size > 0 ? std::string(text, static_cast<std::size_t>(size)) : std::string();
}

}  // namespace

std::expected<std::shared_ptr<const TlsContext>, std::string> TlsContext::make(TlsSide side,
                                                                               TlsSettings settings,
                                                                               BytesView identity,
                                                                               BytesView trusted) {
  auto rules = PrincipalRules::parse(settings.principal_rules);
  if (!rules) {
    return std::unexpected(fmt::format("ssl.principal.mapping.rules: {}", rules.error().message()));
  }
  auto native = std::make_unique<Native>();
  native->ssl.reset(
      SSL_CTX_new(side == TlsSide::server ? TLS_server_method() : TLS_client_method()));
  const Checked done = configure(native->ssl.get(), side, settings, identity, trusted);
  if (!done) return std::unexpected(done.error().message());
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

ExportedTls TlsContext::exported() const {
  SSL_CTX* context = native_->ssl.get();
  Suites suites = suites_named(settings_.cipher_suites).value_or(Suites{});
  ExportedTls out{.allows_tls_1_2 = SSL_CTX_get_min_proto_version(context) == TLS1_2_VERSION,
                  .allows_tls_1_3 = SSL_CTX_get_max_proto_version(context) == TLS1_3_VERSION,
                  .suites_1_2 = std::move(suites.older),
                  .suites_1_3 = std::move(suites.newer)};
  if (settings_.trusted.is_given()) {
    out.trusted = written_by([context](BIO* to) {
      STACK_OF(X509)* all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
      for (int i = 0; i < sk_X509_num(all); ++i) PEM_write_bio_X509(to, sk_X509_value(all, i));
      sk_X509_pop_free(all, X509_free);
    });
  }
  if (!settings_.identity.is_given()) return out;
  out.certificates = written_by([context](BIO* to) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    PEM_write_bio_X509(to, SSL_CTX_get0_certificate(context));
    for (int i = 0; i < sk_X509_num(chain); ++i) PEM_write_bio_X509(to, sk_X509_value(chain, i));
  });
  out.key.value = written_by([context](BIO* to) {
    PEM_write_bio_PrivateKey(to, SSL_CTX_get0_privatekey(context), nullptr, nullptr, 0, nullptr,
                             nullptr);
  });
  return out;
}

}  // namespace cairn::security
