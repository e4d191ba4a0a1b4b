// SPDX-License-Identifier: Apache-2.0
#include "changed_settings.hpp"

#include <fmt/format.h>

#include "node_settings.hpp"

namespace cairn::cli::migration {
namespace {

constexpr std::string_view timestamp_difference = "message.timestamp.difference.max.ms";
constexpr std::string_view timestamp_before = "message.timestamp.before.max.ms";
constexpr std::string_view timestamp_after = "message.timestamp.after.max.ms";

/// Empty if Cairn accepts the value, or has no such key.
std::string why_ignored(config::Scope scope, const std::string& key, const std::string& value) {
  const config::Option* option = config::find(scope, key);
  if (option == nullptr) return "";
  const auto checked = config::check_value(*option, value);
  return checked ? "" : checked.error().message;
}

void check_topic_values(const Survey& survey, std::vector<Finding>& findings) {
  std::map<std::string, std::vector<std::string>> ignored;
  std::vector<std::string> with_difference;
  for (const auto& [topic, settings] : survey.topic_settings) {
    for (const auto& [key, value] : settings) {
      const std::string why = why_ignored(config::Scope::topic, key, value);
      if (!why.empty()) ignored[why].push_back(topic);
    }
    const bool has_both = settings.contains(timestamp_before) && settings.contains(timestamp_after);
    if (settings.contains(timestamp_difference) && !has_both) with_difference.push_back(topic);
  }
  for (const auto& [why, topics] : ignored) {
    findings.push_back(
        {Severity::blocker, "changed-meaning",
         fmt::format("Cairn would use the default for {}: {}", first_names(topics), why),
         "set a valid value, or delete the setting"});
  }
  if (with_difference.empty()) return;
  findings.push_back(
      {Severity::blocker, "changed-meaning",
       fmt::format("Cairn would ignore {} of these topics: {}", timestamp_difference,
                   first_names(with_difference)),
       fmt::format("set {} and {} to its value, or delete it", timestamp_before, timestamp_after)});
}

void check_broker_values(const SurveyedNode& node, std::vector<Finding>& findings) {
  const auto add = [&](std::string message, std::string remedy) {
    add_finding(
        findings,
        {Severity::blocker, "changed-meaning", std::move(message), std::move(remedy), {node.id}});
  };
  const NodeSettings settings = read_settings(node);
  for (const auto& [key, value] : settings.dynamic) {
    const std::string why = why_ignored(config::Scope::broker, key, value);
    if (why.empty()) continue;
    add("Cairn would ignore a dynamic setting: " + why, "set a valid value, or delete the setting");
  }
  // Kafka 4 has removed this key, so it identifies earlier releases.
  const client::ConfigEntry* removed = node.entry("log.message.format.version");
  if (removed == nullptr || !removed->value) return;
  const auto is_set = [&](std::string_view key) {
    const client::ConfigEntry* entry = node.entry(fmt::format("log.{}", key));
    return entry != nullptr && !entry->is_default();
  };
  if (is_set(timestamp_difference) && !(is_set(timestamp_before) && is_set(timestamp_after))) {
    add(fmt::format("Cairn would ignore log.{}", timestamp_difference),
        fmt::format("set log.{} and log.{} to its value", timestamp_before, timestamp_after));
  } else if (!is_set(timestamp_after)) {
    add("Kafka 3 accepts any timestamp, but by default Cairn rejects records that are more than an "
        "hour ahead, as Kafka 4 does",
        fmt::format("set log.{} to 9223372036854775807, or to 3600000 to accept the limit; before "
                    "Kafka 3.6, set it in the file and restart the node",
                    timestamp_after));
  }
  add_finding(findings, {Severity::note, "old-clients",
                         "like Kafka 4, Cairn needs clients of Kafka 2.1 or later; the clients' "
                         "versions were not checked",
                         "upgrade older clients first"});
}

}  // namespace

void check_changed_settings(const Survey& survey, std::vector<Finding>& findings) {
  check_topic_values(survey, findings);
  for (const SurveyedNode& node : survey.nodes) {
    const bool is_kafka_broker = node.is_broker && node.implementation == Implementation::kafka;
    if (is_kafka_broker) check_broker_values(node, findings);
  }
}

}  // namespace cairn::cli::migration
