// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <cairn/config/placeholders.hpp>

#include "testing.hpp"

namespace cairn::config {
namespace placeholders_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const std::string provider_package = "org.apache.kafka.common.config.provider.";

/// Settings with Kafka's three providers, named as in its documentation.
testing::Pairs with_providers(testing::Pairs more) {
  testing::Pairs all = {
      {"config.providers", "env,file,dir"},
      {"config.providers.env.class", provider_package + "EnvVarConfigProvider"},
      {"config.providers.env.param.allowlist.pattern", "^(VOLUME|ID)"},
      {"config.providers.file.class", provider_package + "FileConfigProvider"},
      {"config.providers.file.param.allowed.paths", "/run/secrets,/etc/kafka"},
      {"config.providers.dir.class", provider_package + "DirectoryConfigProvider"}};
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

const std::vector<std::pair<std::string, std::string>> variables = {
    {"VOLUME", "/data"}, {"ID", "3"}, {"OTHER", "x"}};

/// The resolved value, or the reported problem.
std::string replaced(std::string_view key, std::string value) {
  Problems problems;
  auto settings =
      testing::settings(with_providers({{std::string(key), std::move(value)}}), problems);
  Surroundings surroundings{.environment = variables, .files = {}};
  surroundings.files["/etc/kafka/node.properties"] = "id=7\nid = 8\nrack=r\\u00e4\n";
  surroundings.files["/run/ids/rack"] = "r1\n";
  surroundings.files["/run/ids/gone"] = invalid("the file cannot be read: no such file");
  replace_placeholders(settings, surroundings, problems);
  if (!problems.empty()) return problems.front();
  return settings.find(key)->value;
}

}  // namespace placeholders_test

using namespace placeholders_test;

TEST(Placeholders, stand_for_what_kafkas_providers_find) {
  EXPECT_EQ(replaced("log.dirs", "${env:VOLUME}/a,${env:VOLUME}/b"), "/data/a,/data/b");
  EXPECT_EQ(replaced("node.id", "${file:/etc/kafka/node.properties:id}"), "8");
  EXPECT_EQ(replaced("broker.rack", "${file:/etc/kafka/node.properties:rack}"), "r\xc3\xa4");
  EXPECT_EQ(replaced("broker.rack", "${dir:/run/ids:rack}"), "r1");
}

TEST(Placeholders, that_are_unresolved_are_reported_with_their_location) {
  EXPECT_EQ(replaced("log.dirs", "${env:VOLUMES}"),
            "cairn.yaml:7: log.dirs: ${env:VOLUMES}: the environment variable VOLUMES is not set");
  const auto why = [](std::string value) { return replaced("broker.rack", std::move(value)); };
  EXPECT_THAT(why("${env:OTHER}"),
              HasSubstr("param.allowlist.pattern does not allow this variable"));
  EXPECT_THAT(why("${env:VOLUME:/data}"), HasSubstr("use ${env:VOLUME}"));
  EXPECT_THAT(why("${file:/etc/kafka/node.properties:ids}"), HasSubstr("has no key ids"));
  EXPECT_THAT(why("${file:/etc/kafka/../passwd:x}"),
              HasSubstr("param.allowed.paths does not allow /etc/kafka/../passwd"));
  EXPECT_THAT(why("${file:/etc/kafkas/x:x}"), HasSubstr("does not allow"));
  EXPECT_THAT(why("${dir:/run/ids:gone}"), HasSubstr("no such file"));
  EXPECT_THAT(why("${vault:a:b}"), HasSubstr("config.providers does not list vault"));
}

TEST(Placeholders, of_keys_without_effect_may_stay) {
  const std::string value = "${vault:secret/broker:password}";
  EXPECT_EQ(replaced("sasl.oauthbearer.assertion.private.key.passphrase", value), value);
}

TEST(Placeholders, say_which_files_are_to_be_read) {
  Problems problems;
  const auto settings = testing::settings(
      with_providers({{"node.id", "${file:/etc/kafka/n:id}"},
                      {"broker.rack", "${dir:/run/ids:a}-${dir:/run/ids:b}-${env:ID}"},
                      {"log.dirs", "${file:/etc/passwd:x}"}}),
      problems);
  EXPECT_THAT(problems, IsEmpty());
  EXPECT_THAT(files_referred_to(settings), ElementsAre("/run/ids/a", "/run/ids/b", "/etc/kafka/n"))
      << "and not what allowed.paths keeps out";
}

TEST(Placeholders, keep_what_they_stand_for_out_of_problems) {
  Problems problems;
  auto settings = testing::settings(with_providers({{"node.id", "${env:VOLUME}"}}), problems);
  replace_placeholders(settings, {.environment = variables, .files = {}}, problems);
  EXPECT_THAT(problems, IsEmpty());
  EXPECT_THAT(settings.check_values(),
              ElementsAre(HasSubstr("node.id = \"${env:VOLUME}\": Not a number of type INT")));
}

TEST(Placeholders, of_templates_are_known_by_their_brackets) {
  for (const std::string_view whole :
       {"${HOME}", "$(POD_NAME)", "$HOME", "{{ inventory_hostname }}", "@NODE_ID@", "%DATA%",
        "<your-host>"}) {
    EXPECT_EQ(find_placeholder("PLAINTEXT://" + std::string(whole) + ":9092"), whole);
  }
  for (const std::string_view plain :
       {"1@kafka-1:9093,2@kafka-2:9093", "/data/50%", "a<b", "$1", "{a}", "", "100%,@,$"}) {
    EXPECT_EQ(find_placeholder(plain), "") << plain;
  }
}

}  // namespace cairn::config
