// SPDX-License-Identifier: Apache-2.0
// A Network whose connections are ready to use: connect() completes the TLS handshake and the SASL
// login, if they are configured. Everything else is delegated to the underlying network. It
// outlives its connections. Owner: the client or node that connects.
#pragma once

#include <memory>
#include <optional>

#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/own_login.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::transport {

/// The TLS and SASL settings of a client's connections.
struct ConnectionSecurity {
  std::shared_ptr<const security::TlsContext> tls = {};  // null: plain text
  std::optional<security::OwnLogin> login = {};          // empty: no SASL
  runtime::Disk* disk = nullptr;  // of the shard that connects; OAUTHBEARER and GSSAPI need it
};

class Logins;

class SecureNetwork : public runtime::Network {
 public:
  SecureNetwork(runtime::Shard& shard, runtime::Network& below, ConnectionSecurity security = {});
  ~SecureNetwork() override;

  /// The underlying network, without TLS or SASL.
  runtime::Network& below() { return below_; }
  /// Applies to new connections only.
  void protect(ConnectionSecurity security) { security_ = std::move(security); }

  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to) override;
  runtime::Task<Result<std::unique_ptr<runtime::Listener>>> bind(runtime::Endpoint at) override {
    return below_.bind(std::move(at));
  }
  std::unique_ptr<runtime::Stream> receive(
      std::unique_ptr<runtime::DetachedSocket> connection) override {
    return below_.receive(std::move(connection));
  }
  runtime::Task<std::vector<std::string>> addresses(std::string host) override {
    return below_.addresses(std::move(host));
  }

 private:
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect_safely(
      runtime::Endpoint to, ConnectionSecurity security);

  runtime::Network& below_;
  ConnectionSecurity security_;
  std::unique_ptr<Logins> logins_;
};

}  // namespace cairn::transport
