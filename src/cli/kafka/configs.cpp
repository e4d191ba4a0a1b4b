// SPDX-License-Identifier: Apache-2.0
// kafka-configs
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/config/settings.hpp>
#include <cairn/protocol/messages/list_config_resources.hpp>

#include "client_configs.hpp"
#include "clients.hpp"
#include "config_changes.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using client::ResourceKind;
using runtime::Task;

namespace {

constexpr Option configs_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"bootstrap-controller", Takes::text,
     "Bootstrap controllers; not supported with Cairn's brokers"},
    {"command-config", Takes::text, "Client properties file"},
    {"describe", Takes::nothing, "List the configurations of an entity"},
    {"alter", Takes::nothing, "Alter the configurations of an entity"},
    {"all", Takes::nothing, "With --describe: include default values"},
    {"add-config", Takes::text, "Configurations to set, as key=value,key=[value,value]"},
    {"add-config-file", Takes::text, "Properties file with configurations to set"},
    {"delete-config", Takes::text, "Keys to reset to their defaults, as key,key"},
    {"entity-type", Takes::texts, "topics, brokers, broker-loggers, groups, users, clients or ips"},
    {"entity-name", Takes::texts, "Entity name, such as a topic, broker ID, group or user"},
    {"entity-default", Takes::nothing,
     "Select the default entity for brokers, users, clients or ips"},
    {"topic", Takes::text, "Select this topic"},
    {"broker", Takes::text, "Select this broker"},
    {"broker-defaults", Takes::nothing, "Select the cluster-wide broker defaults"},
    {"broker-logger", Takes::text, "Select the log levels of this broker"},
    {"group", Takes::text, "Select this group"},
    {"user", Takes::text, "Select the quotas and SCRAM credentials of this user"},
    {"user-defaults", Takes::nothing, "Select the default user quotas"},
    {"client", Takes::text, "Select the quotas of this client ID"},
    {"client-defaults", Takes::nothing, "Select the default client ID quotas"},
    {"ip", Takes::text, "Select the quotas of this IP address"},
    {"ip-defaults", Takes::nothing, "Select the default IP address quotas"},
    {"client-metrics", Takes::text, "Not supported"},
};

struct Entity {
  std::string_view type;      // "topics"
  std::string_view singular;  // "topic"
  ResourceKind kind = ResourceKind::topic;
  std::int8_t own_source = 0;  // the ConfigSource of values set on the entity itself
};

constexpr Entity entities[] = {
    {"topics", "topic", ResourceKind::topic, 1},
    {"brokers", "broker", ResourceKind::broker, 2},
    {"broker-loggers", "broker-logger", ResourceKind::broker_logger, 6},
    {"groups", "group", ResourceKind::group, 8},
};

/// The entity that the options select; without a name, all entities of the type.
struct Chosen {
  const Entity* entity = nullptr;
  std::optional<std::string> name;
  bool of_all_brokers = false;
};

Result<Chosen> chosen_entity(const Given& given) {
  if (given.has("client-metrics")) return invalid("--client-metrics: cairn takes no metrics");
  std::vector<Chosen> all;
  for (const Entity& entity : entities) {
    if (given.has(entity.singular)) all.push_back({&entity, given.text(entity.singular), false});
  }
  if (given.has("broker-defaults")) all.push_back({&entities[1], "", true});
  for (const auto& type : given.texts("entity-type")) {
    const auto found = std::ranges::find(entities, type, &Entity::type);
    if (found == std::end(entities)) {
      return invalid(
          type == "client-metrics"
              ? "client-metrics: cairn takes no metrics"
              : fmt::format("Invalid entity type {}, the entity type must be one of topics, "
                            "brokers, broker-loggers, groups, users, clients, ips",
                            type));
    }
    Chosen chosen{found, std::nullopt, false};
    const auto names = given.texts("entity-name");
    if (!names.empty()) chosen.name = names.front();
    if (given.has("entity-default")) chosen = {found, "", true};
    all.push_back(chosen);
  }
  if (all.empty()) return invalid("At least one entity type must be specified");
  if (all.size() > 1 || given.texts("entity-name").size() > 1) {
    return invalid("Exactly one entity type, and one name of it, can be specified at a time");
  }
  const Chosen& chosen = all.front();
  const bool of_broker = chosen.entity->type.starts_with("broker") && !chosen.of_all_brokers;
  if (of_broker && chosen.name && !text::parse_integer(*chosen.name)) {
    return invalid(
        fmt::format("The entity name for {} must be a valid integer broker id, found: {}",
                    chosen.entity->type, *chosen.name));
  }
  return chosen;
}

std::string check_configs(const Given& given) {
  Rules rules(given);
  rules.demand(given.has("describe") != given.has("alter"),
               "Command must include exactly one action: --describe, --alter");
  rules.demand(given.has("bootstrap-server") || given.has("bootstrap-controller"),
               "One of the required --bootstrap-server or --bootstrap-controller arguments must be "
               "specified");
  if (is_about_clients(given)) return rules.complaint() + check_client_configs(given);
  const auto chosen = chosen_entity(given);
  rules.demand(chosen.has_value(), chosen ? "" : chosen.error().message());
  if (!given.has("alter") || !chosen) return rules.complaint();
  rules.demand(chosen->name.has_value(), "An entity name must be specified with --alter");
  rules.demand(
      given.has("add-config") || given.has("add-config-file") || given.has("delete-config"),
      "At least one of --add-config, --add-config-file, or --delete-config must be specified with "
      "--alter");
  return rules.excludes("add-config", {"add-config-file"}).complaint();
}

