// SPDX-License-Identifier: Apache-2.0
#include "take_survey.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/setup/preflight.hpp>

#include "node_settings.hpp"

namespace cairn::cli::migration {
namespace {

using runtime::Task;
using transport::ConnectionSecurity;

constexpr Duration node_timeout = std::chrono::seconds(5);

/// One request over a connection of its own, which works at controllers too.
template <class Request>
Task<Result<typename Request::Response>> call_node(Session& session, ConnectionSecurity security,
                                                   runtime::Endpoint at, Request request) {
  transport::SecureNetwork network(session.shard, session.network, std::move(security));
  transport::Peer peer(session.shard, network, std::move(at), {});
  const Instant deadline = session.shard.clock().now() + node_timeout;
  auto response = co_await peer.call_by(std::move(request), std::nullopt, deadline);
  co_await peer.stop();
  co_return response;
}

protocol::ApiVersionsRequest features_request() {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "cairn";
  request.client_software_version = version();
  return request;
}

/// Without `keys`, all settings.
Task<Result<std::vector<client::ConfigEntry>>> settings_of(
    Session& session, ConnectionSecurity security, const SurveyedNode& node,
    std::optional<std::vector<std::string>> keys) {
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(client::ResourceKind::broker);
  resource.resource_name = fmt::format("{}", node.id);
  resource.configuration_keys = std::move(keys);
  request.include_synonyms = true;
  CO_TRY(auto response,
         co_await call_node(session, std::move(security), node.address, std::move(request)));
  std::vector<client::ConfigEntry> entries;
  for (auto& result : response.results) {
    if (result.error_code != ErrorCode::none) {
      co_return fail(result.error_code, "DescribeConfigs failed", to_string(result.error_code));
    }
    for (auto& one : result.configs) {
      entries.push_back(
          {.name = one.name, .value = one.value, .source = one.config_source, .documentation = {}});
      for (auto& synonym : one.synonyms) {
        entries.back().synonyms.push_back({synonym.name, synonym.value, synonym.source});
      }
    }
  }
  co_return entries;
}

Task<Result<>> describe_node(Session& session, ConnectionSecurity security, SurveyedNode& node) {
  protocol::ApiVersionsRequest request = features_request();
  CO_TRY(const auto versions,
         co_await call_node(session, security, node.address, std::move(request)));
  node.migrates_from_zookeeper = versions.zk_migration_ready;
  auto settings = co_await settings_of(session, security, node, std::nullopt);
  if (!node.is_broker && code_of(settings) == ErrorCode::unsupported_version) {
    node.implementation = Implementation::kafka;
    co_return Result<>{};
  }
  CO_TRY(node.settings, std::move(settings));
  std::vector<std::string> keys{std::string(config::status_version_key)};
  CO_TRY(const auto status, co_await settings_of(session, security, node, std::move(keys)));
  // Earlier releases of Cairn do not report their version.
  decltype(metadata::Broker::features) features;
  for (const auto& one : versions.supported_features) {
    features[one.name] = {one.min_version, one.max_version};
  }
  node.implementation =
      status.empty() ? metadata::implementation_of(features) : Implementation::cairn;
  co_return Result<>{};
}

Task<> survey_node(Session& session, ConnectionSecurity security, SurveyedNode& node) {
  const Result<> described = co_await describe_node(session, std::move(security), node);
  if (!described) node.failure = described.error().message();
}

/// Before Kafka 3.9, only the brokers' settings have the addresses of the controllers.
void add_configured_addresses(Survey& survey) {
  for (const SurveyedNode& broker : survey.nodes) {
    for (const std::string& voter :
         config::split_list(broker.setting("controller.quorum.voters"))) {
      const std::size_t at = voter.find('@');
      const auto addresses = client::parse_bootstrap(voter.substr(at + 1));
      for (SurveyedNode& node : survey.nodes) {
        const bool is_voter = voter.substr(0, at) == fmt::format("{}", node.id);
        if (is_voter && addresses && node.address.host.empty()) node.address = addresses->front();
      }
    }
  }
}

/// Only controllers list the registered controllers. Empty if none responds.
Task<std::map<BrokerId, runtime::Endpoint>> registered_controllers(Session& session,
                                                                   ConnectionSecurity security,
                                                                   const Survey& survey) {
  std::map<BrokerId, runtime::Endpoint> registered;
  if (!survey.status.quorum) co_return registered;
  const auto leader = survey.status.quorum->listeners.find(survey.active_controller());
  if (leader == survey.status.quorum->listeners.end() || leader->second.empty())
    co_return registered;
  constexpr std::int8_t controller_endpoints = 2;
  protocol::DescribeClusterRequest request;
  request.endpoint_type = controller_endpoints;
  const auto response = co_await call_node(session, std::move(security),
                                           leader->second.front().endpoint, std::move(request));
  if (!response) co_return registered;
  for (const auto& one : response->brokers) {
    registered[BrokerId(one.broker_id)] = {one.host, static_cast<std::uint16_t>(one.port)};
  }
  co_return registered;
}

void list_nodes(Survey& survey, std::map<BrokerId, runtime::Endpoint> controllers) {
  std::map<BrokerId, SurveyedNode> nodes;
  if (const auto& quorum = survey.status.quorum) {
    for (const auto& [id, listeners] : quorum->listeners) {
      if (!listeners.empty()) controllers[id] = listeners.front().endpoint;
    }
    for (const auto& voter : quorum->voters) nodes[voter.id].is_controller = true;
    for (const auto& [id, address] : controllers) {
      const bool observes =
          std::ranges::count(quorum->observers, id, &client::QuorumReplica::id) > 0;
      if (!observes && !nodes.contains(id)) {
        survey.departed_controllers.push_back(id);
        continue;
      }
      nodes[id].is_controller = true;
      nodes[id].address = address;
    }
  }
  for (const auto* brokers : {&survey.status.cluster.brokers, &survey.status.cluster.fenced}) {
    for (const client::BrokerNode& broker : *brokers) {
      nodes[broker.id].is_broker = true;
      nodes[broker.id].address = broker.endpoint;
    }
  }
  for (auto& [id, node] : nodes) {
    node.id = id;
    survey.nodes.push_back(std::move(node));
  }
}

Task<Result<>> add_topic_settings(client::Admin& admin, Survey& survey) {
  constexpr std::size_t per_request = 1'000;
  const auto& topics = survey.status.topics;
  for (std::size_t first = 0; first < topics.size(); first += per_request) {
    std::vector<std::string> names;
    for (std::size_t i = first; i < std::min(first + per_request, topics.size()); ++i) {
      names.push_back(topics[i].name);
    }
    CO_TRY(const auto described, co_await admin.describe_topic_configs(std::move(names), {}));
    for (const auto& [topic, entries] : described) {
      for (const client::ConfigEntry& entry : entries) {
        if (config::ConfigSource(entry.source) != config::ConfigSource::dynamic_topic) continue;
        survey.topic_settings[topic][entry.name] = entry.value.value_or("");
      }
    }
  }
  co_return Result<>{};
}

Task<Result<>> add_cluster_facts(cairn::survey::Surveyor& surveyor, Survey& survey) {
  client::Admin& admin = surveyor.admin();
  const cairn::survey::Selection selection;
  CO_TRY(auto seen, co_await surveyor.survey_status(selection));
  survey.status = std::move(seen.status);
  if (code_of(survey.status.quorum) == ErrorCode::cluster_authorization_failed) {
    co_return std::unexpected(survey.status.quorum.error());
  }
  for (const client::Feature& feature : seen.features) {
    if (feature.level > 0) survey.features[feature.name] = feature.level;
  }
  CO_TRY(co_await add_topic_settings(admin, survey));
  // A broker may be down, which is reported as such.
  const auto note_failure = [&survey](std::string_view subject, const Error& error) {
    survey.failed_queries.push_back(
        fmt::format("{} cannot be listed: {}", subject, error.message()));
  };
  auto hidden = co_await cairn::survey::query_hidden_topics(admin, survey.status);
  if (!hidden) note_failure("the brokers' replicas", hidden.error());
  if (hidden) survey.hidden_topics = *std::move(hidden);
  auto groups = co_await admin.list_groups();
  if (!groups) note_failure("the groups", groups.error());
  if (groups) survey.groups = *std::move(groups);
  co_return Result<>{};
}

/// The inter-broker listener of a broker, preferably not the file's own node.
std::optional<runtime::Endpoint> inter_broker_address(const Survey& survey,
                                                      const config::ServerConfig& own) {
  std::optional<runtime::Endpoint> found;
  for (const SurveyedNode& node : survey.nodes) {
    const auto config = read_settings(node).config;
    if (!node.is_broker || !config) continue;
    for (const config::ListenerConfig& listener : config->advertised_listeners) {
      if (listener.name != own.inter_broker_listener_name) continue;
      found = {listener.host.empty() ? node.address.host : listener.host, listener.port};
      if (node.id != own.node_id) return found;
    }
  }
  return found;
}

Task<> try_login(Session& session, ConnectionSecurity security, runtime::Endpoint at,
                 std::string_view kind, ConfigFile& file) {
  protocol::ApiVersionsRequest request = features_request();
  const auto response = co_await call_node(session, std::move(security), at, std::move(request));
  if (response) co_return;
  file.failed_logins.push_back(
      fmt::format("the {} at {}: {}", kind, to_string(at), response.error().message()));
}

Task<> try_logins(Session& session, const setup::Preflight& own, Survey& survey) {
  if (required(own.config).broker_role) {
    if (const auto at = inter_broker_address(survey, required(own.config))) {
      co_await try_login(session, own.to_brokers, *at, "broker", required(survey.file));
    }
  }
  if (!survey.status.quorum || required(own.config).is_whole_quorum()) co_return;
  for (const auto& [id, listeners] : survey.status.quorum->listeners) {
    if (listeners.empty()) continue;
    co_await try_login(session, own.to_controllers, listeners.front().endpoint, "controller",
                       required(survey.file));
  }
}

}  // namespace

Task<Result<Survey>> take_survey(Session& session, Globals globals, std::string config_file) {
  Survey survey;
  cairn::survey::Surveyor surveyor(session.shard, session.network, globals.client_options());
  const Result<> added = co_await add_cluster_facts(surveyor, survey);
  co_await surveyor.stop();
  CO_TRY(added);
  setup::Preflight own;
  if (!config_file.empty()) {
    own = co_await setup::preflight(session.disk, config_file, session.environment);
    survey.file = {std::move(config_file), own.config, own.problems, {}};
  }
  const ConnectionSecurity& to_controllers = own.config ? own.to_controllers : globals.security;
  auto registered = co_await registered_controllers(session, to_controllers, survey);
  list_nodes(survey, std::move(registered));
  std::vector<Task<>> of_brokers, of_controllers;
  for (SurveyedNode& node : survey.nodes) {
    if (node.is_broker) of_brokers.push_back(survey_node(session, globals.security, node));
  }
  co_await runtime::do_all(session.shard.context(), std::move(of_brokers));
  add_configured_addresses(survey);
  for (SurveyedNode& node : survey.nodes) {
    if (!node.is_broker) of_controllers.push_back(survey_node(session, to_controllers, node));
  }
  co_await runtime::do_all(session.shard.context(), std::move(of_controllers));
  if (own.config) co_await try_logins(session, own, survey);
  co_return survey;
}

}  // namespace cairn::cli::migration
