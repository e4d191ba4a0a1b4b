// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/configs.hpp>
#include <cairn/metadata/partitions.hpp>

#include "cluster.hpp"

namespace cairn::metadata {
namespace {

using testing::Cluster;
using testing::ids;

struct Configs : ::testing::Test {
  Cluster cluster;
  void SetUp() override { cluster.create({Cluster::wanted("t", 1, 1)}); }

  using Op = config::AlterOperation;
  struct Entry {
    std::string key;
    Op op;
    std::optional<std::string> value;
  };
  ApiError alter(ResourceType type, std::string name, std::vector<Entry> entries) {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(type);
    resource.resource_name = std::move(name);
    for (Entry& entry : entries) {
      auto& config = resource.configs.emplace_back();
      config.name = entry.key;
      config.config_operation = static_cast<std::int8_t>(entry.op);
      config.value = entry.value;
    }
    auto decision = incremental_alter_configs(cluster.image, request, cluster.server);
    cluster.apply_all(decision.records);
    const auto& result = decision.response.responses.at(0);
    return {result.error_code, result.error_message.value_or("")};
  }
  std::string value(std::string_view key) {
    const auto all = cluster.image.overrides(ResourceType::topic, "t");
    const auto at = all->find(key);
    return at == all->end() ? "(unset)" : at->second;
  }
};

TEST_F(Configs, only_a_kafka_broker_accepts_the_keys_of_plugins) {
  protocol::RegisterBrokerRecord kafka;  // it has none of Cairn's features
  kafka.broker_id = 2;
  cluster.apply_all({{std::move(kafka), 4}});
  const Entry of_plugin{"reporter.interval.ms", Op::set, "5"};
  EXPECT_TRUE(alter(ResourceType::broker, "2", {of_plugin}).ok());
  EXPECT_TRUE(cluster.image.overrides(ResourceType::broker, "2")->contains(of_plugin.key));
  EXPECT_FALSE(alter(ResourceType::broker, "1", {of_plugin}).ok());
  const Entry invalid{"log.retention.ms", Op::set, "soon"};
  EXPECT_FALSE(alter(ResourceType::broker, "2", {of_plugin, invalid}).ok());
}

TEST_F(Configs, sets_deletes_appends_and_subtracts) {
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{"retention.ms", Op::set, "5"}}).ok());
  EXPECT_EQ(value("retention.ms"), "5");
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{"cleanup.policy", Op::append, "compact"}}).ok());
  EXPECT_EQ(value("cleanup.policy"), "delete,compact");
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{"cleanup.policy", Op::subtract, "delete"}}).ok());
  EXPECT_EQ(value("cleanup.policy"), "compact");
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{"retention.ms", Op::remove, std::nullopt}}).ok());
  EXPECT_EQ(value("retention.ms"), "(unset)");
}

TEST_F(Configs, changes_a_resource_whole_or_not_at_all) {
  const auto wrong = alter(ResourceType::topic, "t",
                           {{"retention.ms", Op::set, "5"}, {"segment.bytes", Op::set, "x"}});
  EXPECT_EQ(wrong.code, ErrorCode::invalid_config);
  EXPECT_EQ(value("retention.ms"), "(unset)");
}

TEST_F(Configs, that_kafka_has_removed_do_not_hinder_other_changes) {
  const std::vector<std::tuple<ResourceType, std::string, std::string, std::string>> cases = {
      {ResourceType::topic, "t", "retention.ms", "5"},
      {ResourceType::group, "g", "consumer.session.timeout.ms", "46000"},
      {ResourceType::client_metrics, "c", "interval.ms", "1000"}};
  for (const auto& [type, name, key, wanted] : cases) {
    protocol::ConfigRecord old;
    old.resource_type = static_cast<std::int8_t>(type);
    old.resource_name = name;
    old.name = "removed.key";
    old.value = "3.0-IV1";
    cluster.apply_all({{std::move(old), 0}});
    EXPECT_EQ(alter(type, name, {{key, Op::set, wanted}}).message, "");
    EXPECT_EQ(*cluster.image.overrides(type, name),
              (Overrides{{key, wanted}, {"removed.key", "3.0-IV1"}}));
    EXPECT_FALSE(alter(type, name, {{"removed.key", Op::set, "3.0-IV1"}}).ok());
    EXPECT_TRUE(alter(type, name, {{"removed.key", Op::remove, std::nullopt}}).ok());
    EXPECT_EQ(*cluster.image.overrides(type, name), (Overrides{{key, wanted}}));
  }
}

TEST_F(Configs, hold_however_they_are_written) {
  const Topic& topic = *cluster.image.topic("t");
  const auto set = [&](ResourceType type, std::string name, std::string min_isr) {
    EXPECT_TRUE(alter(type, std::move(name),
                      {{"min.insync.replicas", Op::set, std::move(min_isr)},
                       {"unclean.leader.election.enable", Op::set, "True"}})
                    .ok());
    EXPECT_TRUE(unclean_election_enabled(cluster.image, topic, cluster.server));
    return effective_min_isr(cluster.image, topic, cluster.server);
  };
  EXPECT_EQ(set(ResourceType::broker, "", "+2 "), 2);
  EXPECT_EQ(set(ResourceType::topic, "t", " +3"), 3);
}

