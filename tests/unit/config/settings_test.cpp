// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <iterator>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/config/settings.hpp>

namespace cairn::config {
namespace settings_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

std::vector<std::string> lines(const std::vector<Setting>& settings) {
  std::vector<std::string> out;
  for (const auto& each : settings) out.push_back(each.key + "=" + each.value + " @" + each.where);
  return out;
}

std::vector<std::string> yaml(std::string_view text, Problems& problems) {
  return lines(parse_yaml(text, "c.yaml", problems));
}

using Variables = std::vector<std::pair<std::string, std::string>>;

std::vector<std::string> environment(const Variables& variables) {
  return lines(parse_environment(variables));
}

std::vector<std::string> properties(std::string_view text) {
  Problems problems;
  auto out = lines(parse_properties(text, "s.properties", problems));
  EXPECT_THAT(problems, IsEmpty());
  return out;
}

Problems added(std::vector<Setting> layer) {
  Problems problems;
  StaticConfig config;
  config.add(std::move(layer), problems);
  std::ranges::move(config.check_values(), std::back_inserter(problems));
  return problems;
}

Problems added(std::string key, std::string value) {
  return added({{.key = std::move(key),
                 .value = std::move(value),
                 .origin = Origin::file,
                 .where = "c.yaml:1"}});
}

}  // namespace settings_test

using namespace settings_test;

TEST(Yaml, reads_flat_keys_and_remembers_their_lines) {
  Problems problems;
  EXPECT_THAT(yaml("# a node\nnode.id: 1\n\nlog.dirs: \"/a\"\n", problems),
              ElementsAre("node.id=1 @c.yaml:2", "log.dirs=/a @c.yaml:4"));
  EXPECT_THAT(problems, IsEmpty());
}

TEST(Yaml, joins_sequences_with_commas) {
  Problems problems;
  EXPECT_THAT(yaml("log.dirs: [/a, /b]\nprocess.roles:\n  - broker\n  - controller\n", problems),
              ElementsAre("log.dirs=/a,/b @c.yaml:1", "process.roles=broker,controller @c.yaml:2"));
}

TEST(Yaml, of_nothing_is_nothing) {
  Problems problems;
  EXPECT_THAT(yaml("", problems), IsEmpty());
  EXPECT_THAT(yaml("# only a comment\n", problems), IsEmpty());
  EXPECT_THAT(problems, IsEmpty());
}

TEST(Yaml, says_how_a_nested_map_is_written) {
  Problems problems;
  yaml("node.id: 1\nlog:\n  dirs: /a\n", problems);
  EXPECT_THAT(problems, ElementsAre("c.yaml:2: log is a nested map, but keys must be flat as in "
                                    "Kafka: write \"log.dirs: ...\" on a separate line"));
}

TEST(Yaml, refuses_a_key_that_stands_twice) {
  Problems problems;
  yaml("node.id: 1\nnode.id: 2\n", problems);
  EXPECT_THAT(problems, ElementsAre("c.yaml:2: node.id is set twice; remove one of them"));
}

TEST(Yaml, that_is_none_is_one_line_with_its_place) {
  Problems problems;
  yaml("node.id: 1\nlog.dirs: [\n", problems);
  EXPECT_THAT(problems, ElementsAre(HasSubstr("invalid YAML")));
  problems.clear();
  yaml("just words", problems);
  EXPECT_THAT(problems, ElementsAre(HasSubstr("expected \"key: value\" lines")));
}

TEST(Properties, end_a_key_at_equals_colon_or_blank) {
  EXPECT_THAT(properties("a=1\nb : 2\nc 3\nd\n"),
              ElementsAre("a=1 @s.properties:1", "b=2 @s.properties:2", "c=3 @s.properties:3",
                          "d= @s.properties:4"));
}

TEST(Properties, skip_comments_and_blank_lines) {
  EXPECT_THAT(properties("# x\n! y\n\n   \n  a=1\r\n"), ElementsAre("a=1 @s.properties:5"));
}

TEST(Properties, continue_lines_and_count_from_the_first) {
  EXPECT_THAT(
      properties("a=1,\\\n   2,\\\n   3\nb=x\\\\\nc=y"),
      ElementsAre("a=1,2,3 @s.properties:1", "b=x\\ @s.properties:4", "c=y @s.properties:5"));
}

TEST(Properties, undo_escapes) {
  EXPECT_THAT(properties("a\\=b=t\\tn\\u00e4\\ud83d\\ude00\\q"),
              ElementsAre("a=b=t\tn\xc3\xa4\xf0\x9f\x98\x80q @s.properties:1"));
}

TEST(Properties, refuse_a_broken_unicode_escape) {
  Problems problems;
  EXPECT_THAT(parse_properties("a=\\u12", "s.properties", problems), IsEmpty());
  EXPECT_THAT(problems, ElementsAre("s.properties:1: \\u needs four hexadecimal digits"));
}

