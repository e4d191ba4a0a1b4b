// SPDX-License-Identifier: Apache-2.0
// PKCS#12, bag by bag. PKCS12_parse() would not do: it has one password for the store and the key,
// and it does not tell trusted certificates from the chain of a key, which Java does not trust.
#include <algorithm>

#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include "stores.hpp"

namespace cairn::security {
namespace {

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

/// Returns decrypt(password, length), or null. An empty password has two encodings.
template <class Decrypt>
auto with_password(const Secret& password, Decrypt decrypt) {
  const auto attempt = [&] {
    auto* opened = decrypt(password.value.c_str(), -1);
    return opened == nullptr && password.empty() ? decrypt(nullptr, 0) : opened;
  };
  auto* opened = attempt();
  if (opened == nullptr && load_old_ciphers()) opened = attempt();
  ERR_clear_error();
  return opened;
}

/// The attribute by which keytool marks a trusted certificate entry.
bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
  const std::unique_ptr<ASN1_OBJECT, FreeBy<ASN1_OBJECT_free>> mark(
      OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

/// The issuers of a certificate among the others, nearest first.
std::vector<CertificatePtr> chain_of(X509* certificate, const std::vector<CertificatePtr>& all) {
  std::vector<CertificatePtr> chain;
  while (chain.size() < all.size() && X509_self_signed(certificate, 0) != 1) {
    const auto issuer = std::ranges::find_if(all, [certificate](const CertificatePtr& each) {
      return X509_NAME_cmp(X509_get_issuer_name(certificate), X509_get_subject_name(each.get())) ==
             0;
    });
    if (issuer == all.end()) break;
    certificate = chain.emplace_back(X509_dup(issuer->get())).get();
  }
  return chain;
}

class Pkcs12Reader {
 public:
  Pkcs12Reader(const Secret& password, const Secret* key_password)
      : password_(password), key_password_(key_password) {}

  /// False: it cannot be decrypted.
  bool take(PKCS7* safe) {
    const auto decrypt = [safe](const char* password, int size) {
      return PKCS12_unpack_p7encdata(safe, password, size);
    };
    const std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), FreeBy<free_bags>> bags(
        PKCS7_type_is_encrypted(safe) ? with_password(password_, decrypt)
                                      : PKCS12_unpack_p7data(safe));
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags.get()); ++i) {
      take(sk_PKCS12_SAFEBAG_value(bags.get(), i));
    }
    return bags != nullptr;
  }

  StoreContent content() && {
    StoreContent content;
    for (std::size_t i = 0; i < certificates_.size(); ++i) {
      X509* certificate = certificates_[i].get();
      const auto key = std::ranges::find_if(keys_, [certificate](const KeyPtr& each) {
        return each != nullptr && X509_check_private_key(certificate, each.get()) == 1;
      });
      if (key != keys_.end() || roles_[i] == Role::of_key) {
        content.identities.push_back({key != keys_.end() ? std::move(*key) : nullptr,
                                      CertificatePtr(X509_dup(certificate)),
                                      chain_of(certificate, certificates_)});
      }
      // `openssl pkcs12 -nokeys` marks nothing; such a store has no other purpose than trust.
      const bool marks_nothing = keys_.empty() && std::ranges::count(roles_, Role::trusted) == 0;
      if (roles_[i] == Role::trusted || marks_nothing) {
        content.trusted.emplace_back(X509_dup(certificate));
      }
    }
    ERR_clear_error();
    return content;
  }

 private:
  enum class Role { of_chain, of_key, trusted };

  void take(const PKCS12_SAFEBAG* bag) {
    const int kind = PKCS12_SAFEBAG_get_nid(bag);
    if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) keys_.push_back(open_key(bag));
    CertificatePtr certificate(kind == NID_certBag ? PKCS12_SAFEBAG_get1_cert(bag) : nullptr);
    if (certificate == nullptr) return;
    certificates_.push_back(std::move(certificate));
    const bool of_key = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr;
    roles_.push_back(is_marked_trusted(bag) ? Role::trusted
                     : of_key               ? Role::of_key
                                            : Role::of_chain);
  }

  KeyPtr open_key(const PKCS12_SAFEBAG* bag) const {
    if (key_password_ == nullptr) return nullptr;
    if (const auto* plain = PKCS12_SAFEBAG_get0_p8inf(bag)) return KeyPtr(EVP_PKCS82PKEY(plain));
    const auto decrypt = [bag](const char* password, int size) {
      return PKCS12_decrypt_skey(bag, password, size);
    };
    for (const Secret* password : {key_password_, &password_}) {
      const std::unique_ptr<PKCS8_PRIV_KEY_INFO, FreeBy<PKCS8_PRIV_KEY_INFO_free>> plain(
          with_password(*password, decrypt));
      if (plain != nullptr) return KeyPtr(EVP_PKCS82PKEY(plain.get()));
    }
    return nullptr;
  }

  const Secret& password_;
  const Secret* key_password_;
  std::vector<KeyPtr> keys_;
  std::vector<CertificatePtr> certificates_;
  std::vector<Role> roles_;  // parallel to certificates_
};

}  // namespace

bool load_old_ciphers() {
  using Provider = std::unique_ptr<OSSL_PROVIDER, FreeBy<OSSL_PROVIDER_unload>>;
  static const Provider legacy(OSSL_PROVIDER_try_load(nullptr, "legacy", /*retain_fallbacks=*/1));
  return legacy != nullptr;
}

ReadStore read_pkcs12(BytesView file, const Secret& password, const Secret* key_password) {
  const auto unusable = [](const char* why) {
    ERR_clear_error();
    return invalid(why);
  };
  const BioPtr bio = reading(file);
  const std::unique_ptr<PKCS12, FreeBy<PKCS12_free>> store(d2i_PKCS12_bio(bio.get(), nullptr));
  if (store == nullptr) return unusable("the file is not in PEM, PKCS#12, JKS or JCEKS format");
  // As in Java, integrity is checked only if there is both a MAC and a password.
  if (!password.empty() && PKCS12_mac_present(store.get()) == 1 &&
      PKCS12_verify_mac(store.get(), password.value.c_str(), -1) != 1) {
    return unusable("the password is wrong");
  }
  const std::unique_ptr<STACK_OF(PKCS7), FreeBy<free_safes>> safes(
      PKCS12_unpack_authsafes(store.get()));
  if (safes == nullptr) return unusable("the file is corrupt");
  Pkcs12Reader reader(password, key_password);
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    if (reader.take(sk_PKCS7_value(safes.get(), i))) continue;
    return unusable(password.empty()
                        ? "the store is encrypted, but its password is not set"
                        : "the password is wrong, or OpenSSL does not support the store's cipher");
  }
  return std::move(reader).content();
}

}  // namespace cairn::security
