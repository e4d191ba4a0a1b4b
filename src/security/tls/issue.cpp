// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cairn/base/assert.hpp>
#include <cairn/security/issue.hpp>
#include <cairn/security/scram_keys.hpp>

#include "openssl.hpp"

namespace cairn::security {
namespace {

std::string written(const BioPtr& bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string pem_of(const X509& certificate) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(bio.get(), &certificate);
  return written(bio);
}

Secret pem_of(EVP_PKEY* key) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return {written(bio)};
}

void add_extension(X509& certificate, X509& issuer, int id, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
  ASSERT(extension != nullptr, "the extensions are written here");
  X509_add_ext(&certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

bool is_ip_address(const std::string& host) {
  ASN1_OCTET_STRING* address = a2i_IPADDRESS(host.c_str());
  ASN1_OCTET_STRING_free(address);
  take_openssl_error("");
  return address != nullptr;
}

std::string alternative_names(const std::vector<std::string>& hosts) {
  std::string names;
  for (const std::string& host : hosts) {
    names +=
        fmt::format("{}{}:{}", names.empty() ? "" : ",", is_ip_address(host) ? "IP" : "DNS", host);
  }
  return names;
}

CertificatePtr unsigned_certificate(const CertificateWish& wish, EVP_PKEY* key) {
  CertificatePtr certificate(X509_new());
  X509_set_version(certificate.get(), X509_VERSION_3);
  const Bytes serial = random_bytes(8);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate.get()),
                          load_big_endian<std::uint64_t>(serial.data()) >> 1);
  const auto begin = std::chrono::floor<std::chrono::seconds>(wish.from).time_since_epoch().count();
  const auto end = begin + std::chrono::seconds(wish.valid_for).count();
  ASN1_TIME_set(X509_getm_notBefore(certificate.get()), begin);
  ASN1_TIME_set(X509_getm_notAfter(certificate.get()), end);
  X509_NAME* name = X509_get_subject_name(certificate.get());
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(wish.name.data()),
                             static_cast<int>(wish.name.size()), -1, 0);
  X509_set_pubkey(certificate.get(), key);
  return certificate;
}

}  // namespace

IssuedCertificate issue_authority(const CertificateWish& wish) {
  const KeyPtr key(EVP_EC_gen("P-256"));
  const CertificatePtr made = unsigned_certificate(wish, key.get());
  X509_set_issuer_name(made.get(), X509_get_subject_name(made.get()));
  add_extension(*made, *made, NID_basic_constraints, "critical,CA:TRUE");
  add_extension(*made, *made, NID_key_usage, "critical,keyCertSign,cRLSign");
  add_extension(*made, *made, NID_subject_key_identifier, "hash");
  X509_sign(made.get(), key.get(), EVP_sha256());
  return {.certificate = pem_of(*made), .key = pem_of(key.get())};
}

Result<IssuedCertificate> issue_certificate(const IssuedCertificate& authority,
                                            const CertificateWish& wish) {
  const BioPtr certificate_text = reading(as_bytes(authority.certificate));
  const CertificatePtr issuer(PEM_read_bio_X509(certificate_text.get(), nullptr, nullptr, nullptr));
  const BioPtr key_text = reading(as_bytes(authority.key.value));
  const KeyPtr issuer_key(PEM_read_bio_PrivateKey(key_text.get(), nullptr, nullptr, nullptr));
  if (issuer == nullptr || issuer_key == nullptr) {
    return invalid(take_openssl_error("the CA certificate or key cannot be read"));
  }
  const KeyPtr key(EVP_EC_gen("P-256"));
  const CertificatePtr made = unsigned_certificate(wish, key.get());
  X509_set_issuer_name(made.get(), X509_get_subject_name(issuer.get()));
  add_extension(*made, *issuer, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(*made, *issuer, NID_key_usage, "critical,digitalSignature");
  add_extension(*made, *issuer, NID_ext_key_usage, "serverAuth,clientAuth");
  add_extension(*made, *issuer, NID_subject_key_identifier, "hash");
  add_extension(*made, *issuer, NID_authority_key_identifier, "keyid");
  if (!wish.hosts.empty()) {
    add_extension(*made, *issuer, NID_subject_alt_name, alternative_names(wish.hosts));
  }
  X509_sign(made.get(), issuer_key.get(), EVP_sha256());
  return IssuedCertificate{.certificate = pem_of(*made), .key = pem_of(key.get())};
}

}  // namespace cairn::security
