// SPDX-License-Identifier: Apache-2.0
// Tests the mapping of Kerberos principals, and the options of a Krb5LoginModule.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/security/kerberos.hpp>

namespace cairn::security {
namespace kerberos_test {

using ::testing::HasSubstr;

std::string user(std::string_view rules, std::string_view principal) {
  return KerberosNames::parse(rules)->user_of(principal, "HOME").value_or("(none)");
}

TEST(KerberosNames, are_the_first_component_in_the_default_realm_alone) {
  EXPECT_EQ(user("DEFAULT", "alice@HOME"), "alice");
  EXPECT_EQ(user("DEFAULT", "kafka/node1@HOME"), "kafka");
  for (const char* other :
       {"alice@AWAY", "alice", "@HOME", "a/b/c@HOME", "admin\\@AWAY@HOME", "admin\\/x@HOME"}) {
    EXPECT_EQ(user("DEFAULT", other), "(none)") << other;
  }
}

TEST(KerberosNames, follow_the_first_rule_that_fits) {
  constexpr std::string_view rules =
      "RULE:[1:$1@$0](.*@AWAY)s/@.*///L, RULE:[2:$1-$2](app-.*)s/a/o/g/U,RULE:[2:$2]s/e/3/,DEFAULT";
  EXPECT_EQ(user(rules, "Alice@AWAY"), "alice");
  EXPECT_EQ(user(rules, "app/java@HOME"), "OPP-JOVO");
  EXPECT_EQ(user(rules, "x/eve@ELSEWHERE"), "3ve");
  EXPECT_EQ(user(rules, "Bob@HOME"), "Bob");
  EXPECT_EQ(user(rules, "bob@AWAYS"), "(none)") << "a pattern has to fit the whole";
  EXPECT_EQ(user("RULE:[1:$1@$0],DEFAULT", "bob@HOME"), "(none)") << "it is no simple name";
}

TEST(KerberosNames, refuse_what_is_no_rule) {
  for (const char* rules :
       {"default", "RULE:[1:$1", "RULE:[3:$1]", "RULE:[1:$2]", "RULE:[1:$]", "RULE:[1:$1](a",
        "RULE:[1:$1]([)", "RULE:[1:$1]s/a/", "RULE:[1:$1]DEFAULT"}) {
    EXPECT_FALSE(KerberosNames::parse(rules)) << rules;
  }
}

TEST(KerberosSettings, say_what_is_missing) {
  const Keys none = [](std::string_view) { return std::nullopt; };
  const auto entry = [](std::string_view options) {
    return parse_jaas(fmt::format("a.Krb5LoginModule required {};", options))->front();
  };
  EXPECT_THAT(read_kerberos_rules(none, {}).error().message(), HasSubstr("keyTab"));
  EXPECT_EQ(read_kerberos_rules(none, entry(R"(keyTab="file:///k" principal="*")"))->keytab, "/k");
  EXPECT_THAT(read_kerberos_login(none, entry(R"(keyTab="/k")")).error(), HasSubstr("useKeyTab"));
  EXPECT_THAT(read_kerberos_login(none, entry("useTicketCache=true")).error(),
              HasSubstr("service.name"));
  EXPECT_EQ(
      read_kerberos_login(none, entry(R"(useKeyTab=true keyTab="/k" serviceName=kafka)"))->service,
      "kafka");
}

}  // namespace kerberos_test
}  // namespace cairn::security
