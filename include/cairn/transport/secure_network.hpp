// SPDX-License-Identifier: Apache-2.0
// A Network whose connections are ready to use once they are made: TLS is agreed upon and the login
// done, as far as the node at the other end asks for them. All else is the network below. It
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

/// How a client protects its connections and says who it is.
struct ConnectionSecurity {
  std::shared_ptr<const security::TlsContext> tls = {};  // null: plain text
  std::optional<security::OwnLogin> login = {};          // none: it does not log in
  runtime::Disk* disk = nullptr;  // of the shard that connects; OAUTHBEARER and GSSAPI need it
};

class Logins;

class SecureNetwork : public runtime::Network {
 public:
  SecureNetwork(runtime::Shard& shard, runtime::Network& below, ConnectionSecurity security = {});
  ~SecureNetwork() override;

  /// Without any of that.
  runtime::Network& below() { return below_; }
  /// For the connections to come.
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
