// SPDX-License-Identifier: Apache-2.0
#include "signing_key.hpp"

#include <algorithm>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <cairn/security/digests.hpp>

#include "json.hpp"

namespace cairn::security {
namespace {

using NumberPtr = std::unique_ptr<BIGNUM, FreeBy<BN_free>>;
using ParametersPtr = std::unique_ptr<OSSL_PARAM_BLD, FreeBy<OSSL_PARAM_BLD_free>>;

constexpr int least_rsa_bits = 2048;  // RFC 7518 §3.3

struct SigningAlgorithm {
  std::string_view name;
  std::string_view kind;
  const char* digest;
  std::size_t coordinate_bytes = 0;  // of ECDSA
};
constexpr SigningAlgorithm signing_algorithms[] = {
    {"RS256", "RSA", "SHA256"},       {"RS384", "RSA", "SHA384"},
    {"RS512", "RSA", "SHA512"},       {"PS256", "RSA", "SHA256"},
    {"PS384", "RSA", "SHA384"},       {"PS512", "RSA", "SHA512"},
    {"ES256", "P-256", "SHA256", 32}, {"ES384", "P-384", "SHA384", 48},
    {"ES512", "P-521", "SHA512", 66}, {"EdDSA", "Ed25519", nullptr}};

const SigningAlgorithm* algorithm_named(std::string_view name) {
  const auto* found = std::ranges::find(signing_algorithms, name, &SigningAlgorithm::name);
  return found == std::end(signing_algorithms) ? nullptr : found;
}

const unsigned char* octets(BytesView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

NumberPtr big_number(BytesView bytes) {
  return NumberPtr(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
}

/// Some providers encode key members with padding, or in the standard base64 alphabet.
Bytes bytes_in(const Json& key, const std::string& name) {
  std::string text = json_text(key, name);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return from_base64url(text).value_or(Bytes());
}

KeyPtr key_from(const char* type, const ParametersPtr& builder) {
  const std::unique_ptr<OSSL_PARAM, FreeBy<OSSL_PARAM_free>> parameters(
      OSSL_PARAM_BLD_to_param(builder.get()));
  const std::unique_ptr<EVP_PKEY_CTX, FreeBy<EVP_PKEY_CTX_free>> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  return KeyPtr(key);
}

KeyPtr rsa_key(const Json& key) {
  const NumberPtr modulus = big_number(bytes_in(key, "n"));
  const NumberPtr exponent = big_number(bytes_in(key, "e"));
  // With the exponent 1 every text is its own signature.
  if (BN_num_bits(modulus.get()) < least_rsa_bits || BN_num_bits(exponent.get()) < 2) return {};
  const ParametersPtr parameters(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return key_from("RSA", parameters);
}

KeyPtr ecdsa_key(const Json& key, const std::string& curve) {
  const auto* known = std::ranges::find(signing_algorithms, curve, &SigningAlgorithm::kind);
  if (known == std::end(signing_algorithms) || known->coordinate_bytes == 0) return {};
  Bytes point{std::byte{POINT_CONVERSION_UNCOMPRESSED}};
  for (const char* name : {"x", "y"}) {
    const Bytes coordinate = bytes_in(key, name);
    if (coordinate.size() > known->coordinate_bytes) return {};
    point.resize(point.size() + known->coordinate_bytes - coordinate.size());
    append(point, coordinate);
  }
  const ParametersPtr parameters(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(parameters.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(parameters.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return key_from("EC", parameters);
}

bool is_for_signatures(const Json& key) {
  if (key.contains("use") && json_text(key, "use") != "sig") return false;
  const auto operations = key.find("key_ops");
  if (operations == key.end()) return true;
  return std::ranges::any_of(*operations, [](const Json& one) { return one == "verify"; });
}

/// The result's `key` is null if the key is unusable.
KeySet::Key read_signing_key(const Json& json) {
  const std::string type = json_text(json, "kty");
  KeySet::Key key{.id = json_text(json, "kid"),
                  .kind = type == "RSA" ? type : json_text(json, "crv"),
                  .algorithm = json_text(json, "alg"),
                  .key = nullptr};
  if (!is_for_signatures(json)) return key;
  if (type == "RSA") key.key = rsa_key(json);
  if (type == "EC") key.key = ecdsa_key(json, key.kind);
  if (type == "OKP" && key.kind == "Ed25519") {
    const Bytes point = bytes_in(json, "x");
    key.key.reset(
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets(point), point.size()));
  }
  ERR_clear_error();
  return key;
}

/// A token concatenates the two integers of an ECDSA signature; OpenSSL expects DER.
Bytes in_der(BytesView signature) {
  const std::unique_ptr<ECDSA_SIG, FreeBy<ECDSA_SIG_free>> pair(ECDSA_SIG_new());
  const std::size_t half = signature.size() / 2;
  ECDSA_SIG_set0(pair.get(), big_number(signature.first(half)).release(),
                 big_number(signature.subspan(half)).release());
  Bytes der(static_cast<std::size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)));
  auto* into = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &into);
  return der;
}

}  // namespace

Result<KeySet> KeySet::parse(std::string_view json) {
  const auto set = parse_object(json);
  if (!set || !set->contains("keys") || !set->at("keys").is_array()) {
    return invalid(R"(not a JSON Web Key Set; expected {"keys": [...]})");
  }
  KeySet usable;
  for (const Json& one : set->at("keys")) {
    Key key = read_signing_key(one);
    if (key.key != nullptr) usable.keys_.push_back(std::make_shared<const Key>(std::move(key)));
  }
  return usable;
}

bool is_signing_algorithm(std::string_view algorithm) {
  return algorithm_named(algorithm) != nullptr;
}

bool has_signed(const KeySet::Key& key, std::string_view algorithm, BytesView text,
                BytesView signature) {
  const SigningAlgorithm* how = algorithm_named(algorithm);
  if (how == nullptr || how->kind != key.kind) return false;
  if (!key.algorithm.empty() && key.algorithm != algorithm) return false;
  Bytes der;
  if (how->coordinate_bytes != 0) {
    if (signature.size() != 2 * how->coordinate_bytes) return false;
    signature = der = in_der(signature);
  }
  const std::unique_ptr<EVP_MD_CTX, FreeBy<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* of_key = nullptr;
  bool sound = EVP_DigestVerifyInit_ex(context.get(), &of_key, how->digest, nullptr, nullptr,
                                       key.key.get(), nullptr) == 1;
  if (sound && algorithm.starts_with("PS")) {
    sound = EVP_PKEY_CTX_set_rsa_padding(of_key, RSA_PKCS1_PSS_PADDING) == 1 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(of_key, RSA_PSS_SALTLEN_DIGEST) == 1;
  }
  sound = sound && EVP_DigestVerify(context.get(), octets(signature), signature.size(),
                                    octets(text), text.size()) == 1;
  ERR_clear_error();
  return sound;
}

}  // namespace cairn::security