TEST_F(Configs, refuses_what_is_not_there) {
  EXPECT_EQ(alter(ResourceType::topic, "no", {{"retention.ms", Op::set, "5"}}).message,
            "The topic 'no' does not exist.");
  EXPECT_EQ(alter(ResourceType::broker, "9", {{"log.retention.ms", Op::set, "5"}}).code,
            ErrorCode::broker_id_not_registered);
  for (const std::string name : {"4294967296", "1x", "one"}) {
    EXPECT_EQ(alter(ResourceType::broker, name, {{"log.retention.ms", Op::set, "5"}}).message,
              "Invalid broker name " + name);
  }
  EXPECT_EQ(alter(ResourceType::topic, "t", {{"retention.ms", Op::set, std::nullopt}}).message,
            "Null value not supported for : retention.ms");
  EXPECT_EQ(alter(ResourceType::topic, "", {{"retention.ms", Op::set, "5"}}).code,
            ErrorCode::invalid_request);
}

TEST_F(Configs, with_elr_a_new_minimum_clears_who_was_eligible) {
  cluster.image.features.set(std::string(elr_feature), std::int16_t{1});
  const std::string key = "min.insync.replicas";
  EXPECT_EQ(alter(ResourceType::broker, "1", {{key, Op::set, "2"}}).message,
            "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
  EXPECT_TRUE(alter(ResourceType::broker, "", {{key, Op::set, "2"}}).ok());
  EXPECT_EQ(alter(ResourceType::broker, "", {{key, Op::remove, std::nullopt}}).message,
            "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
  const auto make_eligible = [&] {
    protocol::PartitionChangeRecord change;
    change.topic_id = cluster.image.topic("t")->id;
    change.partition_id = 0;
    change.eligible_leader_replicas = {2};
    cluster.apply_all({{std::move(change), 2}});
  };
  make_eligible();
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{"retention.ms", Op::set, "5"}}).ok());
  EXPECT_EQ(cluster.partition("t").elr, ids({2}));
  EXPECT_TRUE(alter(ResourceType::topic, "t", {{key, Op::set, "3"}}).ok());
  EXPECT_TRUE(cluster.partition("t").elr.empty());
  make_eligible();
  EXPECT_TRUE(alter(ResourceType::broker, "", {{key, Op::set, "4"}}).ok());
  EXPECT_TRUE(cluster.partition("t").elr.empty());
}

/// Else nobody might ever lead it.
TEST_F(Configs, keep_who_is_eligible_where_nobody_leads) {
  cluster.image.features.set(std::string(elr_feature), std::int16_t{1});
  protocol::PartitionChangeRecord change;
  change.topic_id = cluster.image.topic("t")->id;
  change.partition_id = 0;
  change.leader = -1;
  change.isr.emplace();
  change.eligible_leader_replicas = {1};
  change.last_known_elr = {1};
  cluster.apply_all({{std::move(change), 2}});
  for (const auto type : {ResourceType::topic, ResourceType::broker}) {
    const std::string name = type == ResourceType::topic ? "t" : "";
    EXPECT_TRUE(alter(type, name, {{"min.insync.replicas", Op::set, "3"}}).ok());
    EXPECT_EQ(cluster.partition("t").elr, ids({1}));
    EXPECT_EQ(cluster.partition("t").last_known_elr, ids({1}));
  }
}

TEST_F(Configs, cordon_directories_from_4_3_on) {
  const std::string key = "cordoned.log.dirs";
  EXPECT_TRUE(alter(ResourceType::broker, "1", {{key, Op::set, "/of/the/broker"}}).ok())
      << "the broker has looked whether it has it";
  cluster.image.features.set(std::string(metadata_version_feature), std::int16_t{29});
  const auto refused = alter(ResourceType::broker, "1", {{key, Op::set, ""}});
  EXPECT_EQ(refused.code, ErrorCode::invalid_config);
  EXPECT_EQ(refused.message,
            "The cordoned.log.dirs configuration value cannot be set because it requires "
            "metadata.version >= 4.3-IV0");
}

TEST_F(Configs, without_effect_are_named_once_where_they_hold) {
  const Image before = cluster.image;
  const auto news = [this](const Image* since) {
    return settings_without_effect(since, cluster.image, BrokerId(1));
  };
  EXPECT_EQ(news(nullptr), "");
  alter(ResourceType::broker, "1", {{"sasl.kerberos.kinit.cmd", Op::set, "/x"}});
  alter(ResourceType::broker, "", {{"num.io.threads", Op::set, "12"}});
  alter(ResourceType::topic, "t",
        {{"local.retention.ms", Op::set, "5"}, {"retention.ms", Op::set, "9"}});
  const std::string all = "num.io.threads (all brokers), sasl.kerberos.kinit.cmd (broker 1)";
  EXPECT_EQ(news(&before), all);
  EXPECT_EQ(settings_without_effect(&before, cluster.image, BrokerId(2)),
            "num.io.threads (all brokers)");
  const Image known = cluster.image;
  alter(ResourceType::topic, "t", {{"retention.ms", Op::set, "10"}});
  EXPECT_EQ(news(&known), "");
  alter(ResourceType::group, "g", {{"share.assignor.offload.enable", Op::set, "false"}});
  alter(ResourceType::group, "h", {{"share.assignor.offload.enable", Op::set, "false"}});
  EXPECT_EQ(news(&known), "share.assignor.offload.enable (group g and 1 more)");
}

TEST_F(Configs, the_old_request_replaces_everything_but_the_mark_of_an_import) {
  alter(ResourceType::topic, "t", {{"retention.ms", Op::set, "5"}, {"cairn.import", Op::set, "m"}});
  protocol::AlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 2;
  resource.resource_name = "t";
  auto& entry = resource.configs.emplace_back();
  entry.name = "segment.bytes";
  entry.value = "2000000";
  const auto decision = alter_configs(cluster.image, request, cluster.server);
  cluster.apply_all(decision.records);
  EXPECT_EQ(value("retention.ms"), "(unset)");
  EXPECT_EQ(value("segment.bytes"), "2000000");
  EXPECT_EQ(value("cairn.import"), "m");
}

}  // namespace
}  // namespace cairn::metadata
