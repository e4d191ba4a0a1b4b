// SPDX-License-Identifier: Apache-2.0
// OpenSSL's hashes, base64 and comparison in constant time, as functions of bytes. They keep
// nothing and cannot fail for the digests of Digest. Used inside this module alone.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <cairn/security/scram_keys.hpp>

namespace cairn::security {

Bytes hash(Digest digest, BytesView data);
/// REQUIRES: of the same size.
Bytes exclusive_or(BytesView a, BytesView b);

std::string to_base64(BytesView data);
/// None: it is not base64.
std::optional<Bytes> from_base64(std::string_view text);
/// The same in the alphabet for URLs, without padding (RFC 7515 §2).
std::optional<Bytes> from_base64url(std::string_view text);

}  // namespace cairn::security
