// SPDX-License-Identifier: Apache-2.0
// Java's own key stores, JKS and JCEKS. All numbers are big-endian:
//
//   file         magic u32, version u32 (1 or 2), count u32, entries,
//                SHA-1 of the password, "Mighty Aphrodite" and all that precedes
//   private key  1 u32, alias, date u64, length u32, key, count u32, certificates
//   certificate  2 u32, alias, date u64, certificate (type since version 2, length, DER)
//
// In JKS a key is 20 bytes of salt, the PKCS#8 key XOR a stream of SHA-1, and the SHA-1 of password
// and key. In JCEKS it is encrypted with PBEWithMD5AndTripleDES.
#include <algorithm>

#include <openssl/err.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include <cairn/base/text_encoding.hpp>

#include "stores.hpp"

namespace cairn::security {
namespace {

using Sha1 = std::array<std::byte, SHA_DIGEST_LENGTH>;

constexpr std::uint32_t jks_magic = 0xfeedfeed, jceks_magic = 0xcececece;
constexpr std::uint32_t key_entry = 1;
constexpr std::uint32_t certificate_entry = 2;
constexpr const char* cut_off = "the file is truncated or corrupt";

Sha1 sha1(std::initializer_list<BytesView> parts) {
  Bytes all;
  for (const BytesView part : parts) append(all, part);
  Sha1 digest;
  SHA1(reinterpret_cast<const unsigned char*>(all.data()), all.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

/// Encodes the password as UTF-16, like Java's char[].
Bytes wide(std::string_view password) {
  Bytes bytes;
  const auto add = [&bytes](char32_t unit) {
    bytes.push_back(static_cast<std::byte>(unit >> 8));
    bytes.push_back(static_cast<std::byte>(unit));
  };
  for (const char32_t c : code_points(password)) {
    if (c > 0xffff) add(0xd800 + ((c - 0x10000) >> 10));
    add(c > 0xffff ? 0xdc00 + (c & 0x3ff) : c);
  }
  return bytes;
}

class JksReader {
 public:
  explicit JksReader(BytesView bytes) : rest_(bytes) {}

  /// At the end of the input, returns zero and clears ok().
  template <class T>
  T number() {
    const BytesView bytes = take(sizeof(T));
    return bytes.size() == sizeof(T) ? load_big_endian<T>(bytes.data()) : T{0};
  }
  BytesView take(std::size_t size) {
    if (size > rest_.size()) {
      ok_ = false;
      return {};
    }
    const BytesView taken = rest_.first(size);
    rest_ = rest_.subspan(size);
    return taken;
  }
  void skip_text() { take(number<std::uint16_t>()); }
  CertificatePtr certificate(std::uint32_t version) {
    if (version > 1) skip_text();
    const BytesView der = take(number<std::uint32_t>());
    const auto* from = reinterpret_cast<const unsigned char*>(der.data());
    return CertificatePtr(ok_ ? d2i_X509(nullptr, &from, static_cast<long>(der.size())) : nullptr);
  }
  bool ok() const { return ok_; }

 private:
  BytesView rest_;
  bool ok_ = true;
};

BytesView view_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const std::byte*>(ASN1_STRING_get0_data(string)),
          static_cast<std::size_t>(ASN1_STRING_length(string))};
}

/// Empty: the password is wrong.
Bytes decrypt_of_jks(BytesView bytes, const Bytes& password) {
  constexpr std::size_t around = 2 * SHA_DIGEST_LENGTH;
  if (bytes.size() <= around) return {};
  Bytes plain = to_bytes(bytes.subspan(SHA_DIGEST_LENGTH, bytes.size() - around));
  Sha1 stream = sha1({password, bytes.first(SHA_DIGEST_LENGTH)});
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i > 0 && i % stream.size() == 0) stream = sha1({password, stream});
    plain[i] ^= stream[i % stream.size()];
  }
  return std::ranges::equal(sha1({password, plain}), bytes.last(SHA_DIGEST_LENGTH)) ? plain
                                                                                    : Bytes();
}

