// SPDX-License-Identifier: Apache-2.0
// The users that one listener accepts with PLAIN or SCRAM: those in the metadata, as far as the
// listener allows them, and those in its configuration. A pure view; its arguments outlive it.
#pragma once

#include <optional>
#include <string>

#include <cairn/metadata/scram_users.hpp>
#include <cairn/security/node_settings.hpp>

namespace cairn::broker {

/// How the metadata names a SCRAM mechanism.
inline std::int8_t scram_number(security::Mechanism mechanism) {
  return mechanism == security::Mechanism::scram_sha_256 ? metadata::scram_sha_256
                                                         : metadata::scram_sha_512;
}

class ListenerUsers {
 public:
  ListenerUsers(const security::LoginRules& rules, const metadata::Image& image,
                security::Mechanism mechanism)
      : rules_(rules), image_(image), mechanism_(mechanism) {}

  /// Whether this user of the metadata may authenticate on the listener.
  bool allows(const std::string& user) const;
  std::optional<security::ScramKeys> stored_keys(const std::string& user) const;
  /// The keys of a real user, whose form is imitated in the challenge for an unknown user.
  std::optional<security::ScramKeys> model_for(const std::string& unknown) const;
  /// The keys of a node's configured login, with the salt that the client was shown.
  std::optional<security::ScramKeys> node_keys(const std::string& user,
                                               const security::ScramKeys& shown) const;
  /// Whether the metadata has this password for an initial user; empty if it does not decide.
  std::optional<bool> has_stored_password(const std::string& user,
                                          const security::Secret& password) const;
  /// Whether removing this user from the metadata ends its login with this mechanism.
  bool depends_on_metadata(const std::string& user) const;

 private:
  const security::ConfiguredPassword* node_login(const std::string& user) const;

  const security::LoginRules& rules_;
  const metadata::Image& image_;
  security::Mechanism mechanism_;
};

}  // namespace cairn::broker
