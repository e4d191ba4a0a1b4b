// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/config/foreign_periods.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/metadata/configs.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/flushing.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>
#include <cairn/metadata/scram_users.hpp>
#include <cairn/metadata/tiering.hpp>

#include "assignments.hpp"
#include "new_records.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

ApiError to_api_error(const config::ConfigError& wrong) { return {wrong.code, wrong.message}; }

/// Does what is to be configured exist? Kafka's words.
ApiError check_exists(const Image& image, const ConfigResource& resource) {
  if (resource.type == ResourceType::topic && !resource.name.empty() &&
      !image.topic_ids.contains(resource.name)) {
    return error(ErrorCode::unknown_topic_or_partition,
                 fmt::format("The topic '{}' does not exist.", resource.name));
  }
  if (resource.type == ResourceType::broker && !resource.name.empty()) {
    const auto id = parse_broker_id(resource.name);
    if (!id) return error(ErrorCode::invalid_request, "Invalid broker name " + resource.name);
    if (image.broker(*id) == nullptr && !image.controllers.contains(*id)) {
      return error(ErrorCode::broker_id_not_registered,
                   fmt::format("No node with id {} found.", *id));
    }
  }
  return {};
}

ApiError check_type(ResourceType type) {
  switch (type) {
    case ResourceType::topic:
    case ResourceType::broker:
    case ResourceType::client_metrics:
    case ResourceType::group:
      return {};
    case ResourceType::broker_logger:  // each node's own, by IncrementalAlterConfigs alone
    case ResourceType::unknown:
      break;
  }
  return error(ErrorCode::invalid_request,
               fmt::format("Unknown resource type {}", static_cast<int>(type)));
}

/// Only brokers have a resource without a name: the default of all.
ApiError check_name(const ConfigResource& resource) {
  if (!resource.name.empty()) return {};
  switch (resource.type) {
    case ResourceType::topic:
      return error(ErrorCode::invalid_request, "Default topic resources are not allowed.");
    case ResourceType::client_metrics:
      return error(ErrorCode::invalid_request, "Subscription name can't be empty");
    case ResourceType::group:
      return error(ErrorCode::invalid_request, "Default group resources are not allowed.");
    default:
      return {};
  }
}

/// Kafka's controller knows lists among topic and broker keys only.
ApiError check_list_operations(ResourceType type,
                               const std::vector<config::Alteration>& alterations) {
  if (type != ResourceType::group && type != ResourceType::client_metrics) return {};
  for (const config::Alteration& alteration : alterations) {
    const bool appends = alteration.operation == config::AlterOperation::append;
    if (!appends && alteration.operation != config::AlterOperation::subtract) continue;
    return error(ErrorCode::invalid_config,
                 fmt::format("Can't {} to key {} because its type is not LIST.",
                             appends ? "APPEND" : "SUBTRACT", alteration.key));
  }
  return {};
}

/// Keys that Kafka has removed since they were set mean nothing, and must not stand in the way of
/// other changes: only a request that names one fails.
Overrides without_removed_keys(config::Scope scope, Overrides overrides,
                               const std::vector<std::string>& changed) {
  std::erase_if(overrides, [&](const auto& entry) {
    return config::find(scope, entry.first) == nullptr &&
           std::ranges::find(changed, entry.first) == changed.end();
  });
  return overrides;
}

/// Kafka brokers pass the keys that they do not know to their plug-ins.
bool may_have_unknown_keys(const Image& image, const ConfigResource& resource) {
  if (resource.type != ResourceType::broker) return false;
  const auto id = parse_broker_id(resource.name);
  if (!id) return has_kafka_broker(image);
  return controller_implementation(image, *id) == Implementation::kafka;
}