/// Each half of the salt is hashed with the password into 16 bytes: together a key and an IV.
Bytes decrypt_of_jceks(BytesView bytes, const ASN1_TYPE* parameters, std::string_view password) {
  constexpr std::size_t half = 4, hash_size = 16, key_size = 24;
  constexpr long most_iterations = 5'000'000;  // as Java
  const std::unique_ptr<PBEPARAM, FreeBy<PBEPARAM_free>> pbe(
      static_cast<PBEPARAM*>(ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), parameters)));
  const long iterations = pbe == nullptr ? 0 : ASN1_INTEGER_get(pbe->iter);
  if (iterations < 1 || iterations > most_iterations) return {};
  Bytes salt = to_bytes(view_of(pbe->salt));
  if (salt.size() != 2 * half) return {};
  if (std::ranges::equal(BytesView(salt).first(half), BytesView(salt).last(half))) {
    std::ranges::reverse(std::span(salt).first(half));
  }
  const std::unique_ptr<EVP_MD, FreeBy<EVP_MD_free>> md5(EVP_MD_fetch(nullptr, "MD5", nullptr));
  const std::unique_ptr<EVP_MD_CTX, FreeBy<EVP_MD_CTX_free>> hash(EVP_MD_CTX_new());
  std::array<unsigned char, 2 * hash_size> secret{};
  for (std::size_t part = 0; part < 2; ++part) {
    unsigned char* const digest = secret.data() + part * hash_size;
    std::copy_n(reinterpret_cast<const unsigned char*>(salt.data()) + part * half, half, digest);
    for (long i = 0; i < iterations; ++i) {
      if (EVP_DigestInit_ex(hash.get(), md5.get(), nullptr) != 1) return {};
      EVP_DigestUpdate(hash.get(), digest, i == 0 ? half : hash_size);
      EVP_DigestUpdate(hash.get(), password.data(), password.size());
      EVP_DigestFinal_ex(hash.get(), digest, nullptr);
    }
  }
  const std::unique_ptr<EVP_CIPHER_CTX, FreeBy<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  Bytes plain(bytes.size() + EVP_MAX_BLOCK_LENGTH);
  auto* const out = reinterpret_cast<unsigned char*>(plain.data());
  int size = 0, last = 0;
  const bool done =
      EVP_DecryptInit(cipher.get(), EVP_des_ede3_cbc(), secret.data(), &secret[key_size]) == 1 &&
      EVP_DecryptUpdate(cipher.get(), out, &size,
                        reinterpret_cast<const unsigned char*>(bytes.data()),
                        static_cast<int>(bytes.size())) == 1 &&
      EVP_DecryptFinal_ex(cipher.get(), out + size, &last) == 1;
  plain.resize(done ? static_cast<std::size_t>(size + last) : 0);
  return plain;
}

/// Null if the password is wrong or the entry is not a key.
KeyPtr open_key(BytesView entry, const Secret& password) {
  const auto* from = reinterpret_cast<const unsigned char*>(entry.data());
  const std::unique_ptr<X509_SIG, FreeBy<X509_SIG_free>> sealed(
      d2i_X509_SIG(nullptr, &from, static_cast<long>(entry.size())));
  if (sealed == nullptr) return nullptr;
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* content = nullptr;
  X509_SIG_get0(sealed.get(), &algorithm, &content);
  const bool of_jceks =
      algorithm->parameter != nullptr && ASN1_TYPE_get(algorithm->parameter) == V_ASN1_SEQUENCE;
  const Bytes plain = of_jceks
                          ? decrypt_of_jceks(view_of(content), algorithm->parameter, password.value)
                          : decrypt_of_jks(view_of(content), wide(password.value));
  if (plain.empty()) return nullptr;
  const auto* key = reinterpret_cast<const unsigned char*>(plain.data());
  return KeyPtr(d2i_AutoPrivateKey(nullptr, &key, static_cast<long>(plain.size())));
}

}  // namespace

bool is_jks(BytesView file) {
  const auto magic = JksReader(file).number<std::uint32_t>();
  return magic == jks_magic || magic == jceks_magic;
}

ReadStore read_jks(BytesView file, const Secret& password, const Secret* key_password) {
  const Bytes store_password = wide(password.value);
  if (file.size() < SHA_DIGEST_LENGTH) return invalid(cut_off);
  const BytesView content = file.first(file.size() - SHA_DIGEST_LENGTH);
  const Sha1 digest = sha1({store_password, as_bytes("Mighty Aphrodite"), content});
  const bool is_whole = std::ranges::equal(digest, file.last(SHA_DIGEST_LENGTH));
  if (!password.empty() && !is_whole) {
    return invalid("the password is wrong, or the file is corrupt");
  }
  JksReader reader(content);
  reader.number<std::uint32_t>();  // the magic
  const auto version = reader.number<std::uint32_t>();
  const auto count = reader.number<std::uint32_t>();
  StoreContent found;
  for (std::uint32_t i = 0; i < count && reader.ok(); ++i) {
    const auto kind = reader.number<std::uint32_t>();
    reader.skip_text();
    reader.take(sizeof(std::uint64_t));
    if (kind == certificate_entry) {
      found.trusted.push_back(reader.certificate(version));
      if (found.trusted.back() == nullptr) return invalid(cut_off);
    } else if (kind == key_entry) {
      Identity identity;
      const BytesView sealed = reader.take(reader.number<std::uint32_t>());
      if (key_password != nullptr) identity.key = open_key(sealed, *key_password);
      ERR_clear_error();
      const auto certificates = reader.number<std::uint32_t>();
      for (std::uint32_t at = 0; at < certificates && reader.ok(); ++at) {
        CertificatePtr certificate = reader.certificate(version);
        if (certificate == nullptr) return invalid(cut_off);
        if (at == 0) {
          identity.certificate = std::move(certificate);
        } else {
          identity.chain.push_back(std::move(certificate));
        }
      }
      if (identity.certificate != nullptr) found.identities.push_back(std::move(identity));
    } else if (reader.ok()) {  // a secret key is a serialized Java object without a length
      return invalid(
          "the store holds an entry that is neither a private key nor a certificate; convert it "
          "with keytool -importkeystore -deststoretype PKCS12");
    }
  }
  if (!reader.ok()) return invalid(cut_off);
  return found;
}

}  // namespace cairn::security
