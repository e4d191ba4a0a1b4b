// SPDX-License-Identifier: Apache-2.0
// TLS without I/O: an engine converts between the peer's bytes and plaintext, and
// transport/tls_stream.hpp moves the bytes. A TlsContext holds what all connections of a listener
// or a client share. It is immutable; a new certificate needs a new context. An engine is used by
// one thread at a time and may move between threads.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/security/principal_rules.hpp>
#include <cairn/security/tls_settings.hpp>

namespace cairn::security {

enum class TlsSide : unsigned char { server, client };

/// A certificate's subject and validity period.
struct CertificateFacts {
  std::string subject;
  WallTime expires;
  WallTime valid_from = {};
};

/// A context's settings, for a library that implements TLS itself.
struct ExportedTls {
  bool allows_tls_1_2 = true, allows_tls_1_3 = true;
  std::string suites_1_2 = {}, suites_1_3 = {};  // by OpenSSL's names; empty: the library's
  std::string trusted = {};                      // PEM; empty: the system's CAs
  std::string certificates = {};                 // PEM; empty: there is no key store
  Secret key = {};
};

class TlsContext {
 public:
  struct Native;

  /// `identity` and `trusted` are the contents of the keystore and truststore files. An error
  /// describes the invalid setting or file.
  static std::expected<std::shared_ptr<const TlsContext>, std::string> make(TlsSide side,
                                                                            TlsSettings settings,
                                                                            BytesView identity,
                                                                            BytesView trusted);
  TlsContext(TlsSide side, TlsSettings settings, PrincipalRules rules,
             std::unique_ptr<Native> native);
  ~TlsContext();

  TlsSide side() const { return side_; }
  const TlsSettings& settings() const { return settings_; }
  const PrincipalRules& principal_rules() const { return rules_; }
  const std::optional<CertificateFacts>& own_certificate() const { return own_; }
  const Native& native() const { return *native_; }
  ExportedTls exported() const;

 private:
  TlsSide side_;
  TlsSettings settings_;
  PrincipalRules rules_;
  std::unique_ptr<Native> native_;
  std::optional<CertificateFacts> own_;
};

class TlsEngine {
 public:
  /// `host`: the name that a server's certificate must have; empty for a server.
  TlsEngine(std::shared_ptr<const TlsContext> context, std::string host);
  ~TlsEngine();

  enum class Handshake : unsigned char { done, needs_input, failed };
  /// Advances the handshake as far as the input allows. Send take_output() to the peer afterwards,
  /// even after a failure.
  Handshake shake_hands();
  /// A human-readable reason for the failure.
  const std::string& trouble() const { return trouble_; }
  /// After the handshake: the subject of the peer's certificate; empty if it presented none.
  std::string peer_subject() const;
  std::optional<CertificateFacts> peer_certificate() const;

  /// A buffer of at least `size` bytes for the next input from the peer.
  MutableBytes space(std::size_t size);
  void filled(std::size_t size);
  /// Whether read() may return a result without more input.
  bool has_input() const;
  /// Frees the input buffer. REQUIRES: !has_input().
  void release();

  /// Returns the number of plaintext bytes stored in `into`: 0 if the peer has closed the
  /// connection, or nullopt if more input is needed.
  Result<std::optional<std::size_t>> read(MutableBytes into);
  /// Encrypts the text and appends it to the output.
  Result<> write(BytesView text);
  /// Reserves space for this many bytes of output.
  void expect_output(std::size_t size) { output_.reserve(size); }
  /// Appends a close_notify alert to the output.
  void end();
  /// Removes and returns the bytes to send to the peer.
  Bytes take_output() { return std::exchange(output_, {}); }
  std::size_t output_size() const { return output_.size(); }

 private:
  struct Session;

  void note_trouble();

  std::shared_ptr<const TlsContext> context_;
  std::string host_;
  std::unique_ptr<std::byte[]> input_;
  std::size_t input_size_ = 0;
  std::size_t begin_ = 0;  // of the input that was not read yet
  std::size_t end_ = 0;
  bool ended_ = false;  // a close or error followed the last plaintext; the next read() reports it
  Bytes output_;
  std::string trouble_;
  std::unique_ptr<Session> session_;
};

}  // namespace cairn::security
