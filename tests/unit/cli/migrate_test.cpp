// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "src/cli/migrate/guarantees.hpp"
#include "src/cli/migrate/migration_report.hpp"
#include "src/cli/migrate/node_settings.hpp"

namespace cairn::cli::migration {
namespace migrate_test {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

/// Three healthy Kafka nodes in both roles; node 1 is the active controller.
class Migration : public ::testing::Test {
 protected:
  Migration() {
    client::QuorumDescription quorum;
    quorum.leader = BrokerId(1);
    client::PartitionMetadata partition;
    partition.leader = BrokerId(1);
    for (int id = 1; id <= 3; ++id) {
      quorum.voters.push_back({BrokerId(id), {}});
      partition.replicas.emplace_back(id);
      survey.nodes.push_back(
          {BrokerId(id), true, true, {"host", 9092}, Implementation::kafka, "", {}});
      set(id, "node.id", std::to_string(id));
      set(id, "process.roles", "broker,controller");
      set(id, "listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
      set(id, "controller.listener.names", "CONTROLLER");
      set(id, "controller.quorum.voters", "1@a:9093,2@b:9093,3@c:9093");
      set(id, "log.dirs", "/data");
      set(id, "broker.session.timeout.ms", "9000");
    }
    partition.isr = partition.replicas;
    survey.status.quorum = quorum;
    survey.status.topics.push_back({.name = "orders", .id = {}, .partitions = {partition}});
    survey.status.min_isr["orders"] = 2;
    survey.features = {{"metadata.version", 33}, {"group.version", 1}};
  }

  SurveyedNode& node(int id) { return survey.nodes.at(id - 1); }
  void set(int id, const std::string& key, const std::string& value, std::int8_t source = 4) {
    node(id).settings.push_back(
        {.name = key, .value = value, .source = source, .documentation = ""});
  }
  std::vector<std::string_view> blockers(MigrationGoal goal = {}) const {
    std::vector<std::string_view> codes;
    for (const Finding& finding : assess(survey, goal).findings) {
      EXPECT_FALSE(finding.remedy.empty());
      if (finding.severity == Severity::blocker) codes.push_back(finding.code);
    }
    return codes;
  }
  std::string order(Implementation target) const {
    return fmt::format("{}", fmt::join(assess(survey, {target}).remaining, ""));
  }
  std::string report() const {
    return assessment_as_text(survey, assess(survey, {}), Implementation::cairn);
  }

  Survey survey;
};

TEST_F(Migration, replaces_brokers_first_and_the_active_controller_last) {
  EXPECT_THAT(blockers(), IsEmpty());
  EXPECT_EQ(order(Implementation::cairn), "231");
  EXPECT_THAT(report(), HasSubstr("It is safe to replace node 2"));
  node(3).is_controller = node(1).is_broker = node(2).is_broker = false;
  EXPECT_EQ(order(Implementation::cairn), "321");
  EXPECT_EQ(order(Implementation::kafka), "");
  for (SurveyedNode& each : survey.nodes) each.implementation = Implementation::cairn;
  EXPECT_EQ(order(Implementation::kafka), "213");
}

TEST_F(Migration, notes_keys_without_effect_but_not_listeners_that_are_already_open) {
  set(1, "num.io.threads", "8");
  EXPECT_THAT(report(), HasSubstr("no effect: num.io.threads"));
  EXPECT_THAT(report(), Not(HasSubstr("open to the network")));
}

TEST_F(Migration, is_blocked_by_features_that_cairn_lacks) {
  survey.features["future.version"] = 1;
  survey.features["metadata.version"] = 6;
  EXPECT_THAT(blockers(), ElementsAre("feature", "feature"));
  EXPECT_THAT(report(), HasSubstr("downgrade --feature future.version=0"));
  EXPECT_THAT(report(), HasSubstr("upgrade --feature metadata.version=7"));
}

TEST_F(Migration, is_blocked_by_a_running_group_without_its_feature) {
  survey.groups = {{.id = "a", .protocol_type = "", .state = "Stable", .type = "Consumer"},
                   {.id = "b", .protocol_type = "", .state = "Empty", .type = "share"}};
  EXPECT_THAT(blockers(), IsEmpty());
  survey.groups.push_back(
      {.id = "c\x1b[2J", .protocol_type = "", .state = "Stable", .type = "share"});
  EXPECT_THAT(blockers(), ElementsAre("group-type"));
  EXPECT_THAT(report(), Not(HasSubstr("\x1b")));
}

TEST_F(Migration, accepts_tiered_storage_only_with_aivens_plugin) {
  survey.topic_settings["orders"]["remote.storage.enable"] = "true";
  for (const int id : {1, 2}) set(id, "remote.log.storage.system.enable", "true");
  set(1, "remote.log.storage.manager.class.name",
      "io.aiven.kafka.tieredstorage.RemoteStorageManager");
  EXPECT_THAT(blockers(), ElementsAre());
  EXPECT_THAT(report(), HasSubstr("the store was not checked"));
  set(2, "remote.log.storage.manager.class.name", "com.example.Storage");
  EXPECT_THAT(blockers(), ElementsAre("tiered-storage"));
  EXPECT_THAT(report(), HasSubstr("com.example.Storage"));
}

TEST_F(Migration, back_to_kafka_needs_the_plugin_for_tiered_topics_in_the_file) {
  for (SurveyedNode& each : survey.nodes) each.implementation = Implementation::cairn;
  survey.topic_settings["orders"]["remote.storage.enable"] = "true";
  const auto blockers_with_file = [this] {
    survey.file = {"server.properties", read_settings(node(2)).config, {}, {}};
    return blockers({Implementation::kafka});
  };
  EXPECT_THAT(blockers_with_file(), ::testing::Contains("tiered-storage"));
  const std::string plugin = "io.aiven.kafka.tieredstorage.";
  set(2, "remote.log.storage.system.enable", "true");
  set(2, "remote.log.storage.manager.class.name", plugin + "RemoteStorageManager");
  set(2, "rsm.config.storage.backend.class", plugin + "storage.s3.S3Storage");
  set(2, "rsm.config.storage.s3.bucket.name", "bucket");
  EXPECT_THAT(blockers_with_file(), Not(::testing::Contains("tiered-storage")));
}

TEST_F(Migration, says_that_the_role_of_an_ec2_instance_must_be_enabled) {
  const std::string plugin = "io.aiven.kafka.tieredstorage.";
  set(2, "remote.log.storage.system.enable", "true");
  set(2, "remote.log.storage.manager.class.name", plugin + "RemoteStorageManager");
  set(2, "rsm.config.storage.backend.class", plugin + "storage.s3.S3Storage");
  set(2, "rsm.config.storage.s3.bucket.name", "bucket");
  const auto report_with_file = [this] {
    survey.file = {"server.properties", read_settings(node(2)).config, {}, {}};
    return report();
  };
  EXPECT_THAT(report_with_file(), HasSubstr("no access keys"));
  EXPECT_THAT(blockers(), IsEmpty());
  set(2, "cairn.remote.storage.instance.metadata.enable", "true");
  EXPECT_THAT(report_with_file(), Not(HasSubstr("no access keys")));
}

TEST_F(Migration, is_blocked_by_java_plugins_and_names_all_their_nodes_once) {
  set(1, "metric.reporters", "org.apache.kafka.common.metrics.JmxReporter,com.example.Reporter");
  set(3, "metric.reporters", "com.example.Reporter", 2);
  EXPECT_THAT(blockers(), ElementsAre("java-plugin"));
  EXPECT_THAT(report(), HasSubstr("nodes 1 and 3: metric.reporters"));
  set(2, "principal.builder.class", "com.example.Builder");
  set(3, "listener.name.plaintext.principal.builder.class", "com.example.Builder", 2);
  EXPECT_THAT(blockers(), ElementsAre("java-plugin", "config-rejected", "config-rejected"));
}

TEST_F(Migration, is_blocked_by_a_default_log_directory_and_by_different_inter_broker_listeners) {
  std::erase_if(node(1).settings, [](const auto& entry) { return entry.name == "log.dirs"; });
  set(2, "listener.security.protocol.map", "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT");
  EXPECT_THAT(blockers(), ElementsAre("config-missing", "listener-mismatch"));
}

TEST_F(Migration, waits_for_nodes_replicas_and_reassignments) {
  node(3).implementation = Implementation::unknown;
  survey.departed_controllers = {BrokerId(7)};
  survey.status.cluster.fenced.push_back({BrokerId(3), {"host", 1}, {}});
  survey.status.topics[0].partitions[0].isr.pop_back();
  survey.status.moves[{"orders", PartitionIndex(0)}] = {};
  EXPECT_THAT(blockers(), ElementsAre("node-unreachable", "departed-controller", "fenced-broker",
                                      "under-replicated", "reassignment"));
  EXPECT_THAT(report(), HasSubstr("Do not stop any node"));
}

TEST_F(Migration, needs_a_spare_replica_and_voter_unless_downtime_is_accepted) {
  survey.status.min_isr["orders"] = 3;
  survey.status.quorum->voters.pop_back();
  EXPECT_THAT(blockers(), ElementsAre("no-spare-replica", "no-spare-voter"));
  EXPECT_THAT(blockers({.accepts_downtime = true}), IsEmpty());
}

TEST_F(Migration, back_to_kafka_needs_a_properties_file_without_cairns_defaults) {
  node(2).implementation = Implementation::cairn;
  const MigrationGoal back{Implementation::kafka};
  survey.file = {"server.properties", read_settings(node(2)).config, {}, {}};
  EXPECT_THAT(blockers(back), IsEmpty());
  std::erase_if(node(2).settings, [](const auto& entry) { return entry.name == "log.dirs"; });
  survey.file = {"cairn.yaml", read_settings(node(2)).config, {}, {}};
  EXPECT_THAT(blockers(back), ElementsAre("config-rejected", "config-missing"));
}

TEST_F(Migration, is_blocked_by_zookeeper) {
  survey.status.quorum = fail(ErrorCode::unsupported_version, "");
  EXPECT_THAT(blockers(), ElementsAre("zookeeper"));
}

TEST_F(Migration, is_blocked_while_a_node_takes_part_in_a_zookeeper_migration) {
  node(1).migrates_from_zookeeper = true;
  EXPECT_THAT(blockers(), ElementsAre("zookeeper"));
}

TEST_F(Migration, is_blocked_by_what_it_has_not_seen) {
  survey.hidden_topics = {"payroll"};
  survey.failed_queries = {"the groups cannot be listed"};
  node(2).settings.clear();
  EXPECT_THAT(blockers(), ElementsAre("not-verified", "not-verified", "not-verified"));
}

TEST_F(Migration, is_blocked_by_topic_settings_that_would_change_their_meaning) {
  auto& settings = survey.topic_settings["orders"];
  settings = {{"segment.bytes", "100000"}, {"message.timestamp.difference.max.ms", "5"}};
  EXPECT_THAT(blockers(), ElementsAre("changed-meaning", "changed-meaning"));
  settings["segment.bytes"] = "1048576";
  settings["message.timestamp.before.max.ms"] = settings["message.timestamp.after.max.ms"] = "5";
  EXPECT_THAT(blockers(), IsEmpty());
}

TEST_F(Migration, is_blocked_until_kafka_3_has_an_explicit_timestamp_limit) {
  constexpr std::int8_t by_default = 5;
  set(1, "log.message.format.version", "3.0-IV1", by_default);
  EXPECT_THAT(blockers(), ElementsAre("changed-meaning"));
  set(1, "log.message.timestamp.after.max.ms", "3600000");
  EXPECT_THAT(blockers(), IsEmpty());
  set(1, "log.message.timestamp.difference.max.ms", "5");
  EXPECT_THAT(blockers(), ElementsAre("changed-meaning"));
}

TEST_F(Migration, has_the_guarantees_of_its_weakest_node) {
  EXPECT_EQ(guarantees_of(survey).after_exit, 9s);
  for (const int id : {1, 2, 3}) {
    EXPECT_EQ(guarantees_of(survey).flushed_partitions, 0);
    EXPECT_EQ(guarantees_of(survey).after_stall, 9s);
    node(id).implementation = Implementation::cairn;
    set(id, "log.flush.interval.messages", "1", 5);
    EXPECT_EQ(guarantees_of(survey).after_exit, 0s);
  }
  EXPECT_EQ(guarantees_of(survey).flushed_partitions, 1);
  EXPECT_EQ(guarantees_of(survey).after_stall, 1s);
  survey.topic_settings["orders"]["flush.messages"] = "100";
  EXPECT_EQ(guarantees_of(survey).flushed_partitions, 0);
}

}  // namespace migrate_test
}  // namespace cairn::cli::migration
