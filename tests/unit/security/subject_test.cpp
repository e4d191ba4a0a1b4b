// SPDX-License-Identifier: Apache-2.0
// A certificate's subject has the text of Java's X500Principal.getName(), which ACLs contain.
#include "src/security/tls/subject.hpp"

#include <gtest/gtest.h>

namespace cairn::security {
namespace subject_test {

std::string subject_with_email(const std::string& email) {
  const CertificatePtr certificate(X509_new());
  X509_NAME* name = X509_get_subject_name(certificate.get());
  const auto add = [name](int attribute, const std::string& value) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(value.c_str());
    EXPECT_EQ(X509_NAME_add_entry_by_NID(name, attribute, V_ASN1_IA5STRING, bytes, -1, -1, 0), 1);
  };
  add(NID_commonName, "alice");
  add(NID_pkcs9_emailAddress, email);
  return subject_of(*certificate);
}

TEST(Subject, an_attribute_without_a_keyword_is_its_oid_and_its_der_encoding) {
  EXPECT_EQ(subject_with_email("a@b"), "1.2.840.113549.1.9.1=#1603614062,CN=alice");
}

TEST(Subject, the_length_of_a_value_has_its_shortest_encoding) {
  const std::pair<std::size_t, std::string> lengths[] = {
      {127, "7f"}, {128, "8180"}, {255, "81ff"}, {256, "820100"}};
  for (const auto& [size, encoded] : lengths) {
    EXPECT_EQ(subject_with_email(std::string(size, 'f')),
              "1.2.840.113549.1.9.1=#16" + encoded + std::string(2 * size, '6') + ",CN=alice");
  }
}

}  // namespace subject_test
}  // namespace cairn::security
