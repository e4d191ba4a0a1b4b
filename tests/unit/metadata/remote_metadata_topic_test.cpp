// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <cairn/metadata/configs.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>
#include <cairn/metadata/tiering.hpp>

#include "balanced_cluster.hpp"

namespace cairn::metadata::remote_metadata_test {
namespace {

using ::testing::HasSubstr;
using testing::ids;
using Changes = std::map<std::string, std::optional<std::string>>;  // nothing removes the key
using Edits = std::vector<std::pair<ConfigResource, Changes>>;

constexpr const char* meta = "__remote_log_metadata";
constexpr const char* unclean = "unclean.leader.election.enable";

ConfigResource topic(std::string name) { return {ResourceType::topic, std::move(name)}; }
ConfigResource broker(std::string name) { return {ResourceType::broker, std::move(name)}; }
Changes tiered() { return {{"remote.storage.enable", "true"}}; }
/// What Kafka sets when it creates the topic.
Changes of_kafka() { return {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}}; }
Changes of_cairn() {
  Changes all = of_kafka();
  all.insert({{"retention.bytes", "-1"}, {unclean, "false"}});
  return all;
}

ApiError error_of(const auto& result) {
  return {result.error_code, result.error_message.value_or("")};
}

class AdministeredCluster : public ::testing::Test, protected testing::BalancedCluster {
 protected:
  AdministeredCluster() : BalancedCluster(0) { join_with_store(1); }

  void join_with_store(int id, std::optional<std::string> rack = {}) {
    join(id);
    Broker registered = *image.broker(BrokerId(id));
    registered.features[std::string(remote_storage_feature.name)] = {};
    registered.rack = std::move(rack);
    apply_all({to_record(registered, image.metadata_version())});
  }

  static Creatable with(Creatable wanted, const Changes& configs) {
    for (const auto& [key, value] : configs) set(wanted, key, value);
    return wanted;
  }
  ApiError add(const char* name, const Changes& configs, std::vector<std::int32_t> on = {1}) {
    return error_of(create_one(with(assigned(name, {on, on}), configs)));
  }
  void use_tiering(const Changes& configs = of_cairn(), const std::vector<std::int32_t>& on = {1}) {
    ASSERT_TRUE(add(meta, configs, on).ok());
    ASSERT_TRUE(add("events", tiered()).ok());
  }

  /// The result of the last resource.
  ApiError alter_all(const Edits& edits) {
    protocol::IncrementalAlterConfigsRequest request;
    for (const auto& [resource, changes] : edits) {
      auto& entry = request.resources.emplace_back();
      entry.resource_type = static_cast<std::int8_t>(resource.type);
      entry.resource_name = resource.name;
      for (const auto& [key, value] : changes) {
        const auto operation = value ? config::AlterOperation::set : config::AlterOperation::remove;
        entry.configs.push_back(
            {.name = key, .config_operation = static_cast<std::int8_t>(operation), .value = value});
      }
    }
    const auto decision = incremental_alter_configs(image, request, server);
    apply_all(decision.records);
    return error_of(decision.response.responses.back());
  }
  ApiError alter(const ConfigResource& resource, const Changes& changes) {
    return alter_all(Edits(1, std::pair(resource, changes)));
  }
  ApiError replace(const ConfigResource& resource, const Changes& all) {
    protocol::AlterConfigsRequest request;
    auto& entry = request.resources.emplace_back();
    entry.resource_type = static_cast<std::int8_t>(resource.type);
    entry.resource_name = resource.name;
    for (const auto& [key, value] : all) entry.configs.push_back({.name = key, .value = value});
    const auto decision = alter_configs(image, request, server);
    apply_all(decision.records);
    return error_of(decision.response.responses.at(0));
  }
  ApiError erase(std::optional<std::string> name, TopicId id = {}) {
    protocol::DeleteTopicsRequest request;
    request.topics.push_back({.name = std::move(name), .topic_id = id});
    const auto decision = delete_topics(image, request, server, 6);
    apply_all(decision.records);
    return error_of(decision.response.responses.at(0));
  }
  ApiError grow(const char* name, std::int32_t count, std::vector<std::int32_t> last_on = {}) {
    protocol::CreatePartitionsRequest request;
    auto& wanted = request.topics.emplace_back();
    wanted.name = name;
    wanted.count = count;
    wanted.assignments.reset();
    if (!last_on.empty()) wanted.assignments.emplace().push_back({.broker_ids = last_on});
    const auto decision = create_partitions(image, request, random);
    apply_all(decision.records);
    return error_of(decision.response.results.at(0));
  }
  ApiError move_to(const char* name, std::vector<std::int32_t> replicas) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = name, .partitions = {{.partition_index = 0, .replicas = std::move(replicas)}}});
    const auto decision = alter_partition_reassignments(image, server, request);
    apply_all(decision.records);
    return error_of(decision.response.responses.at(0).partitions.at(0));
  }
  void maintain(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      apply_all(maintain_remote_metadata(image, server).records);
      run(std::chrono::seconds(1));
    }
  }
  std::int32_t min_isr() const { return effective_min_isr(image, *image.topic(meta), server); }
};

