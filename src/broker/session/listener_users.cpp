// SPDX-License-Identifier: Apache-2.0
#include "listener_users.hpp"

#include <algorithm>
#include <vector>

namespace cairn::broker {
namespace {

using security::Mechanism;
using security::ScramKeys;

/// The stored users among which a model is chosen; a few show every form that a cluster has.
constexpr std::size_t most_models = 16;

ScramKeys as_keys(const auto& credential) {
  return {.salt = credential.salt,
          .stored_key = credential.stored_key,
          .server_key = credential.server_key,
          .iterations = credential.iterations};
}

}  // namespace

bool ListenerUsers::allows(const std::string& user) const {
  return !rules_.allowed_users ||
         std::ranges::find(*rules_.allowed_users, user) != rules_.allowed_users->end();
}

std::optional<ScramKeys> ListenerUsers::stored_keys(const std::string& user) const {
  const auto* known = image_.scram.find(metadata::ScramKey{scram_number(mechanism_), user});
  if (known == nullptr || !allows(user)) return std::nullopt;
  return as_keys(*known);
}

/// The choice depends on a stored secret, so a client cannot predict it.
std::optional<ScramKeys> ListenerUsers::model_for(const std::string& unknown) const {
  const std::int8_t number = scram_number(mechanism_);
  std::vector<ScramKeys> models;
  for (auto at = image_.scram.lower_bound(metadata::ScramKey{number, ""});
       at != image_.scram.end() && models.size() < most_models; ++at) {
    const auto& [key, credential] = *at;
    if (key.mechanism != number) break;
    models.push_back(as_keys(credential));
  }
  if (models.empty()) return std::nullopt;
  const Bytes choice =
      security::hmac(security::Digest::sha_256, models.front().server_key, as_bytes(unknown));
  return models[std::to_integer<std::size_t>(choice.front()) % models.size()];
}

const security::ConfiguredPassword* ListenerUsers::node_login(const std::string& user) const {
  const auto logins = rules_.node_logins.find(mechanism_);
  if (logins == rules_.node_logins.end()) return nullptr;
  const auto found = logins->second.find(user);
  return found == logins->second.end() ? nullptr : &found->second;
}

std::optional<ScramKeys> ListenerUsers::node_keys(const std::string& user,
                                                  const ScramKeys& shown) const {
  const security::ConfiguredPassword* password = node_login(user);
  if (password == nullptr) return std::nullopt;
  return password->keys_like(security::digest_of(mechanism_), shown);
}

std::optional<bool> ListenerUsers::has_stored_password(const std::string& user,
                                                       const security::Secret& password) const {
  const auto initial = rules_.initial_users.find(user);
  if (initial == rules_.initial_users.end()) return std::nullopt;
  const security::ConfiguredPassword other(password);
  const auto& given = initial->second.is(password) ? initial->second : other;  // the first caches
  for (const Mechanism scram : {Mechanism::scram_sha_512, Mechanism::scram_sha_256}) {
    const auto* known = image_.scram.find(metadata::ScramKey{scram_number(scram), user});
    if (known == nullptr) continue;
    const ScramKeys& keys = given.keys_like(security::digest_of(scram), as_keys(*known));
    return security::equal_in_constant_time(keys.stored_key, known->stored_key);
  }
  return metadata::was_created(image_, user) ? std::optional(false) : std::nullopt;
}

bool ListenerUsers::depends_on_metadata(const std::string& user) const {
  if (mechanism_ == Mechanism::plain) {
    return rules_.initial_users.contains(user) && metadata::has_scram_credential(image_, user);
  }
  const bool is_scram =
      mechanism_ == Mechanism::scram_sha_256 || mechanism_ == Mechanism::scram_sha_512;
  return is_scram && node_login(user) == nullptr;
}

}  // namespace cairn::broker
