// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/configs.hpp>
#include <cairn/metadata/reassignments.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>
#include <cairn/metadata/tiering.hpp>

#include "assignments.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

using config::remote_metadata_topic;

constexpr std::string_view rlmm_prefix = "rlmm.config.remote.log.metadata.topic.";

/// The topic that keeps __remote_log_metadata in use.
struct DependentTopic {
  std::string name;
  bool is_tiered = false;
};

std::optional<DependentTopic> find_dependent_topic(const Image& image) {
  std::optional<DependentTopic> disabled;
  for (const auto& [resource, overrides] : image.configs) {
    if (resource.type != ResourceType::topic || resource.name == remote_metadata_topic) continue;
    if (is_tiered(*overrides)) return DependentTopic{resource.name, true};
    if (!disabled && deletes_on_disable(*overrides)) disabled = DependentTopic{resource.name};
  }
  return disabled;
}

/// Passes unless the topic is in use.
ApiError refuse_while_in_use(const Image& image, ErrorCode code, std::string_view refusal,
                             std::string_view remedy) {
  const std::optional<DependentTopic> topic = find_dependent_topic(image);
  if (!topic) return {};
  if (topic->is_tiered) {
    return error(code, fmt::format("{}. It is the only list of the remote segments of tiered "
                                   "topics, such as {}. {}.",
                                   refusal, topic->name, remedy));
  }
  return error(code, fmt::format("{}. It may still list remote segments of the topic {}, which has "
                                 "remote.log.delete.on.disable=true. When those are deleted from "
                                 "the store, remove that key from the topic.",
                                 refusal, topic->name));
}

/// The cluster metadata does not show when the objects of a deleted topic have left the store.
ApiError refuse_while_it_may_list(const Image& image, ErrorCode code, std::string_view refusal,
                                  std::string_view remedy) {
  ApiError in_use = refuse_while_in_use(image, code, refusal, remedy);
  if (!in_use.ok() || MUTANT("P14")) return in_use;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.features.contains(std::string(remote_storage_feature.name))) continue;
    return error(code, fmt::format("{}. It may still list remote segments of deleted topics. To "
                                   "start anew, run `cairn topic delete {}`.",
                                   refusal, remote_metadata_topic));
  }
  return {};
}

/// Parallel to remote_metadata_settings: 0 is safe, and a larger number loses records sooner.
using LossRisks = std::array<std::uint64_t, remote_metadata_settings.size()>;

/// On one broker; without a name, on a broker that has no overrides of its own.
LossRisks loss_risks(const Image& image, const config::ServerConfig& server,
                     const std::string& broker) {
  const auto own = image.overrides(ResourceType::topic, remote_metadata_topic);
  const bool inherits = std::ranges::any_of(
      remote_metadata_settings, [&](const SafeSetting& one) { return !own->contains(one.key); });
  std::optional<config::ServerConfig> defaults;
  if (inherits) {
    defaults = config::with_dynamic(server, *image.overrides(ResourceType::broker, broker),
                                    *image.overrides(ResourceType::broker, ""));
  }
  const config::TopicConfig topic = config::topic_config(defaults ? *defaults : server, *own);
  const auto of_limit = [&topic](std::optional<std::int64_t> limit) -> std::uint64_t {
    return topic.cleanup_delete && limit ? UINT64_MAX - static_cast<std::uint64_t>(*limit) : 0;
  };
  return {topic.cleanup_compact ? 1U : 0U, of_limit(topic.retention_bytes),
          of_limit(topic.retention.transform([](auto time) { return time.count(); })),
          topic.unclean_leader_election ? 1U : 0U};
}

/// The first setting that is less safe on some broker than `before`, or, without that, unsafe.
const SafeSetting* find_unsafe_setting(const Image* before, const Image& after,
                                       const config::ServerConfig& server) {
  std::vector<std::string> brokers = {""};
  for (const auto& [id, broker] : after.brokers) {
    std::string name = fmt::format("{}", id);
    const bool had_overrides =
        before != nullptr && !before->overrides(ResourceType::broker, name)->empty();
    if (had_overrides || !after.overrides(ResourceType::broker, name)->empty())
      brokers.push_back(std::move(name));
  }
  for (const std::string& broker : brokers) {
    const LossRisks was = before == nullptr ? LossRisks() : loss_risks(*before, server, broker);
    const LossRisks is = loss_risks(after, server, broker);
    for (std::size_t i = 0; i < is.size(); ++i) {
      if (is.at(i) > was.at(i)) return &remote_metadata_settings.at(i);
    }
  }
  return nullptr;
}