using RemoteMetadataTopic = AdministeredCluster;
using TieredReplicas = AdministeredCluster;
using ProtectedTopics = AdministeredCluster;

TEST_F(RemoteMetadataTopic, is_an_ordinary_topic_while_no_broker_has_a_store) {
  Broker plain = *image.broker(BrokerId(1));
  plain.features.erase(std::string(remote_storage_feature.name));
  apply_all({to_record(plain, image.metadata_version())});
  ASSERT_TRUE(add(meta, {}).ok());
  EXPECT_TRUE(grow(meta, 3).ok());
  EXPECT_TRUE(alter(topic(meta), {{"retention.ms", "1"}}).ok());
  EXPECT_TRUE(check_remote_metadata_truncation(image, meta).ok());
  EXPECT_TRUE(maintain_remote_metadata(image, server).records.empty());
  EXPECT_TRUE(erase(meta).ok());
}

TEST_F(RemoteMetadataTopic, keeps_its_partition_count_P1) {
  use_tiering();
  const ApiError refusal = grow(meta, 3);
  EXPECT_EQ(refusal.code, ErrorCode::invalid_partitions);
  EXPECT_THAT(refusal.message, HasSubstr("such as events"));
  EXPECT_TRUE(grow("events", 3).ok());
}

TEST_F(RemoteMetadataTopic, is_deleted_only_after_the_tiered_topics_P2) {
  use_tiering();
  EXPECT_EQ(erase(meta).code, ErrorCode::policy_violation);
  ASSERT_NE(image.topic(meta), nullptr);
  EXPECT_EQ(erase({}, image.topic(meta)->id).code, ErrorCode::policy_violation);
  EXPECT_TRUE(erase("events").ok());
  EXPECT_TRUE(erase(meta).ok());
}

TEST_F(RemoteMetadataTopic, is_deleted_only_if_it_is_known_to_list_nothing_P13) {
  use_tiering();
  const std::optional<std::string> events = "events", nothing;
  const auto unread = fail(ErrorCode::replica_not_available, "it is unavailable");
  EXPECT_THAT(check_remote_metadata_unused(image, events).message, HasSubstr("such as events"));
  ASSERT_TRUE(erase("events").ok());
  const std::string id = image.topic(meta)->id.text();
  EXPECT_THAT(check_remote_metadata_unused(image, events).message, HasSubstr("replace=" + id));
  EXPECT_THAT(check_remote_metadata_unused(image, unread).message, HasSubstr("is unavailable"));
  EXPECT_TRUE(check_remote_metadata_unused(image, nothing).ok());
  configure("cairn.remote.storage.metadata.replace", id);
  EXPECT_TRUE(check_remote_metadata_unused(image, events).ok());
  EXPECT_TRUE(check_remote_metadata_unused(image, unread).ok());
}

