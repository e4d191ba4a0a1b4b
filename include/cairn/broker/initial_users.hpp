// SPDX-License-Identifier: Apache-2.0
// Keeps the users of cairn.scram.initial.users in the metadata. Each is created once in the life of
// the cluster, so a removal is final. A new password in the configuration replaces one that came
// from the configuration, but never one that an administrator has set. Runs on its broker's shard,
// after the registration. Owner: server::Node.
#pragma once

#include <string>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/security/node_settings.hpp>

namespace cairn::broker {

class InitialUsers {
 public:
  explicit InitialUsers(Broker& broker);

  /// Makes one attempt. Returns false, and logs the cause, if work remains.
  runtime::Task<bool> create();

 private:
  Bytes marked_salt(BytesView random) const;
  bool is_from_configuration(BytesView salt) const;
  bool needs_credential(const std::string& name, security::Mechanism mechanism) const;
  runtime::Task<std::string> store_credentials(security::Mechanism mechanism);
  runtime::Task<std::string> mark_as_created();

  Broker& broker_;
  security::Passwords users_;
  std::vector<security::Mechanism> mechanisms_;
  std::string last_problem_;  // the last problem that was logged
};

}  // namespace cairn::broker