/// Without its override, the topic would take the value from each broker's file.
const SafeSetting* find_removed_setting(const Overrides& before, const Overrides& after) {
  for (const SafeSetting& setting : remote_metadata_settings) {
    const auto was = before.find(setting.key);
    if (was == before.end() || after.contains(setting.key)) continue;
    if (text::lower(text::trim(was->second)) == setting.value) return &setting;
  }
  return nullptr;
}

std::string safe_settings_text() {
  std::string all;
  for (const SafeSetting& setting : remote_metadata_settings)
    all += fmt::format("{}{}={}", all.empty() ? "" : ", ", setting.key, setting.value);
  return all;
}

ApiError check_before_tiering(const Image& image, const config::ServerConfig& server) {
  if (image.topic(remote_metadata_topic) == nullptr) return {};
  const SafeSetting* unsafe = find_unsafe_setting(nullptr, image, server);
  if (unsafe == nullptr || MUTANT("P6")) return {};
  return error(
      ErrorCode::invalid_config,
      fmt::format("Cannot enable remote storage: {0} would list the remote segments, and with its "
                  "{1}, {2} can remove its records. Run `cairn topic alter {0} -c {1}={3}` first.",
                  remote_metadata_topic, unsafe->key, unsafe->risk, unsafe->value));
}

/// The controller reads its own file, which may name no store.
std::optional<std::int16_t> rlmm_number(const config::ServerConfig& server, std::string_view key) {
  const config::Setting* setting = server.settings.find(fmt::format("{}{}", rlmm_prefix, key));
  if (setting == nullptr) return std::nullopt;
  return text::number<std::int16_t>(text::trim(setting->value));
}

std::int16_t needed_replicas(const Image& image, const config::ServerConfig& server) {
  const std::int16_t wanted =
      rlmm_number(server, "replication.factor").value_or(remote_metadata_replicas);
  // A broker in a controlled shutdown gets no replicas, but it will return.
  const std::set<BrokerId> drained = drained_brokers(image);
  std::size_t brokers = brokers_for_tiering(image).size();
  for (const auto& [id, broker] : image.brokers) {
    const bool is_stopping = broker.in_controlled_shutdown && !broker.fenced;
    if (is_stopping && !drained.contains(id) && !lacks_remote_storage(broker)) ++brokers;
  }
  return fitted_replication_factor(std::max<std::int16_t>(wanted, 1), brokers);
}

/// The partition's replicas, and live brokers up to `count`: those in other racks first, then those
/// with the fewest of the topic's replicas, which `held` counts.
std::vector<BrokerId> grown_replicas(const Image& image, const Partition& partition,
                                     std::size_t count, std::map<BrokerId, int>& held) {
  std::vector<BrokerId> replicas = partition.replicas;
  std::vector<UsableBroker> candidates = brokers_for_tiering(image);
  std::erase_if(candidates, [&](const UsableBroker& one) {
    return one.fenced || partition.has_replica(one.id);
  });
  const auto rank = [&](const UsableBroker& one) {
    const auto is_in_rack = [&](BrokerId id) {
      return image.broker(id) != nullptr && image.broker(id)->rack == one.rack;
    };
    return std::pair(std::ranges::count_if(replicas, is_in_rack), held[one.id]);
  };
  while (replicas.size() < count && !candidates.empty()) {
    const auto best = std::ranges::min_element(candidates, {}, rank);
    replicas.push_back(best->id);
    ++held[best->id];
    candidates.erase(best);
  }
  return replicas;
}