Task<int> alter_entity(Session& session, Admin& admin, Given given, Chosen chosen) {
  auto changes = co_await requested_changes(session, given);
  if (!changes) co_return configs_failed(changes.error().message());
  const auto result =
      co_await admin.alter_configs(chosen.entity->kind, required(chosen.name), *std::move(changes));
  if (!result) co_return configs_failed(exception_text(result.error().code));
  if (result->error != ErrorCode::none) {
    co_return configs_failed(exception_text(result->error, result->message));
  }
  if (chosen.of_all_brokers) {
    say("Completed updating default config for {} in the cluster.\n", chosen.entity->type);
  } else {
    say("Completed updating config for {} {}.\n", chosen.entity->singular, required(chosen.name));
  }
  co_return 0;
}

std::string_view source_text(std::int8_t source) {
  constexpr std::string_view names[] = {"UNKNOWN",
                                        "DYNAMIC_TOPIC_CONFIG",
                                        "DYNAMIC_BROKER_CONFIG",
                                        "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                        "STATIC_BROKER_CONFIG",
                                        "DEFAULT_CONFIG",
                                        "DYNAMIC_BROKER_LOGGER_CONFIG",
                                        "DYNAMIC_CLIENT_METRICS_CONFIG",
                                        "DYNAMIC_GROUP_CONFIG"};
  const auto index = static_cast<std::size_t>(source);
  return source > 0 && index < std::size(names) ? names[index] : names[0];
}

std::string entry_line(const client::ConfigEntry& entry) {
  std::string synonyms;
  for (const auto& synonym : entry.synonyms) {
    synonyms += fmt::format("{}{}:{}={}", synonyms.empty() ? "" : ", ", source_text(synonym.source),
                            synonym.name, synonym.value.value_or("null"));
  }
  return fmt::format("  {}={} sensitive={} synonyms={{{}}}", entry.name,
                     entry.value.value_or("null"), entry.sensitive, synonyms);
}

Task<Result<>> describe_entity(Admin& admin, const Entity& entity, std::string name, bool all) {
  auto entries = co_await admin.describe_configs(entity.kind, name);
  if (code_of(entries) == ErrorCode::unknown_topic_or_partition) {
    say("The {} '{}' doesn't exist and doesn't have dynamic config.\n", entity.singular, name);
    co_return Result<>{};
  }
  if (!entries) co_return invalid(exception_text(entries.error().code));
  constexpr std::int8_t of_all_brokers =
      std::to_underlying(config::ConfigSource::dynamic_default_broker);
  const bool is_default = entity.kind == ResourceKind::broker && name.empty();
  const std::int8_t wanted = is_default ? of_all_brokers : entity.own_source;
  std::ranges::sort(*entries, {}, &client::ConfigEntry::name);
  Printer out;
  out.line(is_default ? fmt::format("Default configs for {} in the cluster are:", entity.type)
                      : fmt::format("{} configs for {} {} are:", all ? "All" : "Dynamic",
                                    entity.singular, name));
  for (const auto& entry : *entries) {
    if (all || entry.source == wanted) out.line(entry_line(entry));
  }
  co_return Result<>{};
}

/// Includes groups that so far exist only as a configuration.
Task<Result<std::vector<std::string>>> group_names(Admin& admin) {
  const auto groups = co_await admin.list_groups();
  if (!groups) co_return invalid(exception_text(groups.error().code));
  std::vector<std::string> names;
  for (const auto& group : *groups) names.push_back(group.id);
  protocol::ListConfigResourcesRequest request;
  request.resource_types.push_back(static_cast<std::int8_t>(ResourceKind::group));
  auto& cluster = admin.cluster();
  const auto configured = co_await cluster.call_any(std::move(request), cluster.api_deadline());
  if (configured) {  // brokers before 4.1 do not support this request
    for (const auto& resource : configured->config_resources) {
      names.push_back(resource.resource_name);
    }
  }
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  co_return names;
}

Task<Result<std::vector<std::string>>> names_of(Admin& admin, ResourceKind kind) {
  if (kind == ResourceKind::group) co_return co_await group_names(admin);
  std::vector<std::string> names;
  if (kind == ResourceKind::topic) {
    const auto topics = co_await admin.list_topics();
    if (!topics) co_return invalid(exception_text(topics.error().code));
    for (const auto& topic : *topics) names.push_back(topic.name);
    co_return names;
  }
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return invalid(exception_text(cluster.error().code));
  for (const auto& broker : cluster->brokers) names.push_back(fmt::to_string(broker.id.value()));
  if (kind == ResourceKind::broker) names.emplace_back();  // the cluster-wide default
  co_return names;
}

Task<int> run_configs_tool(Session& session, Admin& admin, Given given) {
  if (is_about_clients(given)) co_return co_await run_client_configs_tool(session, admin, given);
  const auto chosen = chosen_entity(given);  // validated by check_configs()
  if (given.has("alter")) co_return co_await alter_entity(session, admin, given, *chosen);
  std::vector<std::string> names;
  if (chosen->name) {
    names.push_back(required(chosen->name));
  } else {
    auto all = co_await names_of(admin, chosen->entity->kind);
    if (!all) co_return configs_failed(all.error().message());
    names = *std::move(all);
  }
  for (const auto& name : names) {
    const auto described = co_await describe_entity(admin, *chosen->entity, name, given.has("all"));
    if (!described) co_return configs_failed(described.error().message());
  }
  co_return 0;
}

}  // namespace

const Tool configs_tool{.name = "kafka-configs",
                        .what = "shows and changes settings of topics, brokers, groups and clients",
                        .instead = "cairn config",
                        .options = configs_options,
                        .main_class = "ConfigCommand",
                        .check = check_configs,
                        .run_with_admin = run_configs_tool};

}  // namespace cairn::cli::kafka
