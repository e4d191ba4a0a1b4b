// SPDX-License-Identifier: Apache-2.0
// A public key of a KeySet, and signature verification with the algorithms of RFC 7518 §3 and RFC
// 8037. Private to this module. Owner: the KeySet.
#pragma once

#include <string>
#include <string_view>

#include <cairn/security/jwt.hpp>

#include "openssl.hpp"

namespace cairn::security {

struct KeySet::Key {
  std::string id;
  std::string kind;       // "RSA", or the name of its curve
  std::string algorithm;  // empty: any algorithm for this kind of key
  KeyPtr key;
};

bool is_signing_algorithm(std::string_view algorithm);
/// Also false if the key does not suit the algorithm.
bool has_signed(const KeySet::Key& key, std::string_view algorithm, BytesView text,
                BytesView signature);

}  // namespace cairn::security
