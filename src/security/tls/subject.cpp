// SPDX-License-Identifier: Apache-2.0
#include "subject.hpp"

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <openssl/objects.h>
#include <openssl/x509v3.h>

#include <cairn/base/ip_address.hpp>

namespace cairn::security {
namespace {

/// The attribute types for which RFC 2253 defines a keyword.
constexpr std::pair<int, std::string_view> words[] = {{NID_commonName, "CN"},
                                                      {NID_countryName, "C"},
                                                      {NID_localityName, "L"},
                                                      {NID_stateOrProvinceName, "ST"},
                                                      {NID_organizationName, "O"},
                                                      {NID_organizationalUnitName, "OU"},
                                                      {NID_streetAddress, "STREET"},
                                                      {NID_domainComponent, "DC"},
                                                      {NID_userId, "UID"}};

std::string_view word_of(const ASN1_OBJECT* type) {
  const int id = OBJ_obj2nid(type);
  for (const auto& [known, word] : words) {
    if (known == id) return word;
  }
  return {};
}

std::string number_of(const ASN1_OBJECT* type) {
  std::array<char, 128> text{};
  OBJ_obj2txt(text.data(), text.size(), type, 1);
  return text.data();
}

std::string_view content_of(const ASN1_STRING* value) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
          static_cast<std::size_t>(ASN1_STRING_length(value))};
}

/// "#" and the value's DER in hexadecimal digits.
std::string in_hex(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  const int size = i2d_ASN1_PRINTABLE(value, &der);
  std::string text = "#";
  for (int i = 0; i < size; ++i) text += fmt::format("{:02x}", der[i]);
  OPENSSL_free(der);
  return text;
}

std::string escaped(std::string_view value) {
  constexpr std::string_view special = ",=+<>#;\"\\";
  const auto first = value.find_first_not_of(' ');
  const auto last = value.find_last_not_of(' ');
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const char c = value[i];
    if (c == '\0') {
      text += "\\00";
      continue;
    }
    const bool is_outer_blank = c == ' ' && (first == value.npos || i < first || i > last);
    if (is_outer_blank || special.contains(c)) text += '\\';
    text += c;
  }
  return text;
}

std::string part_of(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const std::string_view word = word_of(type);
  unsigned char* utf8 = nullptr;
  const int size = word.empty() ? -1 : ASN1_STRING_to_UTF8(&utf8, value);
  if (size < 0) {
    return fmt::format("{}={}", word.empty() ? number_of(type) : std::string(word), in_hex(value));
  }
  const std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
  OPENSSL_free(utf8);
  return fmt::format("{}={}", word, escaped(text));
}

}  // namespace

std::string subject_of(const X509& certificate) {
  const X509_NAME* name = X509_get_subject_name(&certificate);
  std::string text;
  int part_before = -1;
  std::string together;  // the values of a multi-valued RDN, in order
  for (int i = X509_NAME_entry_count(name) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    const int part = X509_NAME_ENTRY_set(entry);
    if (part == part_before) {
      together.insert(0, part_of(entry) + '+');
      continue;
    }
    if (part_before >= 0) text += together + ",";
    together = part_of(entry);
    part_before = part;
  }
  return text + together;
}

std::string hosts_of(const X509& certificate) {
  std::string hosts;
  const std::unique_ptr<GENERAL_NAMES, FreeBy<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    std::string host;
    if (name->type == GEN_DNS) host = content_of(name->d.dNSName);
    if (name->type == GEN_IPADD) host = address_text(as_bytes(content_of(name->d.iPAddress)));
    if (!host.empty()) hosts += (hosts.empty() ? "" : ", ") + host;
  }
  return hosts;
}

std::optional<CertificateFacts> facts_of(const X509* certificate) {
  if (certificate == nullptr) return std::nullopt;
  const auto time_of = [](const ASN1_TIME* time) {
    std::tm parts{};
    ASN1_TIME_to_tm(time, &parts);
    using namespace std::chrono;
    const sys_days day(year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday);
    return day + hours(parts.tm_hour) + minutes(parts.tm_min) + seconds(parts.tm_sec);
  };
  return CertificateFacts{.subject = subject_of(*certificate),
                          .expires = time_of(X509_get0_notAfter(certificate)),
                          .valid_from = time_of(X509_get0_notBefore(certificate))};
}

}  // namespace cairn::security
