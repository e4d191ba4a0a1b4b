// SPDX-License-Identifier: Apache-2.0
// Decides AlterUserScramCredentials. Clients send a salted password. The caller derives the stored
// keys from it, because the metadata module does no cryptography.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/alter_user_scram_credentials.hpp>

namespace cairn::metadata {

inline constexpr std::int8_t scram_sha_256 = 1;
inline constexpr std::int8_t scram_sha_512 = 2;

/// The cluster-wide key that lists the initial users which must not be created again.
inline constexpr std::string_view created_users_key = "cairn.scram.initial.users.created";

/// Encodes a user name for that list, which cannot hold commas or surrounding blanks.
std::string created_user_entry(std::string_view name);
bool was_created(const Image& image, std::string_view initial_user);
/// Whether the user has a credential of either mechanism.
bool has_scram_credential(const Image& image, const std::string& user);

struct DerivedKeys {
  Bytes stored_key;
  Bytes server_key;
};
using DeriveKeys = std::function<DerivedKeys(std::int8_t mechanism, const Bytes& salted_password)>;

/// A user that is named twice is left as it was. With its last credential a user loses its
/// delegation tokens, which would go on authenticating as that user.
Decision<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    const Image& image, const protocol::AlterUserScramCredentialsRequest& request,
    const DeriveKeys& derive);

}  // namespace cairn::metadata