void add_replicas(const Image& image, const config::ServerConfig& server, const Topic& topic,
                  RemoteMetadataUpkeep& upkeep) {
  const auto needed = static_cast<std::size_t>(needed_replicas(image, server));
  std::map<BrokerId, int> held;
  for (const auto& [index, partition] : topic.partitions) {
    for (const BrokerId id : partition.replicas) ++held[id];
  }
  std::size_t grown = 0;
  for (const auto& [index, partition] : topic.partitions) {
    if (partition.replicas.size() >= needed || partition.leader == no_broker) continue;
    if (is_reassigning(partition)) continue;
    const std::vector<BrokerId> replicas = grown_replicas(image, partition, needed, held);
    if (replicas == partition.replicas) continue;
    if (auto record = reassign_partition(image, server, topic, index, replicas)) {
      upkeep.records.push_back(*std::move(record));
      ++grown;
    }
  }
  if (grown == 0) return;
  upkeep.notices.push_back(fmt::format("adding replicas to {} partitions of {}, for {} in each",
                                       grown, topic.name, needed));
}

/// A higher minimum would block the writes unless all replicas are in sync.
std::optional<std::int16_t> raised_min_isr(const Image& image, const config::ServerConfig& server,
                                           const Topic& topic) {
  const std::int16_t replicas = needed_replicas(image, server);
  const std::int16_t wanted =
      rlmm_number(server, "min.isr").value_or(remote_metadata_min_isr(replicas));
  if (effective_min_isr(image, topic, server) >= wanted) return std::nullopt;
  for (const auto& [index, partition] : topic.partitions) {
    if (is_reassigning(partition) || std::ssize(partition.isr) < std::max(replicas, wanted))
      return std::nullopt;
  }
  return wanted;
}

void add_overrides(const Image& image, const config::ServerConfig& server, const Topic& topic,
                   RemoteMetadataUpkeep& upkeep) {
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(ResourceType::topic);
  resource.resource_name = topic.name;
  std::string changes;
  const auto set = [&](std::string_view key, std::string_view value) {
    auto& entry = resource.configs.emplace_back();
    entry.name = key;
    entry.config_operation = static_cast<std::int8_t>(config::AlterOperation::set);
    entry.value = std::string(value);
    changes += fmt::format(" {}={}", key, value);
  };
  const auto own = image.overrides(ResourceType::topic, topic.name);
  for (const SafeSetting& setting : remote_metadata_settings) {
    if (!own->contains(setting.key) && !MUTANT("P9")) set(setting.key, setting.value);
  }
  if (const auto min_isr = raised_min_isr(image, server, topic))
    set("min.insync.replicas", std::to_string(*min_isr));
  if (changes.empty()) return;
  std::vector<Record> records = incremental_alter_configs(image, request, server).records;
  if (records.empty()) return;
  std::ranges::move(records, std::back_inserter(upkeep.records));
  upkeep.notices.push_back(fmt::format("configuring {}:{}", topic.name, changes));
}

}  // namespace

ApiError check_remote_metadata_partitions(const Image& image, std::string_view topic) {
  if (topic != remote_metadata_topic || MUTANT("P1")) return {};
  return refuse_while_it_may_list(
      image, ErrorCode::invalid_partitions,
      fmt::format("Cannot add partitions to {}, because its records would map to other partitions",
                  topic),
      fmt::format("Set {}num.partitions before the topic is created", rlmm_prefix));
}

ApiError check_remote_metadata_deletion(const Image& image, const Topic& topic) {
  if (topic.name != remote_metadata_topic || MUTANT("P2")) return {};
  if (is_remote_metadata_abandoned(image)) return {};
  return refuse_while_in_use(image, ErrorCode::policy_violation,
                             fmt::format("Cannot delete {}", topic.name),
                             "Delete the tiered topics first. If it is corrupt, replace it with "
                             "`cairn tiering rebuild --replace`");
}

