// SPDX-License-Identifier: Apache-2.0
// What configuration requests need to know about the node's certificates and logins. The server
// implements it; each call may come from any shard of the node, which it names.
#pragma once

#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::broker {

/// A user whose password is in the node's configuration, not in the metadata.
struct ConfiguredUser {
  std::string listener;
  std::string mechanism;
  std::string name;
  bool is_initial = false;  // removing the SCRAM user of this name also ends this login
};

struct SecurityStatus {
  std::vector<ConfiguredUser> users;
  /// One line for each certificate or setting that is not in effect, with the cause.
  std::vector<std::string> problems;
};

class NodeSecurity {
 public:
  virtual ~NodeSecurity() = default;

  /// Why the TLS and SASL settings of `proposed` cannot be used; empty if they can.
  virtual runtime::Task<std::string> why_unusable(runtime::Shard& caller,
                                                  config::ServerConfig proposed) = 0;
  virtual runtime::Task<SecurityStatus> status(runtime::Shard& caller) = 0;
};

}  // namespace cairn::broker