TEST_F(RemoteMetadataTopic, keeps_the_records_of_deleted_topics_P14) {
  use_tiering();
  ASSERT_TRUE(erase("events").ok());
  EXPECT_THAT(grow(meta, 3).message, HasSubstr("cairn topic delete"));
  EXPECT_FALSE(alter(topic(meta), {{"retention.ms", "1"}}).ok());
  EXPECT_FALSE(check_remote_metadata_truncation(image, meta).ok());
  EXPECT_TRUE(maintain_remote_metadata(image, server).records.empty());
}

TEST_F(RemoteMetadataTopic, stays_while_a_disabled_topic_may_have_objects) {
  use_tiering();
  const char* const deletes = "remote.log.delete.on.disable";
  ASSERT_TRUE(alter(topic("events"), {{"remote.storage.enable", "false"}, {deletes, "true"}}).ok());
  EXPECT_THAT(erase(meta).message, HasSubstr(deletes));
  ASSERT_TRUE(alter(topic("events"), {{deletes, std::nullopt}}).ok());
  EXPECT_TRUE(erase(meta).ok());
}

TEST_F(RemoteMetadataTopic, is_deleted_if_the_cluster_names_its_id_for_replacement) {
  use_tiering();
  const char* const key = "cairn.remote.storage.metadata.replace";
  configure(key, image.topic("events")->id.text());
  EXPECT_FALSE(erase(meta).ok());
  configure(key, image.topic(meta)->id.text());
  EXPECT_TRUE(erase(meta).ok());
  ASSERT_TRUE(add(meta, of_cairn()).ok());
  EXPECT_FALSE(erase(meta).ok());
}

TEST_F(RemoteMetadataTopic, keeps_its_records_P3) {
  use_tiering();
  EXPECT_EQ(check_remote_metadata_truncation(image, meta).code, ErrorCode::policy_violation);
  EXPECT_TRUE(check_remote_metadata_truncation(image, "events").ok());
}

TEST_F(RemoteMetadataTopic, keeps_its_safe_overrides_P4) {
  use_tiering();
  const Changes unsafe = {{"cleanup.policy", "delete,compact"},
                          {"retention.bytes", "0"},
                          {"retention.ms", "9223372036854775807"},
                          {unclean, " TRUE"}};
  for (const auto& [key, value] : unsafe) {
    EXPECT_THAT(alter(topic(meta), {{key, value}}).message, HasSubstr("With this " + key));
    EXPECT_THAT(alter(topic(meta), {{key, std::nullopt}}).message, HasSubstr("With this " + key));
  }
  EXPECT_EQ(replace(topic(meta), of_kafka()).code, ErrorCode::invalid_config);
  EXPECT_TRUE(replace(topic(meta), of_cairn()).ok());
  EXPECT_TRUE(alter(topic(meta), {{"segment.ms", "1000"}}).ok());
  EXPECT_TRUE(alter(broker(""), {{"log.retention.bytes", "1"}, {unclean, "true"}}).ok());
}

TEST_F(RemoteMetadataTopic, inherits_no_unsafe_default_P4) {
  use_tiering(of_kafka());
  for (const char* const name : {"", "1"}) {
    EXPECT_EQ(alter(broker(name), {{"log.retention.bytes", "1"}}).code, ErrorCode::invalid_config);
    EXPECT_EQ(replace(broker(name), {{unclean, "true"}}).code, ErrorCode::invalid_config);
    EXPECT_TRUE(alter(broker(name), {{"log.retention.ms", "1"}}).ok());
  }
}

TEST_F(RemoteMetadataTopic, does_not_uncover_an_unsafe_default_P4) {
  server = config::testing::server({{"log.retention.bytes", "1000"}});
  configure("log.retention.bytes", "-1");
  use_tiering(of_kafka());
  EXPECT_FALSE(alter(broker(""), {{"log.retention.bytes", std::nullopt}}).ok());
}

