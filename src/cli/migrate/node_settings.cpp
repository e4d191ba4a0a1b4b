// SPDX-License-Identifier: Apache-2.0
#include "node_settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/config/unsupported.hpp>
#include <cairn/security/node_settings.hpp>

namespace cairn::cli::migration {
namespace {

using config::ConfigSource;
using Findings = std::vector<Finding>;

bool names_classes(std::string_view key) {
  return key.ends_with(".class") || key.ends_with(".class.name") || key.ends_with(".reporters") ||
         key.ends_with(".assignors");
}

/// The classes that cairnd would skip with a warning. It rejects those that concern security.
void check_java_classes(const config::Overrides& settings, BrokerId id, Findings& findings) {
  for (const auto& [key, value] : settings) {
    if (!names_classes(key) || key == "authorizer.class.name") continue;
    if (key.starts_with("remote.log.") || key.starts_with("rsm.config.")) continue;  // built in
    if (!config::why_unsupported(key, value).empty()) continue;
    for (const std::string& name : config::split_list(value)) {
      if (!name.contains('.') || name.starts_with("org.apache.kafka.")) continue;
      add_finding(findings,
                  {Severity::blocker,
                   "java-plugin",
                   fmt::format("{} names the Java class {}, which Cairn cannot run", key, name),
                   "remove the class from the key, and restart the node if the key is static",
                   {id}});
    }
  }
}

void add_rejections(const config::Problems& problems, std::vector<BrokerId> nodes,
                    Findings& findings) {
  for (const std::string& problem : problems) {
    add_finding(findings,
                {Severity::blocker, "config-rejected", "cairnd would not start: " + problem,
                 "correct the configuration, and restart the node with it", nodes});
  }
}

void check_for_cairn(const SurveyedNode& node, const NodeSettings& settings, Findings& findings) {
  add_rejections(settings.problems, {node.id}, findings);
  check_java_classes(settings.fixed, node.id, findings);
  check_java_classes(settings.dynamic, node.id, findings);
  if (!settings.fixed.contains("log.dirs") && !settings.fixed.contains("log.dir")) {
    add_finding(findings, {Severity::blocker,
                           "config-missing",
                           "log.dirs is not set, and Cairn's default differs from Kafka's",
                           "set log.dirs=/tmp/kafka-logs, and restart the node",
                           {node.id}});
  }
  if (!settings.config) return;
  for (const auto& entry : settings.dynamic) {
    const std::string why = config::why_unsupported(*settings.config, {entry});
    if (why.empty()) continue;
    add_finding(findings, {Severity::blocker,
                           "config-rejected",
                           "cairnd would not start: dynamic configuration " + why,
                           "delete it with kafka-configs.sh --delete-config",
                           {node.id}});
  }
  // A listener that is open to the network is no more so after the migration.
  config::ServerConfig unexposed = *settings.config;
  for (config::ListenerConfig& listener : unexposed.listeners) listener.host = "localhost";
  for (const std::string& notice : unexposed.notices()) {
    add_finding(findings, {Severity::note,
                           "config-warning",
                           "cairnd will warn: " + notice,
                           "check that you do not depend on these settings",
                           {node.id}});
  }
}

/// Kafka has no defaults for what a Cairn node derives.
void check_file_for_kafka(const ConfigFile& file, Findings& findings) {
  const config::StaticConfig& settings = required(file.config).settings;
  const std::vector<BrokerId> nodes{required(file.config).node_id};
  const auto is_given = [&](std::string_view key) {
    const config::Setting* setting = settings.find(key);
    return setting != nullptr && setting->origin != config::Origin::derived;
  };
  if (!file.path.ends_with(".properties")) {
    findings.push_back({Severity::blocker, "config-rejected",
                        "Kafka cannot read YAML: " + file.path,
                        "write the same keys into a .properties file", nodes});
  }
  const std::vector<std::string_view> required[] = {
      {"process.roles"},       {"node.id"},
      {"listeners"},           {"controller.listener.names"},
      {"log.dirs", "log.dir"}, {"controller.quorum.voters", "controller.quorum.bootstrap.servers"}};
  for (const auto& keys : required) {
    if (std::ranges::any_of(keys, is_given)) continue;
    findings.push_back(
        {Severity::blocker, "config-missing",
         fmt::format("Kafka needs {}, which {} does not set", fmt::join(keys, " or "), file.path),
         "add the value that `cairnd --print-config` shows", nodes});
  }
  if (is_given("sasl.jaas.config") &&
      settings.find("sasl.jaas.config")->where.starts_with(file.path)) {
    findings.push_back({Severity::note, "config-warning",
                        "Kafka brokers ignore sasl.jaas.config without a listener prefix",
                        "set listener.name.LISTENER.MECHANISM.sasl.jaas.config", nodes});
  }
  std::vector<std::string_view> own;
  for (const auto& [key, setting] : settings.all()) {
    if (key.starts_with("cairn.") && is_given(key)) own.push_back(key);
  }
  if (own.empty()) return;
  findings.push_back({Severity::note, "config-warning",
                      fmt::format("Kafka ignores these keys: {}", fmt::join(own, ", ")),
                      "check that you do not depend on these settings", nodes});
}

void check_file(const Survey& survey, Implementation target, Findings& findings) {
  const ConfigFile& file = required(survey.file);
  add_rejections(file.problems, {}, findings);
  if (!file.config) return;
  const BrokerId id = file.config->node_id;
  for (const std::string& failure : file.failed_logins) {
    findings.push_back(
        {Severity::blocker,
         "login-failed",
         fmt::format("with {}, this node cannot connect to {}", file.path, failure),
         "run the check on the node's host, with the node's environment; then correct "
         "its ssl.* and sasl.* keys",
         {id}});
  }
  if (target == Implementation::kafka) return check_file_for_kafka(file, findings);
  config::Overrides written;
  for (const auto& [key, setting] : file.config->settings.all()) written[key] = setting.value;
  check_java_classes(written, id, findings);
}

/// How a broker connects to the others.
std::string inter_broker_setup(const SurveyedNode& node, const config::ServerConfig& config) {
  std::string setup = fmt::format("listener {} with {}", config.inter_broker_listener_name,
                                  to_string(config.inter_broker_protocol));
  if (!security::uses_sasl(config.inter_broker_protocol)) return setup;
  return setup + " and " + node.setting("sasl.mechanism.inter.broker.protocol");
}

}  // namespace

NodeSettings read_settings(const SurveyedNode& node) {
  NodeSettings out;
  std::vector<config::Setting> layer;
  for (const client::ConfigEntry& entry : node.settings) {
    std::vector<client::ConfigSynonym> values = entry.synonyms;
    values.push_back({entry.name, entry.value, entry.source});
    for (const auto& [key, value, source] : values) {
      // The value of an unknown key is hidden too, and does not matter.
      if (key != entry.name || (!value && config::find(config::Scope::broker, key))) continue;
      const ConfigSource from{source};
      if (from == ConfigSource::static_broker) out.fixed.emplace(key, value.value_or(""));
      if (from == ConfigSource::dynamic_broker || from == ConfigSource::dynamic_default_broker) {
        out.dynamic.emplace(key, value.value_or(""));
      }
    }
  }
  if (out.fixed.empty()) return out;
  for (const auto& [key, value] : out.fixed) {
    layer.push_back(
        {key, value, config::Origin::file, "static configuration", /*may_be_unknown=*/true});
  }
  config::StaticConfig settings;
  settings.add(std::move(layer), out.problems);
  auto server = config::make_server_config(std::move(settings), "/");
  if (server) {
    out.config = *std::move(server);
  } else {
    std::ranges::move(server.error(), std::back_inserter(out.problems));
  }
  return out;
}

void check_settings(const Survey& survey, Implementation target, std::vector<Finding>& findings) {
  std::map<std::string, std::vector<BrokerId>> setups;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.implementation == Implementation::unknown || node.settings.empty()) continue;
    const NodeSettings settings = read_settings(node);
    if (target == Implementation::cairn && node.implementation == Implementation::kafka) {
      check_for_cairn(node, settings, findings);
    }
    if (node.is_broker && settings.config)
      setups[inter_broker_setup(node, *settings.config)].push_back(node.id);
  }
  if (setups.size() > 1) {
    std::vector<std::string> parts;
    for (const auto& [setup, ids] : setups) parts.push_back(name_all("broker", ids) + ": " + setup);
    findings.push_back(
        {Severity::blocker, "listener-mismatch",
         fmt::format("the inter-broker settings differ ({})", fmt::join(parts, "; ")),
         "finish the change of the inter-broker listener first"});
  }
  if (survey.file) return check_file(survey, target, findings);
  findings.push_back({Severity::note, "config-unchecked",
                      "no configuration file, keystore or login of a node was checked",
                      "run this command on the node's host, with --config FILE"});
}

}  // namespace cairn::cli::migration
