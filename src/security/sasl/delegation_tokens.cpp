// SPDX-License-Identifier: Apache-2.0
#include <cairn/security/delegation_tokens.hpp>
#include <cairn/security/digests.hpp>

namespace cairn::security {
namespace {

constexpr std::size_t most_derived = 10'000;  // some 300 bytes each

}  // namespace

Secret read_token_key(const config::ServerConfig& server) {
  return {config::value_of(server, "delegation.token.secret.key").value_or("")};
}

Bytes token_hmac(const Secret& key, std::string_view id) {
  return hmac(Digest::sha_512, as_bytes(key.value), as_bytes(id));
}

bool is_token_hmac(const Secret& key, std::string_view id, BytesView said) {
  return equal_in_constant_time(token_hmac(key, id), said);
}

Secret token_password(BytesView hmac) { return {to_base64(hmac)}; }

/// The salt is not secret. It is derived from the key only so that it need not be stored.
ScramKeys TokenKeys::of(Digest digest, const std::string& id) const {
  if (derived_.size() >= most_derived) derived_.clear();
  const auto [place, is_new] = derived_.try_emplace({digest, id});
  if (is_new) {
    const Bytes code = token_hmac(key_, id);
    Bytes salt = hmac(Digest::sha_512, code, as_bytes(id));
    salt.resize(usual_salt_size);
    place->second = derive_scram_keys(digest, token_password(code), salt, least_scram_iterations);
  }
  return place->second;
}

}  // namespace cairn::security