TEST_F(RemoteMetadataTopic, may_become_safer_step_by_step) {
  use_tiering();
  apply_all({config_record(topic(meta), "retention.ms", "1000"),
             config_record(topic(meta), unclean, "true")});
  EXPECT_FALSE(alter(topic(meta), {{"retention.ms", "999"}}).ok());
  EXPECT_TRUE(alter(topic(meta), {{"retention.ms", "2000"}}).ok());
  EXPECT_TRUE(alter(topic(meta), {{unclean, std::nullopt}}).ok());
  EXPECT_TRUE(alter(topic("events"), {{"retention.ms", "5"}}).ok());
}

TEST_F(RemoteMetadataTopic, is_created_only_with_safe_settings_P5) {
  ASSERT_TRUE(add("events", tiered()).ok());
  EXPECT_THAT(add(meta, {}).message, HasSubstr("retention.ms=-1"));
  configure(unclean, "true");
  EXPECT_EQ(add(meta, of_kafka()).code, ErrorCode::invalid_config);
  configure(unclean, std::nullopt);
  EXPECT_TRUE(add(meta, of_kafka()).ok());
}

TEST_F(RemoteMetadataTopic, must_be_safe_before_a_topic_is_tiered_P6) {
  ASSERT_TRUE(add(meta, {}).ok());
  EXPECT_THAT(add("events", tiered()).message, HasSubstr("-c retention.ms=-1"));
  ASSERT_TRUE(add("events", {}).ok());
  ASSERT_TRUE(alter(topic(meta), of_kafka()).ok());
  ASSERT_TRUE(alter(broker("1"), {{"log.retention.bytes", "1"}}).ok());
  EXPECT_THAT(alter(topic("events"), tiered()).message, HasSubstr("-c retention.bytes=-1"));
  ASSERT_TRUE(alter(topic(meta), of_cairn()).ok());
  EXPECT_TRUE(alter(topic("events"), tiered()).ok());
}

TEST_F(RemoteMetadataTopic, is_checked_against_the_earlier_parts_of_a_request) {
  const Creatable unsafe = wanted(meta), events = with(wanted("events"), tiered());
  EXPECT_FALSE(error_of(create({unsafe, events}, true).topics.at(1)).ok());
  EXPECT_FALSE(error_of(create({events, unsafe}, true).topics.at(1)).ok());
  ASSERT_TRUE(add(meta, of_kafka()).ok() && add("events", {}).ok());
  const std::pair expiring(broker(""), Changes{{"log.retention.bytes", "1"}});
  const std::pair enabling(topic("events"), tiered());
  EXPECT_FALSE(alter_all({expiring, enabling}).ok());
  ASSERT_TRUE(alter(broker(""), {{"log.retention.bytes", std::nullopt}}).ok());
  EXPECT_FALSE(alter_all({enabling, expiring}).ok());
}

TEST_F(RemoteMetadataTopic, keeps_the_replicas_that_the_cluster_can_hold_P7) {
  for (const int id : {2, 3, 4}) join_with_store(id);
  use_tiering(of_cairn(), {1, 2, 3, 4});
  EXPECT_TRUE(move_to(meta, {1, 2, 3}).ok());
  EXPECT_EQ(move_to(meta, {1, 2}).code, ErrorCode::invalid_replication_factor);
  configure("cairn.balancer.drain", "3,4");
  EXPECT_FALSE(move_to(meta, {1}).ok());
  EXPECT_TRUE(move_to(meta, {1, 2}).ok());
}

TEST_F(RemoteMetadataTopic, grows_with_the_cluster_P8) {
  configure("cairn.balancer.enable", "false");
  use_tiering();
  join(2);  // without a store
  maintain(10);
  EXPECT_EQ(partition(meta).replicas, ids({1}));
  join_with_store(3);
  maintain(10);
  EXPECT_EQ(partition(meta).isr, ids({1, 3}));
  EXPECT_EQ(min_isr(), 1);
  join_with_store(4);
  join_with_store(5, "other");
  maintain(2);
  EXPECT_EQ(min_isr(), 1);
  maintain(10);
  EXPECT_EQ(partition(meta, 0).isr, ids({1, 3, 5}));
  EXPECT_EQ(partition(meta, 1).isr, ids({1, 3, 5}));
  EXPECT_EQ(min_isr(), 2);
  EXPECT_TRUE(maintain_remote_metadata(image, server).records.empty());
}