TEST(Yaml, has_lines_that_end_with_a_carriage_return) {
  Problems problems;
  for (const std::string end : {"\r", "\r\n"}) {
    EXPECT_THAT(yaml(fmt::format("# a node{0}node.id: 1{0}log.dirs: /a{0}", end), problems),
                ElementsAre("node.id=1 @c.yaml:2", "log.dirs=/a @c.yaml:3"));
  }
  EXPECT_THAT(problems, IsEmpty());
}

TEST(Yaml, tells_of_tabs_and_of_missing_blanks) {
  Problems problems;
  EXPECT_THAT(yaml("node.id:\t1\n\t\nlog.dirs: /a\t# b\n", problems),
              ElementsAre("node.id=1 @c.yaml:1", "log.dirs=/a @c.yaml:3"));
  EXPECT_THAT(problems, IsEmpty());
  yaml("node.id: 1\n\tlog.dirs: /a\n", problems);
  yaml("node.id:1\nlog.dirs: /a\n", problems);
  EXPECT_THAT(problems, ElementsAre(HasSubstr("c.yaml:2: the line is indented with a tab"),
                                    HasSubstr("a space follows each key's colon")));
}

TEST(Yaml, is_one_document) {
  Problems problems;
  EXPECT_THAT(yaml("---\nnode.id: 1\n...\n---\n# nothing\n", problems),
              ElementsAre("node.id=1 @c.yaml:2"));
  EXPECT_THAT(problems, IsEmpty());
  yaml("node.id: 1\n---\nnum.partitions: 5\n", problems);
  yaml("node.id: 1\n...\nnum.partitions: 5\n", problems);
  EXPECT_THAT(problems, ElementsAre(HasSubstr("c.yaml:3: a second YAML document begins here"),
                                    HasSubstr("c.yaml:3: a second YAML document begins here")));
}

TEST(Files, are_read_as_editors_save_them) {
  using namespace std::string_view_literals;
  Problems problems;
  for (const std::string_view text :
       {"node.id=1"sv, "\xef\xbb\xbfnode.id=1"sv, "\xff\xfen\0o\0d\0e\0.\0i\0d\0=\0001\0"sv,
        "\0n\0o\0d\0e\0.\0i\0d\0=\0001"sv}) {
    EXPECT_THAT(lines(parse_file(text, "s.properties", problems)),
                ElementsAre("node.id=1 @s.properties:1"));
  }
  EXPECT_THAT(problems, IsEmpty());
}

TEST(Files, hold_a_key) {
  for (const std::string_view text : {"", "\n\n", "# node.id: 1\n"}) {
    for (const std::string_view name : {"s.properties", "c.yaml"}) {
      Problems problems;
      parse_file(text, name, problems);
      EXPECT_THAT(problems, ElementsAre(HasSubstr("contains no settings")));
    }
  }
}

TEST(Files, are_properties_by_their_name) {
  Problems problems;
  EXPECT_THAT(lines(parse_file("a=1", "server.properties", problems)),
              ElementsAre("a=1 @server.properties:1"));
  EXPECT_THAT(lines(parse_file("a=1", "SERVER.PROPERTIES", problems)),
              ElementsAre("a=1 @SERVER.PROPERTIES:1"));
  EXPECT_THAT(lines(parse_file("a: 1", "server.conf", problems)),
              ElementsAre("a=1 @server.conf:1"));
}

TEST(Environment, names_keys_as_the_container_image_does) {
  const std::vector<std::pair<std::string, std::string>> variables = {
      {"PATH", "/bin"},
      {"KAFKA_LOG_DIRS", "/a"},
      {"KAFKA_LISTENER_NAME_A__B_SCRAM___SHA_X", "1"},
      {"KAFKA_HEAP_OPTS", "-Xmx1G"},
      {"KAFKA_PORT_9092_TCP", "tcp://10.0.0.1:9092"}};
  EXPECT_THAT(environment(variables),
              ElementsAre("listener.name.a_b.scram-sha.x=1 @KAFKA_LISTENER_NAME_A__B_SCRAM___SHA_X",
                          "log.dirs=/a @KAFKA_LOG_DIRS"));
}

