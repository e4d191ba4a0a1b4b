// SPDX-License-Identifier: Apache-2.0
// The security variables of Kafka's container images, as the keys that they become.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/security/image_variables.hpp>
#include <cairn/security/node_settings.hpp>

namespace cairn::security {
namespace image_variables_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct ImageVariables : ::testing::Test {
  void with_listeners(const std::string& protocol) {
    container.environment = {
        {"KAFKA_CFG_LISTENERS", "CLIENT://:9092,INTERNAL://:9094,CONTROLLER://:9093"},
        {"KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
        {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL"},
        {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
         "CLIENT:" + protocol + ",INTERNAL:" + protocol + ",CONTROLLER:" + protocol}};
  }
  void translate(const Environment& more) {
    Container all = container;
    all.environment.insert(all.environment.end(), more.begin(), more.end());
    settings = {};
    problems.clear();
    settings.add(config::parse_environment(without_image_variables(all.environment)), problems);
    apply_image_variables(all, settings, problems);
  }
  std::string value(std::string_view key) const {
    return settings.contains(key) ? settings.find(key)->value : "(unset)";
  }
  LoginRules rules_of(const std::string& listener) const {
    const auto server = config::make_server_config(settings, "/data");
    if (!server) ADD_FAILURE() << server.error().front();
    return read_login_rules(server.value(), listener, config::SecurityProtocol::sasl_ssl).value();
  }
  std::vector<std::string> plain_users_of(const std::string& listener) const {
    std::vector<std::string> names;
    for (const auto& [name, password] : rules_of(listener).plain_users) names.push_back(name);
    return names;
  }

  Container container;
  config::StaticConfig settings;
  config::Problems problems;
};

TEST_F(ImageVariables, require_client_certificates_as_bitnami_does) {
  with_listeners("SSL");
  container.files["/bitnami/kafka/config/certs/kafka.truststore.jks"] = "";
  translate({});
  EXPECT_EQ(value("ssl.client.auth"), "required");
  translate({{"KAFKA_TLS_CLIENT_AUTH", "none"}, {"KAFKA_TLS_CLIENT_CLIENT_AUTH", "required"}});
  EXPECT_EQ(value("ssl.client.auth"), "none");
  EXPECT_EQ(value("listener.name.client.ssl.client.auth"), "required");
  EXPECT_THAT(problems, IsEmpty());
  translate({{"KAFKA_TLS_CLIENT_AUTH", "required"}, {"KAFKA_CFG_SSL_CLIENT_AUTH", "none"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("remove one of them")));
  container.files.clear();
  translate({});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("KAFKA_TLS_CLIENT_AUTH=none")));
}

TEST_F(ImageVariables, find_stores_and_their_passwords) {
  container.files = {{"/opt/bitnami/kafka/config/certs/kafka.keystore.pem", "chain\n"},
                     {"/opt/bitnami/kafka/config/certs/kafka.keystore.key", "key\n"},
                     {"/etc/kafka/secrets/word", "\xEF\xBB\xBFsecret\r\n"}};
  translate({{"KAFKA_TLS_TYPE", "PEM"},
             {"KAFKA_SSL_TRUSTSTORE_FILENAME", "trust.jks"},
             {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "word"}});
  EXPECT_EQ(value("ssl.keystore.certificate.chain"), "chain");
  EXPECT_EQ(value("ssl.keystore.key"), "key");
  EXPECT_EQ(value("ssl.truststore.location"), "/etc/kafka/secrets/trust.jks");
  EXPECT_EQ(value("ssl.truststore.password"), "secret");
  translate({{"KAFKA_SSL_KEY_CREDENTIALS", "absent"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("/etc/kafka/secrets/absent")));
}

TEST_F(ImageVariables, give_each_listener_its_own_users) {
  with_listeners("SASL_PLAINTEXT");
  translate({{"KAFKA_CLIENT_USERS", "a,b"},
             {"KAFKA_CLIENT_PASSWORDS", "c\"d,e"},
             {"KAFKA_INTER_BROKER_USER", "broker"},
             {"KAFKA_INTER_BROKER_PASSWORD", "f"},
             {"KAFKA_CONTROLLER_PASSWORD", "g"}});
  ASSERT_THAT(problems, IsEmpty());
  EXPECT_EQ(value("sasl.enabled.mechanisms"), "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  EXPECT_THAT(plain_users_of("CLIENT"), ElementsAre("a", "b"));
  EXPECT_THAT(plain_users_of("INTERNAL"), ElementsAre("a", "b", "broker"));
  EXPECT_THAT(plain_users_of("CONTROLLER"), ElementsAre("controller_user"));
  EXPECT_EQ(rules_of("CLIENT").plain_users.at("a").value, "c\"d");
  EXPECT_EQ(rules_of("CLIENT").initial_users.size(), 2u);
  EXPECT_EQ(rules_of("CONTROLLER").allowed_users, std::vector<std::string>{});
}

TEST_F(ImageVariables, never_use_a_clients_login_for_controllers) {
  with_listeners("SASL_PLAINTEXT");
  translate({{"KAFKA_CLIENT_USERS", "a"}, {"KAFKA_CLIENT_PASSWORDS", "b"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("KAFKA_CONTROLLER_PASSWORD")));
}

TEST_F(ImageVariables, stop_the_start_if_one_about_security_is_unknown) {
  translate({{"KAFKA_SSL_CLIENT_AUHT", "required"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("KAFKA_SSL_CLIENT_AUHT")));
  translate({{"KAFKA_TLS_SOMETHING", "yes"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("KAFKA_TLS_SOMETHING")));
  translate({{"ALLOW_PLAINTEXT_LISTENER", "no"}});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("PLAINTEXT")));
  translate({{"KAFKA_SOMETHING_ELSE", "1"}, {"KAFKA_SASL_MECHANISM", "PLAIN"}});
  EXPECT_THAT(problems, IsEmpty());
}

TEST_F(ImageVariables, are_not_unknown_if_they_fill_a_placeholder) {
  container.environment = {{"KAFKA_SSL_SECRET_WORD", "secret"},
                           {"KAFKA_SSL_KEY_PASSWORD", "${env:KAFKA_SSL_SECRET_WORD}"}};
  settings.add(config::parse_environment(container.environment), problems);
  settings.fill_in("ssl.key.password", "secret");
  apply_image_variables(container, settings, problems);
  EXPECT_THAT(problems, IsEmpty());
  translate({});
  EXPECT_THAT(problems, ElementsAre(HasSubstr("remove KAFKA_SSL_SECRET_WORD")));
}

TEST_F(ImageVariables, cause_a_warning_if_no_listener_uses_their_passwords) {
  with_listeners("PLAINTEXT");
  translate({{"KAFKA_CLIENT_USERS", "a"}, {"KAFKA_CLIENT_PASSWORDS", "b"}});
  EXPECT_THAT(problems, IsEmpty());
  EXPECT_THAT(settings.passed_over(),
              ElementsAre(::testing::Pair(::testing::_, HasSubstr("no client authenticates"))));
}

TEST_F(ImageVariables, name_the_files_that_the_node_reads_first) {
  const std::vector<std::string> files =
      files_of_image({{"KAFKA_CLIENT_PASSWORDS_FILE", "/run/secrets/passwords"},
                      {"KAFKA_SSL_KEY_CREDENTIALS", "word"},
                      {"UNRELATED_FILE", "/unrelated"}});
  EXPECT_THAT(files, ::testing::IsSupersetOf({"/run/secrets/passwords", "/etc/kafka/secrets/word",
                                              "/bitnami/kafka/config/kafka_jaas.conf",
                                              "/bitnami/kafka/config/certs/kafka.truststore.jks",
                                              "/opt/bitnami/kafka/config/certs/kafka.keystore.key",
                                              "/etc/cairn/certificates/tls.crt",
                                              "/etc/cairn/certificates/node-password"}));
  EXPECT_EQ(std::ranges::count(files, "/unrelated"), 0);
}

TEST_F(ImageVariables, give_nodes_a_login_apart_from_the_administrators) {
  with_listeners("PLAINTEXT");
  container.files["/etc/cairn/certificates/node-password"] = "of-nodes\n";
  const Environment secured = {{"CAIRN_ADMIN_PASSWORD", "x"}, {"KAFKA_SUPER_USERS", "User:b"}};
  translate(secured);
  ASSERT_THAT(problems, IsEmpty());
  EXPECT_EQ(value("super.users"), "User:admin;User:cairn-node;User:b");
  const auto node_logins = [this] {
    return rules_of("CONTROLLER").node_logins.at(Mechanism::scram_sha_512);
  };
  EXPECT_TRUE(node_logins().contains("cairn-node") && !node_logins().contains("admin"));
  EXPECT_THAT(rules_of("CLIENT").node_logins, IsEmpty());
  container.files["/etc/cairn/certificates/nodes-log-in-as-admin"] = "";
  translate(secured);
  EXPECT_TRUE(node_logins().contains("cairn-node") && node_logins().contains("admin"));
}

}  // namespace image_variables_test
}  // namespace cairn::security
