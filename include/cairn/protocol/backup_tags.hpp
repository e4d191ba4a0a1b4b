// SPDX-License-Identifier: Apache-2.0
// The tagged fields with which `cairn backup` and `cairn restore` use a broker (ADR 0021,
// EXTENSIONS.md). Each struct has at most one, so all have the same number. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include <cairn/base/time.hpp>
#include <cairn/protocol/unknown_tags.hpp>

namespace cairn::protocol {

inline constexpr std::uint32_t backup_tag = 10000;

/// Null if the struct lacks the tag.
inline const Bytes* backup_tag_of(const UnknownTags& tags) {
  const auto found = std::ranges::find(tags, backup_tag, &UnknownTag::tag);
  return found == tags.end() ? nullptr : &found->data;
}
inline bool has_backup_tag(const UnknownTags& tags) { return backup_tag_of(tags) != nullptr; }
inline void set_backup_tag(UnknownTags& tags, Bytes data = {}) {
  tags.push_back({backup_tag, std::move(data)});
}

/// Of a ListTransactions request.
enum class CommitHold : std::uint8_t { release, begin };

inline void set_commit_hold(UnknownTags& tags, CommitHold hold) {
  set_backup_tag(tags, {static_cast<std::byte>(hold)});
}
inline std::optional<CommitHold> commit_hold_of(const UnknownTags& tags) {
  const Bytes* data = backup_tag_of(tags);
  if (data == nullptr) return std::nullopt;
  return *data == Bytes{std::byte{1}} ? CommitHold::begin : CommitHold::release;
}

/// What a broker stores for a SCRAM password.
struct StoredCredential {
  Bytes salt, stored_key, server_key;
};

/// The two keys, whose size the mechanism fixes, and then the salt.
inline Bytes encode_credential(const StoredCredential& credential) {
  Bytes data = credential.stored_key;
  append(data, credential.server_key);
  append(data, credential.salt);
  return data;
}
inline std::optional<StoredCredential> decode_credential(std::int8_t mechanism, BytesView data) {
  const std::size_t key_bytes = mechanism == 1 ? 32 : 64;
  if (data.size() < 2 * key_bytes) return std::nullopt;
  return StoredCredential{.salt = to_bytes(data.subspan(2 * key_bytes)),
                          .stored_key = to_bytes(data.first(key_bytes)),
                          .server_key = to_bytes(data.subspan(key_bytes, key_bytes))};
}

}  // namespace cairn::protocol
