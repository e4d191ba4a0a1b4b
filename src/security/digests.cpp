// SPDX-License-Identifier: Apache-2.0
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <cairn/base/assert.hpp>
#include <cairn/security/digests.hpp>

namespace cairn::security {
namespace {

const EVP_MD* function_of(Digest digest) {
  return digest == Digest::sha_256 ? EVP_sha256() : EVP_sha512();
}

const unsigned char* data_of(BytesView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* data_of(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

}  // namespace

Bytes hash(Digest digest, BytesView data) {
  Bytes result(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  const int done =
      EVP_Digest(data.data(), data.size(), data_of(result), &size, function_of(digest), nullptr);
  ASSERT(done == 1, "OpenSSL has SHA-2");
  result.resize(size);
  return result;
}

Bytes hmac(Digest digest, BytesView key, BytesView data) {
  Bytes result(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  const unsigned char* done = HMAC(function_of(digest), key.data(), static_cast<int>(key.size()),
                                   data_of(data), data.size(), data_of(result), &size);
  ASSERT(done != nullptr, "OpenSSL has SHA-2");
  result.resize(size);
  return result;
}

bool equal_in_constant_time(BytesView a, BytesView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

Bytes exclusive_or(BytesView a, BytesView b) {
  Bytes result(a.begin(), a.end());
  for (std::size_t i = 0; i < result.size(); ++i) result[i] ^= b[i];
  return result;
}

std::string to_base64(BytesView data) {
  std::string text((data.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), data_of(data),
                                   static_cast<int>(data.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

std::optional<Bytes> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  Bytes data(text.size() / 4 * 3);
  const int size =
      EVP_DecodeBlock(data_of(data), data_of(as_bytes(text)), static_cast<int>(text.size()));
  if (size < 0) return std::nullopt;
  const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  data.resize(static_cast<std::size_t>(size) - padding);
  return data;
}

std::optional<Bytes> from_base64url(std::string_view text) {
  std::string usual(text);
  for (char& c : usual) {
    const bool fits = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    if (!fits && c != '-' && c != '_') return std::nullopt;
    if (!fits) c = c == '-' ? '+' : '/';
  }
  if (usual.size() % 4 == 1) return std::nullopt;
  usual.append((4 - usual.size() % 4) % 4, '=');
  return from_base64(usual);
}

Bytes salted_password(Digest digest, const Secret& password, BytesView salt,
                      std::int32_t iterations) {
  Bytes salted(digest == Digest::sha_256 ? 32 : 64);
  const std::string& text = password.value;
  const int done = PKCS5_PBKDF2_HMAC(text.data(), static_cast<int>(text.size()), data_of(salt),
                                     static_cast<int>(salt.size()), iterations, function_of(digest),
                                     static_cast<int>(salted.size()), data_of(salted));
  ASSERT(done == 1, "OpenSSL has PBKDF2");
  return salted;
}

ScramKeys keys_of_salted(Digest digest, BytesView salted, BytesView salt, std::int32_t iterations) {
  const Bytes client_key = hmac(digest, salted, as_bytes("Client Key"));
  return {.salt = to_bytes(salt),
          .stored_key = hash(digest, client_key),
          .server_key = hmac(digest, salted, as_bytes("Server Key")),
          .iterations = iterations};
}

ScramKeys derive_scram_keys(Digest digest, const Secret& password, BytesView salt,
                            std::int32_t iterations) {
  const Bytes salted = salted_password(digest, password, salt, iterations);
  return keys_of_salted(digest, salted, salt, iterations);
}

Bytes random_bytes(std::size_t count) {
  Bytes bytes(count);
  const int done = RAND_bytes(data_of(bytes), static_cast<int>(count));
  ASSERT(done == 1, "OpenSSL has a source of randomness");
  return bytes;
}

std::string random_nonce() { return to_base64(random_bytes(24)); }

}  // namespace cairn::security