TEST(Environment, passes_over_the_links_of_services_around) {
  const std::vector<std::pair<std::string, std::string>> links = {
      {"KAFKA_SERVICE_HOST", "10.0.0.1"},
      {"KAFKA_SERVICE_PORT", "9092"},
      {"KAFKA_PORT", "tcp://10.0.0.1:9092"},
      {"KAFKA_PORT_9092_TCP", "tcp://10.0.0.1:9092"},
      {"KAFKA_PORT_9092_TCP_ADDR", "10.0.0.1"},
      {"KAFKA_PORT_9092_TCP_PORT", "9092"},
      {"KAFKA_PORT_9092_TCP_PROTO", "tcp"},
      {"KAFKA_HEADLESS_SERVICE_HOST", "10.0.0.1"},
      {"KAFKA_HEADLESS_SERVICE_PORT", "9092"},
      {"KAFKA_HEADLESS_SERVICE_PORT_TCP_CLIENT", "9092"},
      {"KAFKA_HEADLESS_PORT", "tcp://10.0.0.1:9092"},
      {"KAFKA_UI_PORT_8080_TCP_ADDR", "10.0.0.2"},
      {"KAFKA_DNS_PORT_53_UDP", "udp://10.0.0.2:53"}};
  EXPECT_THAT(environment(links), IsEmpty());
  const std::vector<std::pair<std::string, std::string>> other = {{"KAFKA_NO_SUCH_PORT", "9092"}};
  EXPECT_THAT(environment(other), ElementsAre("no.such.port=9092 @KAFKA_NO_SUCH_PORT"));
}

TEST(Environment, takes_the_names_of_bitnamis_image) {
  EXPECT_THAT(environment({{"KAFKA_CFG_NODE_ID", "2"},
                           {"KAFKA_CFG_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS", "PLAIN"}}),
              ElementsAre("listener.name.sasl_ssl.sasl.enabled.mechanisms=PLAIN "
                          "@KAFKA_CFG_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS",
                          "node.id=2 @KAFKA_CFG_NODE_ID"));
}

TEST(Environment, prefers_apaches_name_of_a_key_and_tells_of_the_other) {
  Problems problems;
  StaticConfig config;
  const Variables variables = {{"KAFKA_BROKER_RACK", "a"},
                               {"KAFKA_CFG_BROKER_RACK", "b"},
                               {"KAFKA_NODE_ID", "1"},
                               {"KAFKA_CFG_NODE_ID", "1"}};
  config.add(parse_environment(variables), problems);
  EXPECT_EQ(config.find("broker.rack")->value, "a");
  EXPECT_THAT(config.passed_over(),
              ElementsAre(Pair("KAFKA_CFG_BROKER_RACK",
                               "KAFKA_CFG_BROKER_RACK: overridden by KAFKA_BROKER_RACK, which sets "
                               "broker.rack to a different value")));
}

TEST(Overrides, are_key_and_value) {
  Problems problems;
  const std::vector<std::string> arguments = {"node.id=7", "broker.rack=a=b", "node.id", "=x"};
  EXPECT_THAT(lines(parse_overrides(arguments, problems)),
              ElementsAre("node.id=7 @--override", "broker.rack=a=b @--override"));
  EXPECT_EQ(problems.size(), 2u);
  EXPECT_THAT(problems[0], HasSubstr("expected --override key=value"));
}

TEST(StaticConfig, lets_the_stronger_origin_win_in_any_order) {
  Problems problems;
  StaticConfig config;
  const auto setting = [](std::string value, Origin origin) {
    return Setting{
        .key = "num.partitions", .value = std::move(value), .origin = origin, .where = ""};
  };
  config.add({setting("1", Origin::command_line)}, problems);
  config.add({setting("2", Origin::environment), setting("3", Origin::file)}, problems);
  EXPECT_EQ(config.find("num.partitions")->value, "1");
  StaticConfig file_only;
  file_only.add({setting("3", Origin::file), setting("4", Origin::file)}, problems);
  EXPECT_EQ(file_only.find("num.partitions")->value, "4");
  EXPECT_EQ(file_only.find("log.dirs"), nullptr);
}

TEST(StaticConfig, looks_only_at_the_value_that_wins) {
  const auto setting = [](std::string value, Origin origin) {
    return Setting{.key = "node.id", .value = std::move(value), .origin = origin, .where = "x"};
  };
  EXPECT_THAT(added({setting("@NODE_ID@", Origin::file), setting("3", Origin::file)}), IsEmpty());
  EXPECT_THAT(added({setting("3", Origin::environment), setting("@NODE_ID@", Origin::file)}),
              IsEmpty());
  EXPECT_THAT(
      added({setting("@NODE_ID@", Origin::file)}),
      ElementsAre(
          "x: node.id: the placeholder @NODE_ID@ was not replaced; replace it with the value"));
}

/// Docker takes the quotes of an --env-file to the letter.
TEST(StaticConfig, wants_no_quotes_that_nobody_takes_off) {
  EXPECT_THAT(added("log.dirs", "\"/data\""),
              ElementsAre(HasSubstr("the quotes in \"/data\" would be part of the value")));
  EXPECT_THAT(added("log.dirs", "/data\xc2\xa0"), ElementsAre(HasSubstr("no-break space")));
  EXPECT_THAT(added("ssl.key.password", "\"a\""), IsEmpty());
}

