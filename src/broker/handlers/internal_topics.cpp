// SPDX-License-Identifier: Apache-2.0
#include "internal_topics.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/config/group_settings.hpp>
#include <cairn/metadata/placement.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/partition/partition_table.hpp>

#include "forward.hpp"

namespace cairn::broker {
namespace {

using Topic = protocol::CreateTopicsRequest::CreatableTopic;

void set(Topic& topic, std::string_view key, std::string value) {
  auto& entry = topic.configs.emplace_back();
  entry.name = key;
  entry.value = std::move(value);
}

/// Of an internal topic: what was set, else Kafka's three as far as there are brokers.
std::int16_t internal_replicas(const config::ServerConfig& config, std::string_view key,
                               std::int16_t configured, std::size_t brokers) {
  constexpr std::int64_t usual = 3;
  const config::Setting* setting = config.settings.find(key);
  if (setting == nullptr || setting->origin != config::Origin::derived) return configured;
  return metadata::fitted_replication_factor(usual, brokers);
}

runtime::Task<> create_within(Broker& broker, std::vector<Topic> topics, Duration patience) {
  protocol::CreateTopicsRequest creation{.topics = std::move(topics)};
  RequestContext context;
  context.api_key = protocol::CreateTopicsRequest::api_key;
  context.version = protocol::CreateTopicsRequest::versions.max;
  context.caller.client_id = fmt::format("broker-{}", broker.node_id());
  context.caller.host = "127.0.0.1";
  context.caller.is_this_node = true;
  auto creating = on_active_controller(broker, &controller::Controller::create_topics,
                                       std::move(context), std::move(creation), patience);
  const protocol::CreateTopicsResponse created = co_await std::move(creating);
  for (const auto& topic : created.topics) {
    if (topic.error_code == ErrorCode::none) continue;
    if (topic.error_code == ErrorCode::topic_already_exists) continue;
    const auto count = broker.refusals.to_log(topic.name, topic.error_code, broker.now());
    if (!count) continue;
    logging::warn("automatic topic creation failed topic={} error={} reason={} count={}",
                  topic.name, to_string(topic.error_code), topic.error_message.value_or(""),
                  *count);
  }
}

runtime::Task<> create_and_count(Broker& broker, std::vector<std::string> names) {
  const Instant began = broker.now();
  co_await create_missing(broker, std::move(names));
  broker.creation_waits.note(began, broker.now());
}

}  // namespace

Topic auto_created_topic(const config::ServerConfig& config, const std::string& name,
                         std::size_t brokers) {
  if (name == config::remote_metadata_topic) {
    return remote_metadata_creation(
        config::remote_storage_config(config).value_or(config::RemoteStorageConfig()), brokers);
  }
  Topic topic;
  topic.name = name;
  const auto if_set = [&config](std::string_view key, std::int32_t value) {
    return config.settings.contains(key) ? value : -1;  // -1: the controller's
  };
  topic.num_partitions = if_set("num.partitions", config.controller.num_partitions);
  topic.replication_factor = static_cast<std::int16_t>(
      if_set("default.replication.factor", config.controller.default_replication_factor));
  if (config.controller.fits_default_replication_factor) topic.replication_factor = -1;
  if (name == "__consumer_offsets") {
    topic.num_partitions = config.offsets.topic_num_partitions;
    topic.replication_factor = internal_replicas(config, "offsets.topic.replication.factor",
                                                 config.offsets.topic_replication_factor, brokers);
    set(topic, "compression.type", "producer");
    set(topic, "cleanup.policy", "compact");
    set(topic, "segment.bytes", std::to_string(config.offsets.topic_segment_bytes));
  } else if (name == "__transaction_state") {
    topic.num_partitions = config.transaction.topic_num_partitions;
    topic.replication_factor =
        internal_replicas(config, "transaction.state.log.replication.factor",
                          config.transaction.topic_replication_factor, brokers);
    set(topic, "compression.type", "uncompressed");
    set(topic, "cleanup.policy", "compact");
    set(topic, "min.insync.replicas", std::to_string(config.transaction.topic_min_isr));
    set(topic, "segment.bytes", std::to_string(config.transaction.topic_segment_bytes));
    set(topic, "unclean.leader.election.enable", "false");
  } else if (name == "__share_group_state") {
    const config::ShareBrokerSettings share = config::share_broker_settings(config);
    topic.num_partitions = share.topic_partitions;
    topic.replication_factor =
        internal_replicas(config, "share.coordinator.state.topic.replication.factor",
                          share.topic_replication_factor, brokers);
    set(topic, "compression.type", "producer");
    set(topic, "cleanup.policy", "delete");
    set(topic, "min.insync.replicas", std::to_string(share.topic_min_isr));
    set(topic, "segment.bytes", std::to_string(share.topic_segment_bytes));
    set(topic, "retention.ms", "-1");
  }
  return topic;
}

Topic remote_metadata_creation(const config::RemoteStorageConfig& config, std::size_t brokers) {
  const std::int16_t replicas = config.metadata_replication_factor.value_or(
      metadata::fitted_replication_factor(metadata::remote_metadata_replicas, brokers));
  const int min_isr = config.metadata_min_isr.value_or(metadata::remote_metadata_min_isr(replicas));
  Topic topic;
  topic.name = config::remote_metadata_topic;
  topic.num_partitions = config.metadata_partitions;
  topic.replication_factor = replicas;
  set(topic, "min.insync.replicas", std::to_string(min_isr));
  set(topic, "remote.storage.enable", "false");
  // Unlike Kafka, it sets all limits, so that no default of a broker can remove events.
  for (const metadata::SafeSetting& setting : metadata::remote_metadata_settings)
    set(topic, setting.key, std::string(setting.value));
  return topic;
}

runtime::Task<> create_missing(Broker& broker, std::vector<std::string> names) {
  // A wait for a controller would hold up the later requests of the client's connection.
  auto find = [&controller = broker.controller] { return controller.ask_active_controller(); };
  if (co_await runtime::call_on(broker.shard, broker.controller_shard, find) == no_broker)
    co_return;
  std::vector<Topic> topics;
  const std::size_t brokers = broker.image()->brokers.size();
  for (const std::string& name : names) {
    topics.push_back(auto_created_topic(broker.config, name, brokers));
  }
  // The responses to the client's later requests wait too. An internal topic has many partitions.
  const bool is_internal = std::ranges::any_of(names, metadata::is_internal_topic);
  co_await create_within(broker, std::move(topics), std::chrono::seconds(is_internal ? 2 : 1));
}

runtime::Task<> create_for_lookup(Broker& broker, std::vector<std::string> names) {
  runtime::Task<> creation = create_and_count(broker, std::move(names));
  if (broker.creation_waits.may_wait(broker.now())) {
    co_await std::move(creation);
  } else {
    broker.creation_waits.run_in_background(std::move(creation));
  }
}

runtime::Task<> create_as_broker(Broker& broker, std::vector<Topic> topics) {
  return create_within(broker, std::move(topics), std::chrono::seconds(2));
}

bool has_unopened_leadership(const Broker& broker, std::string_view topic) {
  const auto image = broker.image();
  const metadata::Topic* const known = image->topic(topic);
  for (std::int32_t i = 0; known != nullptr && i < known->partition_count(); ++i) {
    const PartitionIndex index(i);
    if (known->partition(index)->leader != broker.node_id()) continue;
    if (!broker.share.owns(topic, index)) continue;
    const auto partition = broker.partitions.find(topic, index);
    if (partition == nullptr || !partition->leads()) return true;
  }
  return false;
}

}  // namespace cairn::broker