TEST_F(RemoteMetadataTopic, grows_evenly_to_the_configured_factor_on_live_brokers) {
  server =
      config::testing::server({{"rlmm.config.remote.log.metadata.topic.replication.factor", "2"}});
  configure("cairn.balancer.enable", "false");
  use_tiering();
  for (const int id : {2, 3, 4}) join_with_store(id);
  stop(2);
  maintain(10);
  EXPECT_EQ(partition(meta, 0).replicas, ids({1, 3}));
  EXPECT_EQ(partition(meta, 1).replicas, ids({1, 4}));
  EXPECT_EQ(min_isr(), 1);
}

TEST_F(RemoteMetadataTopic, keeps_a_lowered_minimum_isr_until_its_replicas_are_back) {
  for (const int id : {2, 3}) join_with_store(id);
  use_tiering(of_cairn(), {1, 2, 3});
  stop(3);
  maintain(10);
  EXPECT_EQ(min_isr(), 1);
  start(3);
  maintain(10);
  EXPECT_EQ(min_isr(), 2);
}

TEST_F(RemoteMetadataTopic, gets_the_overrides_that_kafka_omits_P9) {
  use_tiering(of_kafka());
  maintain(1);
  const auto own = image.overrides(ResourceType::topic, meta);
  EXPECT_EQ(Changes(own->begin(), own->end()), of_cairn());
}

TEST_F(TieredReplicas, are_placed_only_on_brokers_with_a_store_P10) {
  use_tiering();
  join(2);
  EXPECT_THAT(move_to("events", {2}).message, HasSubstr("cairn.remote.storage.url"));
  EXPECT_EQ(grow("events", 3, {2}).code, ErrorCode::invalid_replica_assignment);
  EXPECT_TRUE(grow("events", 8).ok());
  run(std::chrono::minutes(5));
  for (const auto& [index, one] : image.topic("events")->partitions)
    EXPECT_EQ(one.replicas, ids({1}));
  EXPECT_EQ(topics_bound_to_stores(image), std::vector{image.topic("events")->id});
  join_with_store(3);
  EXPECT_TRUE(move_to("events", {3}).ok());
}

constexpr const char* protections = "cairn.protected.topics";

TEST_F(ProtectedTopics, are_not_deleted_by_name_or_id_P12) {
  for (const char* const name : {"orders", "orders2", "bill", "billing"}) add(name, {});
  ASSERT_TRUE(alter(broker(""), {{protections, "orders, billing, billi*"}}).ok());
  const TopicId orders = image.topic("orders")->id;
  EXPECT_THAT(erase("orders").message, HasSubstr(protections));
  EXPECT_EQ(erase({}, orders).code, ErrorCode::policy_violation);
  EXPECT_THAT(erase("billing").message, HasSubstr("the entry billi*"));
  EXPECT_TRUE(erase("orders2").ok());
  EXPECT_TRUE(erase("bill").ok());
}

TEST_F(ProtectedTopics, take_only_entries_that_can_match) {
  for (const char* const wrong : {"a*b", "a**", "a b", "a,,b", "a,a", "[ab].*"})
    EXPECT_FALSE(alter(broker(""), {{protections, wrong}}).ok()) << wrong;
  EXPECT_THAT(alter(broker("1"), {{protections, "a"}}).message, HasSubstr("whole cluster"));
  EXPECT_TRUE(alter(broker(""), {{protections, "*"}}).ok());
}

TEST_F(ProtectedTopics, survive_a_replacement_of_the_defaults_that_omits_them) {
  add("orders", {});
  configure(protections, "orders");
  ASSERT_TRUE(replace(broker(""), {{"log.retention.ms", "1000"}}).ok());
  EXPECT_FALSE(erase("orders").ok());
  ASSERT_TRUE(replace(broker(""), {{protections, ""}}).ok());
  EXPECT_TRUE(erase("orders").ok());
}

}  // namespace
}  // namespace cairn::metadata::remote_metadata_test