TEST(StaticConfig, wants_utf8) {
  EXPECT_THAT(added("log.dirs", "/data/m\xfcller"),
              ElementsAre("c.yaml:1: log.dirs: byte 8 of the value, 0xfc, is not UTF-8; save it as "
                          "UTF-8"));
}

TEST(StaticConfig, names_the_nearest_key_of_an_unknown_one) {
  EXPECT_THAT(
      added("log.dir.s", "/a"),
      ElementsAre("c.yaml:1: log.dir.s is not a configuration key; did you mean log.dirs?"));
}

TEST(StaticConfig, passes_over_unknown_keys_where_kafka_does) {
  Problems problems;
  StaticConfig config;
  const std::vector<std::pair<std::string, std::string>> shell = {{"KAFKA_BROKERS", "a:9092"},
                                                                  {"KAFKA_NUM_PARTITIONS", "many"}};
  config.add(parse_properties("log.dir.s=/a\nplugin.of.ours=1\n", "s.properties", problems),
             problems);
  config.add(parse_environment(shell), problems);
  EXPECT_THAT(problems, IsEmpty());
  EXPECT_THAT(config.check_values(), ElementsAre(HasSubstr("KAFKA_NUM_PARTITIONS")));
  EXPECT_THAT(
      config.passed_over(),
      ElementsAre(Pair("brokers", HasSubstr("KAFKA_BROKERS: brokers is not a configuration key")),
                  Pair("log.dir.s", HasSubstr("s.properties:1: log.dir.s is not a configuration "
                                              "key; did you mean log.dirs?")),
                  Pair("plugin.of.ours", HasSubstr("s.properties:2"))));
}

TEST(StaticConfig, says_what_has_replaced_a_key_of_old_files) {
  EXPECT_THAT(added("port", "9092"),
              ElementsAre("c.yaml:1: port has been removed from Kafka; use listeners"));
  EXPECT_THAT(
      added("log.message.format.version", "2.8"),
      ElementsAre("c.yaml:1: log.message.format.version has been removed from Kafka; remove it"));
}

TEST(StaticConfig, names_the_broker_key_of_a_topic_key) {
  EXPECT_THAT(added("retention.ms", "1"),
              ElementsAre("c.yaml:1: retention.ms is not a configuration key for nodes; it is a "
                          "topic configuration, whose default is set by log.retention.ms"));
}

TEST(StaticConfig, says_which_keys_are_not_a_listeners_own) {
  EXPECT_THAT(added("listener.name.plaintext.num.partitions", "3"),
              ElementsAre("c.yaml:1: listener.name.plaintext.num.partitions: num.partitions cannot "
                          "be set per listener; set it without the prefix"));
  EXPECT_THAT(added("listener.name.plaintext.max.connections", "3"), IsEmpty());
}

TEST(StaticConfig, collects_every_problem) {
  EXPECT_EQ(added({{.key = "nonsense.key.of.ours", .value = "1", .where = "a"},
                   {.key = "node.id", .value = "x", .where = "b"},
                   {.key = "num.partitions", .value = "0", .where = "c"}})
                .size(),
            3u);
}

TEST(StaticConfig, says_what_a_value_must_be) {
  EXPECT_THAT(
      added("num.partitions", "many"),
      ElementsAre(
          "c.yaml:1: num.partitions = \"many\": Not a number of type INT; use a whole number"));
  EXPECT_THAT(
      added("num.partitions", "0"),
      ElementsAre(
          "c.yaml:1: num.partitions = \"0\": Value must be at least 1; use a whole number"));
  EXPECT_THAT(added("delete.topic.enable", "yes"),
              ElementsAre("c.yaml:1: delete.topic.enable = \"yes\": Expected value to be either "
                          "true or false; use true or false"));
  EXPECT_THAT(added("compression.type", "rar"), ElementsAre(HasSubstr("String must be one of: ")));
}

TEST(StaticConfig, turns_units_into_the_number_to_write) {
  EXPECT_THAT(added("log.retention.ms", "7d"),
              ElementsAre(HasSubstr("units are not accepted, as in Kafka: use 604800000")));
  EXPECT_THAT(added("log.retention.hours", "7d"), ElementsAre(HasSubstr("use 168")));
  EXPECT_THAT(added("log.segment.bytes", "512 MB"), ElementsAre(HasSubstr("use 536870912")));
}

TEST(StaticConfig, keeps_secrets_out_of_problems) {
  EXPECT_THAT(added("ssl.keystore.pasword", "hunter2"), ElementsAre(Not(HasSubstr("hunter2"))));
}

}  // namespace cairn::config
