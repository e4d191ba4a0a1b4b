// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/security/jaas.hpp>
#include <cairn/security/principal_rules.hpp>

namespace cairn::security {

TEST(Jaas, reads_the_lines_that_people_have) {
  const auto entries = parse_jaas(
      "org.apache.kafka.common.security.plain.PlainLoginModule required \\\n username=\"admin\" "
      "password='a\"b' user_admin=plain ;");
  ASSERT_FALSE(entries) << "a backslash that nothing took away is no option";
  const auto good = parse_jaas(
      "org.apache.kafka.common.security.plain.PlainLoginModule required\n  username=\"admin\"\n"
      "  password='a\"b' user_admin=plain user_x=\"say \\\"hi\\\";\" ; // the end");
  ASSERT_TRUE(good) << good.error();
  ASSERT_EQ(good->size(), 1u);
  EXPECT_EQ(good->front().option("username"), "admin");
  EXPECT_EQ(good->front().option("password"), "a\"b");
  EXPECT_EQ(good->front().option("user_admin"), "plain");
  EXPECT_EQ(good->front().option("user_x"), "say \"hi\";");
  EXPECT_EQ(good->front().option("user_y"), "");
}

TEST(Jaas, says_what_is_missing_and_quotes_no_value) {
  const auto why = [](std::string_view text) {
    const auto entries = parse_jaas(text);
    return entries ? "nothing" : entries.error();
  };
  EXPECT_EQ(why("a.B required password=\"geheim\""), "an entry must end with a semicolon");
  EXPECT_EQ(why("a.B required password=\"geheim;"), "a value has no closing quotation mark");
  EXPECT_EQ(why("a.B password=\"geheim\";"), "'required' must follow a.B");
  EXPECT_FALSE(why(R"(a.B required password="ab"S3CRET;)").contains("S3CRET"));
  EXPECT_EQ(why("a.B required password;"), "password has no value; use password=\"...\"");
  EXPECT_EQ(why(""), "an entry must begin with the name of a login module");
}

TEST(Jaas, reads_a_file_with_sections) {
  const auto file = parse_jaas_file(
      "\xef\xbb\xbf/* brokers */ KafkaServer {\r\n a.B required user_a=\"1\";\r\n c.D "
      "required;\r\n};\r\n"
      "Client { e.F required; };\r\n");
  ASSERT_TRUE(file) << file.error();
  EXPECT_EQ(file->at("KafkaServer").size(), 2u);
  EXPECT_EQ(file->at("KafkaServer").front().option("user_a"), "1");
  EXPECT_EQ(file->at("Client").size(), 1u);
  EXPECT_FALSE(parse_jaas_file("KafkaServer { a.B required;"));
  EXPECT_FALSE(parse_jaas_file("a.B required;"));
}

std::string name_by(std::string_view rules, std::string_view subject) {
  const auto parsed = PrincipalRules::parse(rules);
  if (!parsed) return std::string("bad rules: ") + parsed.error().message();
  return parsed->name_of(subject).value_or("no rule fits");
}

TEST(PrincipalRules, have_javas_patterns_and_letter_case) {
  EXPECT_EQ(name_by("RULE:^CN=(.*)$/$1/L", "CN=JÖRG"), "jörg");
  EXPECT_EQ(name_by("RULE:^CN=(?!root)(?<name>[^,]+).*$/$1/", "CN=alice,O=x"), "alice");
  EXPECT_EQ(name_by("RULE:^CN=(?!root)([^,]+).*$/$1/", "CN=root,O=x"), "no rule fits");
}

TEST(PrincipalRules, map_as_kafka_does) {
  constexpr std::string_view subject = "CN=kafka1,OU=Servers,O=Example,C=DE";
  EXPECT_EQ(name_by("DEFAULT", subject), subject);
  EXPECT_EQ(name_by("RULE:^CN=(.*?),OU=Servers.*$/$1/L, DEFAULT", "CN=Kafka1,OU=Servers,O=x"),
            "kafka1");
  EXPECT_EQ(name_by("RULE:^CN=([^,]+),.*$/$1/U", subject), "KAFKA1");
  EXPECT_EQ(name_by("RULE:^CN=(.*?),OU=(.*?),.*$/$2-$1/,DEFAULT", subject), "Servers-kafka1");
  EXPECT_EQ(name_by("RULE:^OU=.*$/x/", subject), "no rule fits");
  EXPECT_EQ(name_by("", subject), "no rule fits");
  EXPECT_EQ(name_by("RULE:^CN=(\\w+).*$/$13/", subject), "kafka13");
  EXPECT_EQ(name_by("RULE:^CN=(a)\\/b$/$4/", "CN=a/b"), "$4");
  EXPECT_EQ(name_by("RULE:^CN=.*$/$1/,DEFAULT", "CN=a"), "no rule fits");
}

/// Java's replaceAll() finds an empty match at the end, too.
TEST(PrincipalRules, replace_every_match) { EXPECT_EQ(name_by("RULE:.*/a/", "CN=x"), "aa"); }

TEST(PrincipalRules, refuse_what_is_no_rule) {
  EXPECT_TRUE(name_by("RULE:abc", "x").starts_with("bad rules"));
  EXPECT_TRUE(name_by("RULE:(/x/", "x").starts_with("bad rules"));
  EXPECT_TRUE(name_by("rule:a/b/", "x").starts_with("bad rules"));
  EXPECT_TRUE(name_by("DEFAULTS", "x").starts_with("bad rules"));
}

}  // namespace cairn::security
