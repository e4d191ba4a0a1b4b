// SPDX-License-Identifier: Apache-2.0
// A public key of a KeySet, and the algorithms of RFC 7518 §3 and RFC 8037 by which it vouches for
// a token. Used inside this module alone. Owner: the KeySet.
#pragma once

#include <string>
#include <string_view>

#include <cairn/security/jwt.hpp>

#include "openssl.hpp"

namespace cairn::security {

struct KeySet::Key {
  std::string id;
  std::string kind;       // "RSA", or the name of its curve
  std::string algorithm;  // empty: any that its kind has
  KeyPtr key;
};

bool is_signing_algorithm(std::string_view algorithm);
/// False, too, where the key is not one for this algorithm.
bool has_signed(const KeySet::Key& key, std::string_view algorithm, BytesView text,
                BytesView signature);

}  // namespace cairn::security