ApiError validate(const config::ServerConfig& server, const ConfigResource& resource,
                  const Overrides& after, const std::vector<std::string>& changed) {
  config::Validation valid;
  switch (resource.type) {
    case ResourceType::topic:
      valid = config::validate_topic(server,
                                     without_removed_keys(config::Scope::topic, after, changed));
      break;
    case ResourceType::group:
      valid = config::validate_group(server,
                                     without_removed_keys(config::Scope::group, after, changed));
      break;
    case ResourceType::client_metrics:
      valid = config::validate_client_metrics(
          resource.name, without_removed_keys(config::Scope::client_metrics, after, changed));
      break;
    default:
      valid = config::validate_broker(server,
                                      resource.name.empty() ? config::BrokerTarget::all_brokers
                                                            : config::BrokerTarget::one_broker,
                                      after, changed);
  }
  return valid ? ApiError{} : to_api_error(valid.error());
}

/// One record for each key that differs, in order of key.
void add_records(const ConfigResource& resource, const Overrides& before, const Overrides& after,
                 std::vector<Record>& records) {
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) records.push_back(config_record(resource, key, std::nullopt));
  }
  for (const auto& [key, value] : after) {
    const auto at = before.find(key);
    const bool same = at != before.end() && at->second == value;
    if (!same) records.push_back(config_record(resource, key, value));
  }
}

/// What both requests check before they look at values: keys that stand twice, null values.
template <class Entries, class MayBeNull>
ApiError check_entries(const Entries& entries, MayBeNull&& may_be_null) {
  std::set<std::string_view> keys;
  std::vector<std::string_view> nulls;
  for (const auto& entry : entries) {
    if (!keys.insert(entry.name).second) {
      return error(ErrorCode::invalid_request, "Error due to duplicate config keys");
    }
    if (!entry.value && !may_be_null(entry)) nulls.push_back(entry.name);
  }
  if (nulls.empty()) return {};
  return error(ErrorCode::invalid_request,
               fmt::format("Null value not supported for : {}", fmt::join(nulls, ", ")));
}

template <class Resources>
std::set<ConfigResource> resources_that_stand_twice(const Resources& resources) {
  std::set<ConfigResource> once, twice;
  for (const auto& resource : resources) {
    const ConfigResource key{ResourceType(resource.resource_type), resource.resource_name};
    if (!once.insert(key).second) twice.insert(key);
  }
  return twice;
}

constexpr std::string_view min_isr_key = "min.insync.replicas";

bool changes_min_isr(const Overrides& before, const Overrides& after) {
  const auto was = before.find(min_isr_key);
  const auto is = after.find(min_isr_key);
  if (was == before.end() || is == after.end()) return (was == before.end()) != (is == after.end());
  return was->second != is->second;
}

