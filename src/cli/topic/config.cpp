// SPDX-License-Identifier: Apache-2.0
// cairn config get|set
#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/admin.hpp>
#include <cairn/config/advice.hpp>

#include "core/output.hpp"
#include "core/program.hpp"
#include "topic_commands.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using client::ResourceKind;
using runtime::Task;

struct ConfigArguments {
  std::string kind;
  std::string name;
  std::vector<std::string> keys;
  std::vector<std::string> removed;
  bool all = false;
  bool documented = false;
};

ResourceKind kind_of(const std::string& name) {
  if (name == "broker") return ResourceKind::broker;
  if (name == "group") return ResourceKind::group;
  return ResourceKind::topic;
}

/// "default" stands for all brokers.
std::string resource_name(const ConfigArguments& arguments) {
  if (arguments.kind != "broker") return arguments.name;
  return arguments.name == "default" ? "" : as_decimal(arguments.name);
}

/// Kafka's ConfigSource.
const char* source_name(std::int8_t source) {
  switch (source) {
    case 1:
      return "topic";
    case 2:
      return "broker (dynamic)";
    case 3:
      return "all brokers (dynamic)";
    case 4:
      return "broker (file)";
    case 5:
      return "default";
    case 6:
      return "broker logger";
    case 7:
      return "client metrics";
    case 8:
      return "group";
    default:
      return "unknown";
  }
}

bool is_shown(const ConfigArguments& arguments, const client::ConfigEntry& entry) {
  if (!arguments.keys.empty()) return true;
  return arguments.all || !entry.is_default();
}

Task<int> get(Session& /*session*/, Globals globals, ConfigArguments arguments, Admin& admin) {
  auto entries = co_await admin.describe_configs(kind_of(arguments.kind), resource_name(arguments),
                                                 arguments.keys);
  const std::string what = arguments.kind + " " + arguments.name;
  if (!entries) co_return report(globals, "read the configuration of " + what, entries.error());
  for (const auto& key : arguments.keys) {
    if (std::ranges::find(*entries, key, &client::ConfigEntry::name) == entries->end()) {
      co_return report("read " + key, ErrorCode::invalid_config,
                       "unknown " + arguments.kind + " configuration key; run `cairn config get " +
                           what + " --all` to list the keys");
    }
  }
  std::ranges::sort(*entries, {}, &client::ConfigEntry::name);
  Table table({"KEY", "VALUE", "SOURCE"});
  Json json;
  json.begin_array();
  std::string described;
  for (const auto& entry : *entries) {
    if (!is_shown(arguments, entry)) continue;
    const auto value = entry.sensitive ? "(hidden)" : entry.value.value_or("");
    table.add({entry.name, value, source_name(entry.source)});
    described += fmt::format("{} = {}  ({})\n    {}\n", entry.name, value,
                             source_name(entry.source), entry.documentation);
    json.begin_object().field("key", entry.name).key("value");
    entry.value ? json.value(*entry.value) : json.null();
    json.field("source", source_name(entry.source)).field("read_only", entry.read_only);
    json.field("sensitive", entry.sensitive).end_object();
  }
  json.end_array();
  Printer out;
  if (globals.json) {
    out.line(json.text());
  } else if (table.empty()) {
    out.line("all keys have their default values; use --all to show them");
  } else {
    out.buffer() = arguments.documented ? described : table.text();
  }
  co_return 0;
}

config::Scope scope_of(const std::string& kind) {
  if (kind == "topic") return config::Scope::topic;
  return kind == "group" ? config::Scope::group : config::Scope::broker;
}

Task<int> set(Session& /*session*/, Globals globals, ConfigArguments arguments, Admin& admin) {
  client::Configs changes = read_configs(arguments.keys);
  if (!add_removals(changes, scope_of(arguments.kind), arguments.removed)) co_return 2;
  auto answer =
      co_await admin.alter_configs(kind_of(arguments.kind), resource_name(arguments), changes);
  const std::string doing = "configure " + arguments.kind + " " + arguments.name;
  if (!answer) co_return report(globals, doing, answer.error());
  if (answer->error != ErrorCode::none)
    co_return report(doing, answer->error, with_advice(*answer, scope_of(arguments.kind), changes));
  say("configured {} {}\n", arguments.kind, arguments.name);
  co_return 0;
}

void declare_resource(CLI::App& command, ConfigArguments& arguments) {
  command.add_option("KIND", arguments.kind, "Resource type: topic, broker or group")
      ->required()
      ->check(CLI::IsMember({"topic", "broker", "group"}));
  command
      .add_option("NAME", arguments.name,
                  "Topic name, broker ID or group ID; the broker ID `default` means all brokers")
      ->required();
}

}  // namespace

bool add_removals(client::Configs& changes, config::Scope scope,
                  const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (changes[key]) {
      refuse(fmt::format("{} is both set and unset", printable(key)));
      return false;
    }
    // Brokers accept any key here, and the cluster may know more keys than this program.
    if (config::find(scope, key) != nullptr) continue;
    const std::string advice = config::advice_on(scope, key, "");
    fmt::print(stderr, "cairn: warning: --unset {} names no known key{}{}\n", printable(key),
               advice.empty() ? "" : "; ", advice);
  }
  return true;
}

std::string with_advice(const client::Answered& answer, config::Scope scope,
                        const client::Configs& configs) {
  if (answer.error != ErrorCode::invalid_config && answer.error != ErrorCode::invalid_request)
    return answer.message;
  for (const auto& [key, value] : configs) {
    if (!answer.message.contains(key) || (!value && config::find(scope, key) != nullptr)) continue;
    const std::string advice = config::advice_on(scope, key, value.value_or(""));
    if (!advice.empty()) return fmt::format("{}; {}", answer.message, advice);
  }
  return answer.message;
}

void add_config(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ConfigArguments>();
  auto* config =
      add_command(app, "config", "Show and change the configuration of topics, brokers and groups",
                  "cairn config get topic orders");
  config->require_subcommand(1);

  auto* command = add_command(*config, "get", "Show the configuration of a topic, broker or group",
                              "cairn config get topic orders retention.ms");
  declare_resource(*command, *arguments);
  command->add_option("KEY", arguments->keys,
                      "Keys to show; default: all keys that are not at their default value");
  command->add_flag("--all", arguments->all, "Also show keys that have their default value");
  command->add_flag("--explain", arguments->documented, "Show the description of each key");
  add_json(*command, program);
  choose(*command, program, arguments, get);

  command =
      add_command(*config, "set", "Change the dynamic configuration of a topic, broker or group",
                  "cairn config set topic orders retention.ms=86400000");
  declare_resource(*command, *arguments);
  command->add_option("SETTING", arguments->keys, "Keys and their new values, each as KEY=VALUE")
      ->check(key_value);
  command->add_option("--unset", arguments->removed, "Reset this key to its default value");
  choose(*command, program, arguments, set, [](const ConfigArguments& given) {
    if (given.keys.empty() && given.removed.empty()) {
      throw CLI::RequiredError("KEY=VALUE or --unset");
    }
  });
}

}  // namespace cairn::cli
