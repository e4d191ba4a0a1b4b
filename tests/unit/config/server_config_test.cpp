// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <cairn/config/server_config.hpp>

#include "testing.hpp"

namespace cairn::config {
namespace server_config_test {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using testing::problems_of;
using testing::server;
using ::testing::SizeIs;

const testing::Pairs cluster = {
    {"node.id", "1"},
    {"process.roles", "broker,controller"},
    {"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"},
    {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
};

testing::Pairs cluster_with(testing::Pairs more) {
  auto all = cluster;
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

}  // namespace server_config_test

using namespace server_config_test;

TEST(ServerConfig, of_nothing_is_a_whole_node_on_loopback) {
  const auto node = server();
  EXPECT_EQ(node.node_id, BrokerId(1));
  EXPECT_TRUE(node.broker_role);
  EXPECT_TRUE(node.controller_role);
  EXPECT_EQ(node.listeners, (std::vector<ListenerConfig>{
                                {.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9092},
                                {.name = "CONTROLLER", .host = "127.0.0.1", .port = 9093}}));
  EXPECT_THAT(node.advertised_listeners, ElementsAre(node.listeners[0]));
  EXPECT_TRUE(node.is_controller_listener("CONTROLLER"));
  EXPECT_EQ(node.inter_broker_listener_name, "PLAINTEXT");
  EXPECT_TRUE(node.quorum.standalone);
  EXPECT_THAT(node.log.dirs, ElementsAre("/data"));
  EXPECT_EQ(node.metadata_log.dir, "/data");
  EXPECT_THAT(node.notices(), IsEmpty());
}

TEST(ServerConfig, whom_the_configuration_names_a_voter_asks_for_its_vote) {
  EXPECT_TRUE(server(cluster_with({})).quorum.auto_join);
  const std::string key = "controller.quorum.auto.join.enable";
  EXPECT_FALSE(server(cluster_with({{key, "false"}})).quorum.auto_join);
  EXPECT_FALSE(server().quorum.auto_join);
}

TEST(ServerConfig, of_a_single_node_keeps_internal_topics_in_one_replica) {
  const auto node = server({{"num.partitions", "4"}});
  EXPECT_EQ(node.offsets.topic_replication_factor, 1);
  EXPECT_EQ(node.transaction.topic_replication_factor, 1);
  EXPECT_EQ(node.transaction.topic_min_isr, 1);
  const auto chosen = server({{"offsets.topic.replication.factor", "3"}});
  EXPECT_EQ(chosen.offsets.topic_replication_factor, 3);
}

TEST(ServerConfig, of_the_only_voter_keeps_internal_topics_in_one_replica) {
  const auto with_voters = [](const std::string& voters) {
    return server(cluster_with({{"controller.quorum.voters", voters}}))
        .offsets.topic_replication_factor;
  };
  EXPECT_EQ(with_voters("1@localhost:9093"), 1);
  EXPECT_EQ(with_voters("1@a:9093,2@b:9093"), 3);
  EXPECT_EQ(
      server(
          {{"node.id", "2"}, {"process.roles", "broker"}, {"controller.quorum.voters", "1@a:9093"}})
          .offsets.topic_replication_factor,
      3);
}

TEST(ServerConfig, of_a_cluster_keeps_internal_topics_in_three_replicas) {
  const auto node = server(cluster);
  EXPECT_FALSE(node.quorum.standalone);
  EXPECT_EQ(node.offsets.topic_replication_factor, 3);
  EXPECT_EQ(node.quorum.voters[1], (VoterConfig{BrokerId(2), "b", 9093}));
}

TEST(ServerConfig, of_the_only_voter_is_the_whole_quorum) {
  EXPECT_TRUE(server().is_whole_quorum());
  EXPECT_FALSE(server(cluster).is_whole_quorum());
  EXPECT_TRUE(server(cluster_with({{"controller.quorum.voters", "1@a:9093"}})).is_whole_quorum());
}

TEST(ServerConfig, has_the_defaults_of_kafka) {
  const auto node = server();
  EXPECT_EQ(node.socket.request_max_bytes, 104'857'600);
  EXPECT_EQ(node.socket.connections_max_idle, std::chrono::minutes(10));
  EXPECT_EQ(node.offsets.retention, std::chrono::hours(168));
  EXPECT_EQ(node.offsets.topic_num_partitions, 50);
  EXPECT_EQ(node.quorum.election_timeout, std::chrono::seconds(1));
  EXPECT_EQ(node.log.producer_id_expiration, std::chrono::hours(24));
  EXPECT_EQ(node.group.initial_rebalance_delay, std::chrono::seconds(3));
  EXPECT_EQ(node.fetch.max_bytes, 57'671'680);
  EXPECT_EQ(node.topic_defaults, TopicConfig{});
}

TEST(ServerConfig, takes_an_older_file_that_names_the_broker_id) {
  EXPECT_EQ(server({{"broker.id", "5"}}).node_id, BrokerId(5));
  EXPECT_THAT(problems_of({{"broker.id", "5"}, {"node.id", "6"}}),
              ElementsAre(HasSubstr("must equal node.id (6)")));
}

/// A load balancer before another listener would accept for a broker that is dead.
TEST(ServerConfig, a_controller_apart_looks_for_brokers_at_the_listener_they_use_by_default) {
  const testing::Pairs controller{{"node.id", "1"},
                                  {"process.roles", "controller"},
                                  {"listeners", "CONTROLLER://a:9093"},
                                  {"controller.listener.names", "CONTROLLER"},
                                  {"controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093"}};
  EXPECT_EQ(server(controller).inter_broker_listener_name, "PLAINTEXT");
}

TEST(ServerConfig, in_a_cluster_needs_id_and_roles) {
  EXPECT_THAT(problems_of({{"controller.quorum.voters", "1@a:9093"}}),
              Contains(HasSubstr("node.id is missing")));
  EXPECT_THAT(problems_of({{"controller.quorum.voters", "1@a:9093"}}),
              Contains(HasSubstr("process.roles is missing")));
}

TEST(ServerConfig, wants_its_controller_among_the_voters) {
  auto pairs = cluster;
  pairs[0].second = "4";
  EXPECT_THAT(problems_of(pairs),
              ElementsAre(HasSubstr("must include this controller, node.id 4")));
}

TEST(ServerConfig, drops_the_controller_role_beyond_the_voters_on_request) {
  auto pairs = cluster_with({{"cairn.roles.from.voters.enable", "true"}});
  EXPECT_TRUE(server(pairs).controller_role);
  pairs[0].second = "4";
  const auto node = server(pairs);
  EXPECT_TRUE(node.broker_role);
  EXPECT_FALSE(node.controller_role);
  EXPECT_THAT(node.listeners, SizeIs(1));
  pairs[1].second = "controller";
  EXPECT_THAT(problems_of(pairs), Contains(HasSubstr("must include this controller")));
}

TEST(ServerConfig, of_a_broker_alone_needs_controllers_elsewhere) {
  EXPECT_THAT(problems_of({{"process.roles", "broker"}}),
              Contains(HasSubstr("specify the controllers in")));
  const auto node = server({{"process.roles", "broker"},
                            {"node.id", "9"},
                            {"controller.quorum.bootstrap.servers", "a:9093"}});
  EXPECT_FALSE(node.controller_role);
  EXPECT_EQ(node.quorum.bootstrap_servers[0], (HostPort{"a", 9093}));
  EXPECT_EQ(node.listeners.size(), 1u);
}

TEST(ServerConfig, of_a_single_node_listens_for_its_own_controller) {
  const auto node = server({{"listeners", "PLAINTEXT://127.0.0.1:9192"}});
  EXPECT_EQ(node.listeners,
            (std::vector<ListenerConfig>{{.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9192},
                                         {.name = "CONTROLLER", .host = "127.0.0.1", .port = 0}}));
  EXPECT_THAT(node.advertised_listeners, ElementsAre(node.listeners[0]));
  const auto secure =
      server({{"listeners", "PLAINTEXT://127.0.0.1:9192"},
              {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"}});
  EXPECT_EQ(secure.listeners.back().protocol, SecurityProtocol::ssl);
  EXPECT_EQ(secure.controller_protocol, SecurityProtocol::ssl);
}

TEST(ServerConfig, keeps_client_and_controller_listeners_apart) {
  EXPECT_THAT(
      problems_of(cluster_with({{"listeners", "PLAINTEXT://127.0.0.1:9092"}})),
      ElementsAre(HasSubstr("has no listener from controller.listener.names (CONTROLLER)")));
}

TEST(ServerConfig, advertises_controllers_too) {
  const auto node =
      server(cluster_with({{"advertised.listeners",
                            "PLAINTEXT://127.0.0.1:9092,CONTROLLER://controller.example:19093"}}));
  EXPECT_EQ(node.advertised_listeners[1].host, "controller.example");
  EXPECT_EQ(node.advertised_listeners[1].port, 19093);
}

TEST(ServerConfig, advertises_a_controller_listener_of_a_controller_beside_the_clients) {
  const auto advertise = [](const std::string& listeners) {
    return cluster_with({{"advertised.listeners", listeners}});
  };
  EXPECT_THAT(problems_of(advertise("PLAINTEXT://a:9092,CONTROLLER://a:9093")), IsEmpty());
  EXPECT_THAT(problems_of(advertise("CONTROLLER://a:9093")),
              Contains(HasSubstr("has no listener for clients")));
  EXPECT_THAT(problems_of({{"process.roles", "broker"},
                           {"node.id", "9"},
                           {"controller.quorum.voters", "1@a:9093"},
                           {"advertised.listeners", "PLAINTEXT://a:9092,CONTROLLER://a:9093"}}),
              Contains(HasSubstr("this node is not a controller")));
}

TEST(ServerConfig, takes_the_id_of_its_cluster_from_whoever_knows_it) {
  EXPECT_EQ(server().quorum.cluster_id, "");
  const std::string id = "4L6g3nShT-eMCtK--X86sw";
  EXPECT_EQ(server({{"cairn.cluster.id", id}}).quorum.cluster_id, id);
  EXPECT_THAT(problems_of({{"cairn.cluster.id", "a b"}}), ElementsAre(HasSubstr("without blanks")));
  EXPECT_EQ(server({{"cairn.cluster.id", "shop.staging"}}).quorum.cluster_id, "shop.staging");
}

TEST(ServerConfig, reads_every_value_with_a_trailing_blank_or_comma_and_booleans_in_any_case) {
  for (const Option& option : options(Scope::broker)) {
    if (option.default_value == nullptr || *option.default_value == '\0') continue;
    const std::string key(option.name), value = option.default_value;
    if (!problems_of({{key, value}}).empty()) continue;
    std::vector<std::string> variants = {value + " ", value + "\t"};
    if (option.type == Type::boolean) variants.emplace_back(value == "true" ? "TRUE" : "FALSE");
    if (option.type == Type::list || key.ends_with(".map")) variants.push_back(value + ", ");
    for (const std::string& variant : variants) {
      ASSERT_THAT(problems_of({{key, variant}}), ElementsAre()) << key << "=" << variant;
      EXPECT_EQ(value_of(server({{key, variant}}), key), value_of(server({{key, value}}), key));
    }
  }
}

TEST(ServerConfig, reads_ipv6_and_empty_hosts) {
  const auto node = server({{"listeners", "PLAINTEXT://[::1]:0,CONTROLLER://:9093"}});
  EXPECT_EQ(node.listeners[0].host, "::1");
  EXPECT_EQ(node.listeners[0].port, 0);
  EXPECT_EQ(node.listeners[1].host, "");
}

TEST(ServerConfig, says_how_a_listener_is_written) {
  EXPECT_THAT(problems_of({{"listeners", "127.0.0.1:9092"}}),
              Contains("cairn.yaml:1: listeners: \"127.0.0.1:9092\": expected NAME://host:port, "
                       "for example PLAINTEXT://127.0.0.1:9092"));
  EXPECT_THAT(problems_of({{"listeners", "OUTSIDE://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"}}),
              Contains(HasSubstr("add OUTSIDE:PLAINTEXT")));
}

TEST(ServerConfig, maps_a_controllers_listener_on_loopback_without_being_told) {
  const testing::Pairs map = {{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT"}};
  EXPECT_THAT(problems_of(map), IsEmpty());
  auto pairs = map;
  pairs.push_back({"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://10.0.0.1:9093"});
  EXPECT_THAT(problems_of(pairs), ElementsAre(HasSubstr("add CONTROLLER:PLAINTEXT")));
}

TEST(ServerConfig, names_a_bad_listener_and_not_what_follows_from_it) {
  EXPECT_THAT(problems_of({{"listeners", "127.0.0.1:9092"}}), SizeIs(1));
  EXPECT_THAT(problems_of({{"listeners", "OUTSIDE://127.0.0.1:9092"}}), SizeIs(1));
  EXPECT_THAT(problems_of({{"listener.security.protocol.map", "PLAINTEXT:NONSENSE"}}), SizeIs(1));
  EXPECT_THAT(problems_of({{"advertised.listeners", "nonsense"}}), SizeIs(1));
  EXPECT_THAT(problems_of(cluster_with({{"controller.quorum.voters", "nonsense"}})), SizeIs(1));
  EXPECT_THAT(problems_of({{"listeners", "nonsense"}, {"log.retention.hours", "0"}}), SizeIs(2))
      << "what does not follow from it is named all the same";
}

TEST(ServerConfig, knows_the_listeners_whose_keys_it_is_given) {
  EXPECT_THAT(server({{"listener.name.outside.max.connections", "3"}}).notices(),
              ElementsAre(HasSubstr("listener.name.outside.max.connections")));
  EXPECT_THAT(problems_of({{"listener.name.PLAINTEXT.max.connections", "3"}}),
              ElementsAre(HasSubstr("there is no listener PLAINTEXT; use plaintext")));
  const auto node = server({{"listener.name.plaintext.num.network.threads", "3"}});
  EXPECT_THAT(node.notices(),
              ElementsAre(HasSubstr("listener.name.plaintext.num.network.threads")));
  EXPECT_THAT(problems_of({{"listener.name.plaintext.oauthbearer.sasl.jaas.config", "x"}}),
              IsEmpty());
  EXPECT_THAT(server({{"listener.name.plaintext.oauthbearer.max.connections", "3"}}).notices(),
              ElementsAre(HasSubstr("these keys are ignored")));
}

TEST(ServerConfig, has_listeners_with_dots_in_their_names) {
  const auto node =
      server({{"listeners", "MY.NET://127.0.0.1:1,CONTROLLER://127.0.0.1:2"},
              {"listener.security.protocol.map", "MY.NET:PLAINTEXT,CONTROLLER:PLAINTEXT"},
              {"inter.broker.listener.name", "MY.NET"},
              {"listener.name.my.net.max.connections", "7"}});
  EXPECT_EQ(node.socket.listener_max_connections.at("MY.NET"), 7);
  EXPECT_EQ(node.socket.listener_max_connection_creation_rate.at("MY.NET"), INT32_MAX);
}

TEST(ServerConfig, does_not_advertise_the_address_of_all_interfaces) {
  EXPECT_THAT(problems_of({{"listeners", "PLAINTEXT://0.0.0.0:9092,CONTROLLER://127.0.0.1:9093"}}),
              ElementsAre(HasSubstr("set advertised.listeners to PLAINTEXT://")));
}

TEST(ServerConfig, refuses_an_authorizer_that_it_does_not_have) {
  EXPECT_THAT(problems_of({{"authorizer.class.name", "some.Authorizer"}}),
              ElementsAre(HasSubstr("unsupported authorizer")));
  for (const std::string prefix : {"KAFKA_", "KAFKA_CFG_"}) {
    const std::vector<std::pair<std::string, std::string>> variables = {
        {prefix + "AUTHORIZER_CLASS_NAME", "some.Authorizer"}, {prefix + "SUPER_USERS", "admin"}};
    StaticConfig settings;
    Problems problems;
    settings.add(parse_environment(variables), problems);
    EXPECT_THAT(make_server_config(std::move(settings), "/data").error(),
                ElementsAre(HasSubstr("unsupported authorizer"), HasSubstr("use User:admin")));
  }
}

TEST(ServerConfig, reads_who_may_do_everything) {
  const auto node =
      server({{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
              {"super.users", "User:CN=a,O=b; User:admin ;"}});
  EXPECT_TRUE(node.authorizer.enabled);
  EXPECT_THAT(node.authorizer.super_users, ElementsAre("User:CN=a,O=b", "User:admin"));
}

TEST(ServerConfig, warns_of_a_listener_open_to_the_network) {
  const auto node =
      server({{"listeners", "PLAINTEXT://10.0.0.1:9092,CONTROLLER://127.0.0.1:9093"}});
  EXPECT_THAT(node.notices(), ElementsAre(HasSubstr("PLAINTEXT://10.0.0.1:9092 is open")));
}

TEST(ServerConfig, reports_each_key_that_was_passed_over_in_a_line) {
  const std::vector<std::pair<std::string, std::string>> shell = {{"KAFKA_BROKERS", "a:9092"},
                                                                  {"KAFKA_TOPIC", "t"}};
  StaticConfig settings;
  Problems problems;
  settings.add(parse_environment(shell), problems);
  EXPECT_THAT(make_server_config(std::move(settings), "/data")->notices(),
              ElementsAre(HasSubstr("KAFKA_BROKERS"), HasSubstr("KAFKA_TOPIC")));
}

TEST(ServerConfig, makes_no_cluster_of_its_own_of_a_node_that_names_a_zookeeper) {
  const auto with_zookeeper = [](const testing::Pairs& pairs) {
    Problems problems;
    StaticConfig settings = testing::settings(pairs, problems);
    settings.add({{.key = "zookeeper.connect",
                   .value = "a:2181",
                   .where = "KAFKA_ZOOKEEPER_CONNECT",
                   .may_be_unknown = true}},
                 problems);
    return make_server_config(std::move(settings), "/data");
  };
  EXPECT_THAT(with_zookeeper({{"broker.id", "2"}}).error(),
              ElementsAre(HasSubstr("list the controllers in controller.quorum.voters")));
  EXPECT_TRUE(with_zookeeper({{"node.id", "1"},
                              {"process.roles", "broker,controller"},
                              {"controller.quorum.voters", "1@127.0.0.1:9093"}}));
}

TEST(ServerConfig, reports_keys_without_effect_in_one_line) {
  const auto node = server({{"num.io.threads", "4"}, {"background.threads", "4"}});
  EXPECT_THAT(node.notices(), ElementsAre("these keys are accepted and have no effect: "
                                          "background.threads, num.io.threads"));
}

TEST(ServerConfig, does_not_warn_of_the_store_types_that_cairn_certificate_prints) {
  const auto node = server({{"ssl.keystore.type", "PEM"}, {"ssl.truststore.type", "PEM"}});
  EXPECT_TRUE(node.notices().empty());
}

TEST(ServerConfig, reads_log_directories_of_either_key) {
  EXPECT_THAT(server({{"log.dir", "/x"}}).log.dirs, ElementsAre("/x"));
  const auto node = server({{"log.dirs", "/a, /b"}, {"metadata.log.dir", "/m"}});
  EXPECT_THAT(node.log.dirs, ElementsAre("/a", "/b"));
  EXPECT_EQ(node.metadata_log.dir, "/m");
}

TEST(ServerConfig, cordons_log_directories_that_it_has) {
  const testing::Pairs dirs = {{"log.dirs", "/a,/b"}};
  const auto with = [&dirs](std::string cordoned) {
    return testing::Pairs{dirs[0], {"cordoned.log.dirs", std::move(cordoned)}};
  };
  EXPECT_THAT(server(dirs).log.cordoned_dirs, IsEmpty());
  EXPECT_THAT(server(with("/b")).log.cordoned_dirs, ElementsAre("/b"));
  EXPECT_THAT(server(with("*")).log.cordoned_dirs, ElementsAre("/a", "/b"));
  EXPECT_THAT(problems_of(with("/c")), ElementsAre(HasSubstr("Missing entries : /c")));
  const auto changed = with_dynamic(server(with("/b")), {{"cordoned.log.dirs", "/a"}}, {});
  EXPECT_THAT(changed.log.cordoned_dirs, ElementsAre("/a"));
}

TEST(ServerConfig, limits_connections_by_listener_and_address) {
  const auto node = server({{"max.connections", "100"},
                            {"listener.name.plaintext.max.connections", "7"},
                            {"listener.name.plaintext.max.connection.creation.rate", "3"},
                            {"max.connections.per.ip.overrides", "127.0.0.1:5,[::1]:6"}});
  EXPECT_EQ(node.socket.listener_max_connections.at("PLAINTEXT"), 7);
  EXPECT_EQ(node.socket.listener_max_connections.at("CONTROLLER"), 100);
  EXPECT_EQ(node.socket.listener_max_connection_creation_rate.at("PLAINTEXT"), 3);
  EXPECT_EQ(node.socket.listener_max_connection_creation_rate.at("CONTROLLER"), INT32_MAX);
  EXPECT_EQ(node.socket.max_connections_per_ip_overrides.at("127.0.0.1"), 5);
  EXPECT_EQ(node.socket.max_connections_per_ip_overrides.at("::1"), 6);
  EXPECT_THAT(problems_of({{"max.connections.per.ip.overrides", "foo"}}),
              ElementsAre(HasSubstr("a list of address:count")));
}

TEST(ServerConfig, keeps_a_listeners_own_limit_when_that_of_all_changes) {
  const auto node = with_dynamic(server({{"listener.name.plaintext.max.connections", "7"}}), {},
                                 {{"max.connections", "20000"}});
  EXPECT_EQ(node.socket.listener_max_connections.at("PLAINTEXT"), 7);
  EXPECT_EQ(node.socket.listener_max_connections.at("CONTROLLER"), 20000);
  const auto changed = with_dynamic(node, {{"listener.name.plaintext.max.connections", "8"}},
                                    {{"max.connections", "20000"}});
  EXPECT_EQ(changed.socket.listener_max_connections.at("PLAINTEXT"), 8);
}

TEST(ServerConfig, passes_over_a_limit_that_would_shut_everybody_out) {
  const auto node = with_dynamic(server(), {{"listener.name.plaintext.max.connections", "0"}},
                                 {{"max.connections", "0"}, {"max.connection.creation.rate", "0"}});
  EXPECT_EQ(node.socket.max_connections, INT32_MAX);
  EXPECT_EQ(node.socket.max_connection_creation_rate, INT32_MAX);
  EXPECT_EQ(node.socket.listener_max_connections.at("PLAINTEXT"), INT32_MAX);
}

TEST(ServerConfig, checks_rules_between_keys) {
  EXPECT_THAT(problems_of({{"log.retention.hours", "0"}}),
              Contains(HasSubstr("must be -1 (unlimited) or at least 1")));
  EXPECT_THAT(problems_of({{"log.cleaner.threads", "0"}}),
              ElementsAre("cairn.yaml:1: log.cleaner.threads = \"0\": must be at least 1"));
  EXPECT_THAT(problems_of({{"log.cleaner.dedupe.buffer.size", "1000"}}),
              ElementsAre(HasSubstr("must be at least 1MB per cleaner thread")));
  EXPECT_THAT(problems_of({{"replica.fetch.wait.max.ms", "40000"}}), Not(IsEmpty()));
  EXPECT_THAT(problems_of({{"group.consumer.session.timeout.ms", "1000"}}), Not(IsEmpty()));
  EXPECT_THAT(problems_of({{"listeners", "A://:1,B://:1"}}), Not(IsEmpty()));
}

TEST(ServerConfig, serves_http_on_loopback_until_told_otherwise) {
  EXPECT_TRUE(server().http.enabled);
  EXPECT_FALSE(server().http.configured);
  EXPECT_EQ(server({{"cairn.http.listener", "127.0.0.1:0"}}).http.port, 0);
  EXPECT_FALSE(server({{"cairn.http.listener", ""}}).http.enabled);
  EXPECT_THAT(problems_of({{"cairn.http.listener", "nine"}}), ElementsAre(HasSubstr("host:port")));
}

TEST(DynamicConfig, prefers_the_broker_then_all_brokers_then_the_file) {
  const auto node = server({{"log.retention.hours", "2"}});
  EXPECT_EQ(node.topic_defaults.retention, std::chrono::hours(2));
  const auto all = with_dynamic(node, {}, {{"log.retention.ms", "5000"}});
  EXPECT_EQ(all.topic_defaults.retention, std::chrono::seconds(5));
  const auto own =
      with_dynamic(node, {{"log.retention.ms", "6000"}}, {{"log.retention.ms", "5000"}});
  EXPECT_EQ(own.topic_defaults.retention, std::chrono::seconds(6));
  EXPECT_EQ(with_dynamic(own, {}, {}).topic_defaults, node.topic_defaults);
}

TEST(DynamicConfig, passes_over_what_cannot_change_at_run_time) {
  const auto node = with_dynamic(server(), {{"node.id", "7"}, {"nonsense", "1"}},
                                 {{"message.max.bytes", "not a number"}});
  EXPECT_EQ(node.node_id, BrokerId(1));
  EXPECT_EQ(node.topic_defaults.max_message_bytes, 1'048'588);
}

TEST(PrintConfig, shows_value_and_origin) {
  const auto text = print_config(server({{"num.partitions", "4"}}), PrintFormat::text);
  EXPECT_THAT(text, HasSubstr("\nnum.partitions = 4  # file cairn.yaml:1\n"));
  EXPECT_THAT(text, HasSubstr("\nnode.id = 1  # derived single node\n"));
  EXPECT_THAT(text, HasSubstr("\nlog.segment.bytes = 1073741824  # default\n"));
  EXPECT_THAT(text, HasSubstr("\nbackground.threads = 10  # default, no effect\n"));
}

TEST(PrintConfig, shows_every_key) {
  const auto text = "\n" + print_config(server(), PrintFormat::text);
  for (const auto& option : options(Scope::broker)) {
    EXPECT_THAT(text, HasSubstr("\n" + std::string(option.name) + " = "));
  }
}

TEST(PrintConfig, hides_secrets) {
  const auto node = server({{"ssl.keystore.password", "hunter2"},
                            {"listener.name.plaintext.ssl.key.password", "hunter2"}});
  for (const auto format : {PrintFormat::text, PrintFormat::json}) {
    EXPECT_THAT(print_config(node, format), Not(HasSubstr("hunter2")));
    EXPECT_THAT(print_config(node, format), HasSubstr("listener.name.plaintext.ssl.key.password"));
  }
}

TEST(PrintConfig, is_readable_by_machines) {
  const auto text = print_config(server({{"broker.rack", "a\"b"}}), PrintFormat::json);
  EXPECT_THAT(text, HasSubstr(R"({"key":"broker.rack","value":"a\"b","origin":"file",)"
                              R"("where":"cairn.yaml:1","effect":true})"));
}

}  // namespace cairn::config
