// SPDX-License-Identifier: Apache-2.0
// What a server stores for a SCRAM password (RFC 5802 §3): enough to verify a client, but not to
// authenticate as one. Salts and nonces come from OpenSSL's random generator, because they must be
// unpredictable.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <cairn/base/bytes.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::security {

enum class Digest : std::uint8_t { sha_256, sha_512 };

struct ScramKeys {
  Bytes salt;
  Bytes stored_key;
  Bytes server_key;
  std::int32_t iterations = 0;

  bool operator==(const ScramKeys&) const = default;
};

inline constexpr std::size_t usual_salt_size = 20;
inline constexpr std::int32_t least_scram_iterations = 4096;
inline constexpr std::int32_t most_scram_iterations = 16384;

/// PBKDF2 of the password.
Bytes salted_password(Digest digest, const Secret& password, BytesView salt,
                      std::int32_t iterations);
ScramKeys keys_of_salted(Digest digest, BytesView salted, BytesView salt, std::int32_t iterations);
ScramKeys derive_scram_keys(Digest digest, const Secret& password, BytesView salt,
                            std::int32_t iterations);

Bytes hmac(Digest digest, BytesView key, BytesView data);
bool equal_in_constant_time(BytesView a, BytesView b);

/// A password from the configuration, compared with SCRAM keys of the metadata. A derivation takes
/// milliseconds, so a copy remembers its last one, and is for one thread.
class ConfiguredPassword {
 public:
  explicit ConfiguredPassword(Secret password = {}) : password_(std::move(password)) {}

  bool is(const Secret& password) const {
    return equal_in_constant_time(as_bytes(password_.value), as_bytes(password.value));
  }
  /// Its keys with the salt and iteration count of `other`.
  const ScramKeys& keys_like(Digest digest, const ScramKeys& other) const {
    if (digest != digest_ || keys_.salt != other.salt || keys_.iterations != other.iterations) {
      keys_ = derive_scram_keys(digest, password_, other.salt, other.iterations);
      digest_ = digest;
    }
    return keys_;
  }

 private:
  Secret password_;
  mutable Digest digest_ = Digest::sha_256;
  mutable ScramKeys keys_;
};

Bytes random_bytes(std::size_t count);
/// Printable characters, without commas.
std::string random_nonce();

}  // namespace cairn::security
