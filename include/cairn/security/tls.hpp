// SPDX-License-Identifier: Apache-2.0
// TLS as an engine: bytes of the peer go in, plain text comes out, and the other way round; who
// moves the bytes is elsewhere (transport/tls_stream.hpp). A TlsContext is what all connections of
// a listener, or of a client, have in common; it never changes, a new certificate makes a new one.
// An engine is used by one thread at a time and may move between them.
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

/// What a certificate says: whose it is, and until when.
struct CertificateFacts {
  std::string subject;
  WallTime expires;
  WallTime valid_from = {};
};

/// A context in the terms of a library that does TLS itself.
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

  /// `identity` and `trusted` hold the files that the settings name. Else what is wrong with them.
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
  /// Goes on as far as it can. What take_output() then has is for the peer, also after a failure.
  Handshake shake_hands();
  /// Why it failed, for a person.
  const std::string& trouble() const { return trouble_; }
  /// After the handshake: the subject of the peer's certificate; empty: it showed none.
  std::string peer_subject() const;
  std::optional<CertificateFacts> peer_certificate() const;

  /// Where the peer's next bytes go, at least `size` of them.
  MutableBytes space(std::size_t size);
  void filled(std::size_t size);
  /// Whether read() may have something without more input.
  bool has_input() const;
  /// Lets go of the input's memory. REQUIRES: !has_input().
  void release();

  /// How much plain text is in `into` now; 0: the peer has ended; none: more input is needed.
  Result<std::optional<std::size_t>> read(MutableBytes into);
  /// Adds the text to what take_output() has.
  Result<> write(BytesView text);
  /// So much output is to come before it is taken.
  void expect_output(std::size_t size) { output_.reserve(size); }
  /// Says that nothing more comes.
  void end();
  /// What is to be sent, and was not taken yet.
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
  bool ended_ = false;  // by what followed the last plain text; the next read() reports it
  Bytes output_;
  std::string trouble_;
  std::unique_ptr<Session> session_;
};

}  // namespace cairn::security