/// Eligible leader replicas rest on a value that the controller knows of all brokers (KIP-966).
ApiError check_min_isr(const ConfigResource& resource, const Overrides& after) {
  if (resource.type != ResourceType::broker) return {};
  if (!resource.name.empty()) {
    return error(ErrorCode::invalid_config,
                 "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
  }
  if (after.contains(min_isr_key)) return {};
  return error(ErrorCode::invalid_config,
               "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
}

/// No older record can say which directories are cordoned (KIP-1066).
ApiError check_cordoning(const Image& image, const ConfigResource& resource,
                         const std::vector<std::string>& changed) {
  if (resource.type != ResourceType::broker || supports_cordoning(image.metadata_version()) ||
      std::ranges::find(changed, "cordoned.log.dirs") == changed.end()) {
    return {};
  }
  return error(ErrorCode::invalid_config,
               "The cordoned.log.dirs configuration value cannot be set because it requires "
               "metadata.version >= 4.3-IV0");
}

/// Who is eligible was found with another minimum: of the topic, or of all.
Record clear_elr(const ConfigResource& resource) {
  protocol::ClearElrRecord record;
  if (resource.type == ResourceType::topic) record.topic_name = resource.name;
  return {std::move(record), 0};
}

/// Where nobody leads nothing has been committed since: whoever was eligible still is, whatever the
/// minimum, and nobody else may lead.
void keep_eligible_without_leader(const Image& image, const ConfigResource& resource,
                                  std::vector<Record>& records) {
  const std::int16_t version = record_versions(image.metadata_version()).partition_change;
  for (const auto& [id, topic] : image.topics) {
    if (resource.type == ResourceType::topic && topic->name != resource.name) continue;
    for (const auto& [index, partition] : topic->partitions) {
      if (partition.leader != no_broker) continue;
      if (partition.elr.empty() && partition.last_known_elr.empty()) continue;
      protocol::PartitionChangeRecord change;
      change.topic_id = id;
      change.partition_id = index.value();
      change.eligible_leader_replicas = to_numbers(partition.elr);
      change.last_known_elr = to_numbers(partition.last_known_elr);
      records.push_back({std::move(change), version});
    }
  }
}

/// The part that both requests share. `overrides_after` gives the wanted overrides or an error.
template <class Request, class Response, class OverridesAfter>
Decision<Response> alter(const Image& image, const Request& request,
                         const config::ServerConfig& server, OverridesAfter&& overrides_after) {
  Decision<Response> decision;
  std::vector<Record> clearing, kept;
  Image draft = image;  // with the resources that are accepted so far
  const std::set<ConfigResource> twice = resources_that_stand_twice(request.resources);
  for (const auto& wanted : request.resources) {
    const ConfigResource resource{ResourceType(wanted.resource_type), wanted.resource_name};
    auto& result = decision.response.responses.emplace_back();
    result.resource_type = wanted.resource_type;
    result.resource_name = wanted.resource_name;
    const std::shared_ptr<const Overrides> before = image.overrides(resource.type, resource.name);
    Overrides after;
    ApiError wrong;
    if (twice.contains(resource)) {
      wrong = error(ErrorCode::invalid_request, "Each resource must appear at most once.");
    }
    if (wrong.ok()) wrong = check_type(resource.type);
    if (wrong.ok()) wrong = overrides_after(wanted, *before, after);
    if (wrong.ok()) wrong = check_name(resource);
    if (wrong.ok()) wrong = check_exists(image, resource);
    if (wrong.ok()) {
      std::vector<std::string> changed;
      for (const auto& entry : wanted.configs) changed.push_back(entry.name);
      if (may_have_unknown_keys(image, resource)) {
        std::erase_if(changed, [](const auto& key) { return !find(config::Scope::broker, key); });
      }
      wrong = validate(server, resource, after, changed);
      if (wrong.ok()) wrong = check_cordoning(image, resource, changed);
    }
    if (wrong.ok() && resource.type == ResourceType::topic)
      wrong = check_tiering_change(image, server, resource.name, after);
    if (wrong.ok()) wrong = check_remote_metadata_configs(draft, server, resource, after);
    const bool elr_concerned = supports_elr(image) && changes_min_isr(*before, after);
    if (wrong.ok() && elr_concerned) wrong = check_min_isr(resource, after);
    result.error_code = wrong.code;
    result.error_message = to_message(wrong);
    if (!wrong.ok()) continue;
    std::vector<Record> records;
    add_records(resource, *before, after, records);
    apply_decided(draft, records);
    if (request.validate_only) continue;
    std::ranges::move(records, std::back_inserter(decision.records));
    std::ranges::move(withdraw_declarations(image, resource, after), std::back_inserter(kept));
    if (elr_concerned) {
      clearing.push_back(clear_elr(resource));
      keep_eligible_without_leader(image, resource, kept);
    }
  }
  std::ranges::move(clearing, std::back_inserter(decision.records));
  std::ranges::move(kept, std::back_inserter(decision.records));
  return decision;
}

/// For a person: "broker 1", "topic t".
std::string name_of(const ConfigResource& resource) {
  switch (resource.type) {
    case ResourceType::broker:
      return resource.name.empty() ? "all brokers" : "broker " + resource.name;
    case ResourceType::topic:
      return "topic " + resource.name;
    case ResourceType::group:
      return "group " + resource.name;
    default:
      return "client metrics " + resource.name;
  }
}

}  // namespace

std::optional<BrokerId> parse_broker_id(std::string_view name) {
  return text::number<std::int32_t>(name).transform([](std::int32_t id) { return BrokerId(id); });
}

std::string settings_without_effect(const Image* before, const Image& after, BrokerId self) {
  struct Where {
    std::string first;
    std::size_t count = 0;
  };
  std::map<std::string, Where> keys;
  const std::string own = fmt::format("{}", self);
  using Configs = decltype(Image::configs);
  const Configs nothing;
  const auto look = [&](const Configs::Entry* old, const Configs::Entry* now) {
    if (now == nullptr) return;
    const ConfigResource& resource = now->first;
    const bool of_a_broker = resource.type == ResourceType::broker && !resource.name.empty();
    if (of_a_broker && resource.name != own) return;
    for (const auto& [key, value] : *now->second) {
      if (config::has_effect(resource.type, key)) continue;
      if (old != nullptr) {
        const auto at = old->second->find(key);
        if (at != old->second->end() && at->second == value) continue;
      }
      Where& where = keys[key];
      if (where.count++ == 0) where.first = name_of(resource);
    }
  };
  Configs::difference(before == nullptr ? nothing : before->configs, after.configs, look);
  std::string text;
  for (const auto& [key, where] : keys) {
    text += fmt::format("{}{} ({}", text.empty() ? "" : ", ", key, where.first);
    text += where.count == 1 ? ")" : fmt::format(" and {} more)", where.count - 1);
  }
  return text;
}

Decision<protocol::AlterConfigsResponse> alter_configs(const Image& image,
                                                       const protocol::AlterConfigsRequest& request,
                                                       const config::ServerConfig& server) {
  using Wanted = protocol::AlterConfigsRequest::AlterConfigsResource;
  const auto replaced = [](const Wanted& wanted, const Overrides& before, Overrides& after) {
    ApiError wrong = check_entries(wanted.configs, [](const auto&) { return false; });
    if (!wrong.ok()) return wrong;
    // A tool that replaces the defaults of all brokers does not know these keys. Without them,
    // initial users that were removed would be created again, topics would lose protection, and the
    // cluster would lose its remote store. Likewise, an incomplete topic would become readable.
    for (const std::string_view key :
         {created_users_key, config::protected_topics_key, config::remote_claim_key,
          config::foreign_periods_key, config::import_key}) {
      if (const auto kept = before.find(key); kept != before.end()) after.insert(*kept);
    }
    for (const auto& entry : wanted.configs) after[entry.name] = *entry.value;
    return ApiError{};
  };
  return alter<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse>(image, request,
                                                                              server, replaced);
}

Decision<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(
    const Image& image, const protocol::IncrementalAlterConfigsRequest& request,
    const config::ServerConfig& server) {
  using Wanted = protocol::IncrementalAlterConfigsRequest::AlterConfigsResource;
  const auto changed = [](const Wanted& wanted, const Overrides& before, Overrides& after) {
    const auto removes = [](const auto& entry) {
      return config::AlterOperation(entry.config_operation) == config::AlterOperation::remove;
    };
    ApiError wrong = check_entries(wanted.configs, removes);
    if (!wrong.ok()) return wrong;
    std::vector<config::Alteration> alterations;
    for (const auto& entry : wanted.configs) {
      alterations.push_back(
          {entry.name, config::AlterOperation(entry.config_operation), entry.value});
    }
    wrong = check_list_operations(ResourceType(wanted.resource_type), alterations);
    if (!wrong.ok()) return wrong;
    auto result =
        config::apply_alterations(ResourceType(wanted.resource_type), before, alterations);
    if (!result) return to_api_error(result.error());
    after = *std::move(result);
    return ApiError{};
  };
  return alter<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse>(
      image, request, server, changed);
}

}  // namespace cairn::metadata
