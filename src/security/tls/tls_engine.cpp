// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <cairn/base/assert.hpp>

#include "subject.hpp"
#include "tls_context.hpp"

namespace cairn::security {
namespace {

/// Passes bytes between OpenSSL and an engine without an intermediate buffer in OpenSSL.
struct Channel {
  virtual ~Channel() = default;
  virtual std::size_t give(MutableBytes into) = 0;
  virtual void take(BytesView bytes) = 0;
};

Channel& channel_of(BIO* bio) { return *static_cast<Channel*>(BIO_get_data(bio)); }

int read_channel(BIO* bio, char* into, std::size_t size, std::size_t* read) {
  BIO_clear_retry_flags(bio);
  *read = channel_of(bio).give({reinterpret_cast<std::byte*>(into), size});
  if (*read != 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int write_channel(BIO* bio, const char* from, std::size_t size, std::size_t* written) {
  channel_of(bio).take({reinterpret_cast<const std::byte*>(from), size});
  *written = size;
  return 1;
}

long control_channel(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

const BIO_METHOD* channel_method() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "engine");
    BIO_meth_set_read_ex(made, read_channel);
    BIO_meth_set_write_ex(made, write_channel);
    BIO_meth_set_ctrl(made, control_channel);
    return made;
  }();
  return method;
}

bool is_address(const std::string& host) {
  const std::unique_ptr<ASN1_OCTET_STRING, FreeBy<ASN1_OCTET_STRING_free>> address(
      a2i_IPADDRESS(host.c_str()));
  ERR_clear_error();
  return address != nullptr;
}

/// Details of a rejected peer certificate, for the error message.
struct RefusedCertificate {
  std::string subject;
  std::string hosts;
};

/// Saves the details now, because OpenSSL discards a certificate that it rejects.
int note_refused(int accepted, X509_STORE_CTX* context) {
  if (accepted == 1) return accepted;
  const void* ssl = X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx());
  auto* refused = static_cast<RefusedCertificate*>(SSL_get_app_data(static_cast<const SSL*>(ssl)));
  if (const X509* shown = X509_STORE_CTX_get0_cert(context)) {
    *refused = {.subject = subject_of(*shown), .hosts = hosts_of(*shown)};
  }
  return accepted;
}

void expect_host(SSL* ssl, const std::string& host, bool checks) {
  const bool by_address = is_address(host);
  if (!by_address) SSL_set_tlsext_host_name(ssl, host.c_str());
  if (!checks) return;
  X509_VERIFY_PARAM* rules = SSL_get0_param(ssl);
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (by_address) {
    X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str());
  } else {
    X509_VERIFY_PARAM_set1_host(rules, host.c_str(), host.size());
  }
}

}  // namespace

struct TlsEngine::Session : Channel {
  explicit Session(TlsEngine& owner)
      : engine(owner), ssl(SSL_new(owner.context_->native().ssl.get())) {
    BIO* bio = BIO_new(channel_method());
    BIO_set_data(bio, static_cast<Channel*>(this));
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl.get(), bio, bio);
    SSL_set_app_data(ssl.get(), &refused);
    SSL_set_verify(ssl.get(), SSL_get_verify_mode(ssl.get()), note_refused);
  }

  std::size_t give(MutableBytes into) override {
    const std::size_t size = std::min(into.size(), engine.end_ - engine.begin_);
    std::copy_n(engine.input_.get() + engine.begin_, size, into.data());
    engine.begin_ += size;
    return size;
  }
  void take(BytesView bytes) override { append(engine.output_, bytes); }

  TlsEngine& engine;
  RefusedCertificate refused;
  SslPtr ssl;
};

TlsEngine::TlsEngine(std::shared_ptr<const TlsContext> context, std::string host)
    : context_(std::move(context)),
      host_(std::move(host)),
      session_(std::make_unique<Session>(*this)) {
  SSL* ssl = session_->ssl.get();
  if (context_->side() == TlsSide::server) {
    SSL_set_accept_state(ssl);
  } else {
    SSL_set_connect_state(ssl);
    expect_host(ssl, host_, context_->settings().checks_host);
  }
}

