// SPDX-License-Identifier: Apache-2.0
// Keeps the certificates and logins of a node in step with its files and its dynamic configuration,
// and reports what could not be applied. Changes apply to new connections and logins. Used on the
// node's first shard. Owner: Node::Parts.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <cairn/base/result.hpp>
#include <cairn/broker/node_security.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/server/node.hpp>
#include <cairn/transport/secure_network.hpp>

#include "certificates.hpp"
#include "sasl_setup.hpp"

namespace cairn::server {

class NodeSecurity final : public broker::NodeSecurity {
 public:
  NodeSecurity(const config::ServerConfig& config, const Seams& seams);

  /// Used on the controllers' shard.
  transport::SecureNetwork to_controllers;

  /// Call before any other method. An error names the problem and its configuration key.
  runtime::Task<Result<>> load();
  /// Whether any listener or connection has TLS or SASL.
  bool is_in_use() const {
    return !certificates_.empty() || !sasl_.listeners.empty() || !sasl_.own.empty();
  }

  /// Null for a plaintext listener.
  Certificates::Context tls_of(const std::string& listener) const {
    return certificates_.of_listener(listener);
  }
  Result<Certificates::Context> as_client_of(const std::string& listener) {
    return certificates_.as_client_of(listener);
  }
  std::vector<security::Mechanism> mechanisms_of(const std::string& listener) const;
  security::LoginRules login_rules_of(const std::string& listener) const;
  /// For connections of the shard that has this disk.
  transport::ConnectionSecurity towards(security::Towards to, runtime::Disk& disk) const;

  /// Applied in the background, at once.
  void configure(std::shared_ptr<const config::ServerConfig> effective);
  /// Returns when configure() has taken effect. Fails if a TLS rule for peers cannot be applied.
  runtime::Task<Result<>> catch_up();
  /// Watches files, providers and configure() until `tasks` are cancelled, and calls `changed` when
  /// new certificates or logins take effect.
  void watch(runtime::TaskGroup& tasks, std::function<void()> changed);

  runtime::Task<std::string> why_unusable(runtime::Shard& caller,
                                          config::ServerConfig proposed) override;
  runtime::Task<broker::SecurityStatus> status(runtime::Shard& caller) override;

 private:
  runtime::Task<> keep_watch();
  runtime::Task<> update();
  runtime::Task<bool> update_sasl(const config::ServerConfig& effective);
  runtime::Task<std::string> try_out(const config::ServerConfig& proposed);
  void begin_sasl();
  std::vector<std::string> problems() const;

  const config::ServerConfig& config_;
  transport::ProviderSeams seams_;
  Certificates certificates_;
  SaslSetup sasl_;
  config::Overrides sasl_keys_;  // the dynamic ones that were tried last
  std::string sasl_problem_;     // why those are not in effect
  std::shared_ptr<const config::ServerConfig> effective_, seen_;  // null: nothing was set
  runtime::Event configured_;
  runtime::Turn updating_;
  runtime::TaskGroup* tasks_ = nullptr;
  std::function<void()> changed_;
  Instant next_warning_{};
};

}  // namespace cairn::server
