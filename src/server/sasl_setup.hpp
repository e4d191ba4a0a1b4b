// SPDX-License-Identifier: Apache-2.0
// The SASL side of one configuration of a node: the rules of each listener, and the node's own
// logins at other nodes. A change of the configuration makes a new one. Used on the node's first
// shard. Owner: NodeSecurity.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/broker/node_security.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/security/node_settings.hpp>

#include "signing_keys.hpp"

namespace cairn::server {

struct SaslSetup {
  /// Reads the settings and checks the keytabs and key sets that they name. Errors name the key.
  static runtime::Task<Result<SaslSetup>> load(const config::ServerConfig& config,
                                               transport::ProviderSeams seams);

  std::vector<broker::ConfiguredUser> users() const;

  std::map<std::string, security::LoginRules> listeners;  // the listeners that use SASL
  std::map<security::Towards, security::OwnLogin> own;
  std::vector<std::shared_ptr<SigningKeys>> signing_keys;
};

}  // namespace cairn::server