TlsEngine::~TlsEngine() = default;

TlsEngine::Handshake TlsEngine::shake_hands() {
  ERR_clear_error();
  const int done = SSL_do_handshake(session_->ssl.get());
  if (done == 1) return Handshake::done;
  if (SSL_get_error(session_->ssl.get(), done) == SSL_ERROR_WANT_READ) {
    return Handshake::needs_input;
  }
  note_trouble();
  return Handshake::failed;
}

/// Builds an actionable message: which host name was expected, or which certificate is not trusted.
void TlsEngine::note_trouble() {
  SSL* ssl = session_->ssl.get();
  const long verified = SSL_get_verify_result(ssl);
  const std::string reason = take_openssl_error("the peer aborted the handshake");
  const RefusedCertificate& refused = session_->refused;
  const bool wrong_host =
      verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH;
  if (verified == X509_V_OK) {
    trouble_ = reason;
  } else if (wrong_host) {
    trouble_ = fmt::format("the certificate is for {}, not for {}",
                           refused.hosts.empty() ? refused.subject : refused.hosts, host_);
  } else {
    trouble_ = fmt::format("the certificate of {} was rejected: {}", refused.subject,
                           X509_verify_cert_error_string(verified));
  }
}

std::string TlsEngine::peer_subject() const {
  const X509* certificate = SSL_get0_peer_certificate(session_->ssl.get());
  return certificate == nullptr ? std::string() : subject_of(*certificate);
}

std::optional<CertificateFacts> TlsEngine::peer_certificate() const {
  return facts_of(SSL_get0_peer_certificate(session_->ssl.get()));
}

MutableBytes TlsEngine::space(std::size_t size) {
  if (begin_ == end_) begin_ = end_ = 0;
  if (input_size_ < end_ + size) {
    input_size_ = end_ + size;
    auto larger = std::make_unique_for_overwrite<std::byte[]>(input_size_);
    std::copy_n(input_.get(), end_, larger.get());
    input_ = std::move(larger);
  }
  return {input_.get() + end_, input_size_ - end_};
}

void TlsEngine::filled(std::size_t size) { end_ += size; }

bool TlsEngine::has_input() const {
  return ended_ || begin_ != end_ || SSL_pending(session_->ssl.get()) > 0;
}

void TlsEngine::release() {
  ASSERT(begin_ == end_, "what has arrived is read before its memory goes");
  input_.reset();
  input_size_ = begin_ = end_ = 0;
}

Result<std::optional<std::size_t>> TlsEngine::read(MutableBytes into) {
  SSL* ssl = session_->ssl.get();
  std::size_t total = 0;
  ERR_clear_error();
  while (total < into.size()) {  // each call returns at most one TLS record
    std::size_t size = 0;
    const int done = SSL_read_ex(ssl, into.data() + total, into.size() - total, &size);
    total += size;
    if (done == 1) continue;
    const int error = SSL_get_error(ssl, done);
    ended_ = ended_ || error != SSL_ERROR_WANT_READ;
    if (total > 0) break;
    switch (error) {
      case SSL_ERROR_WANT_READ:
        return ended_ ? std::optional<std::size_t>(0) : std::nullopt;
      case SSL_ERROR_ZERO_RETURN:
        return std::size_t{0};
      default:
        note_trouble();
        return fail(ErrorCode::network_exception, "the received data is not TLS, or is corrupt");
    }
  }
  return total;
}

Result<> TlsEngine::write(BytesView text) {
  if (text.empty()) return {};
  ERR_clear_error();
  std::size_t written = 0;
  if (SSL_write_ex(session_->ssl.get(), text.data(), text.size(), &written) == 1) return {};
  note_trouble();
  return fail(ErrorCode::network_exception, "the TLS connection is closed");
}

void TlsEngine::end() {
  ERR_clear_error();
  SSL_shutdown(session_->ssl.get());
  ERR_clear_error();
}

}  // namespace cairn::security
