// SPDX-License-Identifier: Apache-2.0
// The certificates and logins of a node: those of its listeners, and its own at other nodes. Files
// are watched; new ones are in force for the connections to come once all of them fit together, and
// until then the old ones are. A certificate that ends soon is told of in the log. Used on the
// node's first shard. Owner: Node::Parts.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/node_settings.hpp>
#include <cairn/server/node.hpp>
#include <cairn/transport/secure_network.hpp>
#include <cairn/transport/tls_files.hpp>

#include "signing_keys.hpp"

namespace cairn::server {

class Protection {
 public:
  Protection(const config::ServerConfig& config, const Seams& seams)
      : to_controllers(seams.control, seams.control_network),
        config_(config),
        shard_(seams.data.front().shard),
        disk_(seams.data.front().disk),
        network_(seams.data.front().network) {}

  /// Used on the controllers' shard.
  transport::SecureNetwork to_controllers;

  /// Before all else is asked for. Fails with what is wrong, and with which key.
  runtime::Task<std::expected<void, std::string>> load();

  /// Null: it is in plain text.
  std::shared_ptr<const security::TlsContext> tls_of(const std::string& listener) const;
  security::LoginRules login_rules_of(const std::string& listener) const;
  /// For connections of the shard that has this disk.
  transport::ConnectionSecurity towards(security::Towards to, runtime::Disk& disk) const;

  /// What was set at run time counts from the next look on, as far as it can be used.
  void configure(std::shared_ptr<const config::ServerConfig> effective) {
    effective_ = std::move(effective);
  }
  /// Looks at files and providers now and then, until `tasks` are cancelled. Tells when other
  /// certificates are in force.
  void watch(runtime::TaskGroup& tasks, std::function<void()> changed);

 private:
  /// Something that uses TLS: a listener, or this node as a client.
  struct Use {
    std::string name;      // for people
    std::string listener;  // whose keys it has
    config::SecurityProtocol protocol;
    security::TlsSide side;
    security::TlsSettings settings;
    std::shared_ptr<const security::TlsContext> context;
    /// When they were last changed; none: they were not loaded as the settings say.
    std::optional<std::vector<WallTime>> files;
  };

  std::expected<void, std::string> read_settings();
  runtime::Task<std::expected<void, std::string>> prepare(security::LoginRules& rules);
  runtime::Task<> watch_certificates(std::function<void()> changed);
  runtime::Task<std::vector<WallTime>> times_of(const security::TlsSettings& settings);
  runtime::Task<std::expected<void, std::string>> load(Use& use);
  void read_new_settings(Use& use);
  runtime::Task<bool> renew(Use& use);
  void warn_of_end();

  const config::ServerConfig& config_;
  runtime::Shard& shard_;
  runtime::Disk& disk_;
  runtime::Network& network_;
  std::map<std::string, Use> listeners_;
  std::map<security::Towards, Use> clients_;
  std::map<std::string, security::LoginRules> login_rules_;
  std::map<security::Towards, security::OwnLogin> logins_;
  std::vector<std::unique_ptr<SigningKeys>> signing_keys_;
  std::shared_ptr<const config::ServerConfig> effective_, seen_;  // null: nothing was set
  Instant next_warning_{};
};

}  // namespace cairn::server