ApiError check_remote_metadata_unused(const Image& image,
                                      const Result<std::optional<std::string>>& listed) {
  const Topic* topic = image.topic(remote_metadata_topic);
  if (topic == nullptr || is_remote_metadata_abandoned(image)) return {};
  if ((listed && !*listed) || MUTANT("P2") || MUTANT("P13")) return {};
  if (ApiError in_use = check_remote_metadata_deletion(image, *topic); !in_use.ok()) return in_use;
  const std::string why =
      listed ? fmt::format(
                   "It still lists remote segments of the topic {}. The brokers delete those "
                   "about twice remote.log.manager.task.interval.ms after the topic, "
                   "unless `cairn doctor` reports a problem with the store",
                   listed->value_or(""))
             : fmt::format("It may list remote segments of deleted topics, but {}",
                           listed.error().message());
  return error(ErrorCode::policy_violation,
               fmt::format("Cannot delete {}. {}. Try again later. To leave the objects in the "
                           "store for good, first run `cairn config set broker default {}={}`.",
                           topic->name, why, config::remote_replace_key, topic->id.text()));
}

bool is_remote_metadata_abandoned(const Image& image) {
  const Topic* topic = image.topic(remote_metadata_topic);
  const auto cluster = image.overrides(ResourceType::broker, "");
  const auto named = cluster->find(config::remote_replace_key);
  return topic != nullptr && named != cluster->end() && named->second == topic->id.text();
}

ApiError check_remote_metadata_truncation(const Image& image, std::string_view topic) {
  if (topic != remote_metadata_topic || MUTANT("P3")) return {};
  return refuse_while_it_may_list(
      image, ErrorCode::policy_violation, fmt::format("Cannot delete records of {}", topic),
      "To delete remote segments, delete records of the tiered topic, or lower its retention");
}

ApiError check_remote_metadata_replicas(const Image& image, const config::ServerConfig& server,
                                        const Topic& topic, const Partition& partition,
                                        std::size_t replicas) {
  if (topic.name != remote_metadata_topic || MUTANT("P7")) return {};
  const std::size_t least = std::min(without(partition.replicas, partition.adding_replicas).size(),
                                     static_cast<std::size_t>(needed_replicas(image, server)));
  if (replicas >= least) return {};
  return refuse_while_in_use(
      image, ErrorCode::invalid_replication_factor,
      fmt::format("Cannot lower the replication factor of {} below {}", topic.name, least),
      "To shrink the cluster, first name the leaving brokers in cairn.balancer.drain");
}

ApiError check_remote_metadata_configs(const Image& image, const config::ServerConfig& server,
                                       const ConfigResource& resource, const Overrides& overrides) {
  const bool is_topic = resource.type == ResourceType::topic;
  if (is_topic && resource.name != remote_metadata_topic) {
    const bool enables = is_tiered(overrides) && !is_tiered(image, resource.name);
    return enables ? check_before_tiering(image, server) : ApiError{};
  }
  const bool exists = image.topic(remote_metadata_topic) != nullptr;
  if (!is_topic && (resource.type != ResourceType::broker || !exists)) return {};
  if (exists ? MUTANT("P4") : MUTANT("P5")) return {};
  Image after = image;
  after.configs.set(resource, std::make_shared<const Overrides>(overrides));
  const SafeSetting* unsafe = find_unsafe_setting(exists ? &image : nullptr, after, server);
  if (unsafe == nullptr && is_topic)
    unsafe = find_removed_setting(*image.overrides(resource.type, resource.name), overrides);
  if (unsafe == nullptr) return {};
  // A topic that has been in use has its own overrides, and inherits none of these settings.
  const auto refuse = exists && is_topic ? refuse_while_it_may_list : refuse_while_in_use;
  return refuse(
      image, ErrorCode::invalid_config,
      fmt::format("With this {}, {} could remove records of {}", unsafe->key, unsafe->risk,
                  remote_metadata_topic),
      fmt::format("{} needs the overrides {}", remote_metadata_topic, safe_settings_text()));
}

RemoteMetadataUpkeep maintain_remote_metadata(const Image& image,
                                              const config::ServerConfig& server) {
  const Topic* topic = image.topic(remote_metadata_topic);
  if (topic == nullptr) return {};
  RemoteMetadataUpkeep upkeep;
  add_overrides(image, server, *topic, upkeep);
  // One change at a time: the rules of a reassignment depend on min.insync.replicas.
  if (upkeep.records.empty() && !MUTANT("P8")) add_replicas(image, server, *topic, upkeep);
  // This comes last because it reads the overrides of all topics.
  if (upkeep.records.empty() || !find_dependent_topic(image)) return {};
  return upkeep;
}

}  // namespace cairn::metadata
