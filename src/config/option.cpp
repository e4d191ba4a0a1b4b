// SPDX-License-Identifier: Apache-2.0
// Finding keys: exactly, behind a listener prefix, or by spelling.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <cairn/base/edit_distance.hpp>
#include <cairn/config/option.hpp>

#include "option_tables.hpp"
#include "values.hpp"

namespace cairn::config {

namespace {

std::vector<Option> join(std::initializer_list<std::span<const Option>> areas) {
  std::vector<Option> all;
  for (auto area : areas) all.insert(all.end(), area.begin(), area.end());
  std::ranges::sort(all, {}, &Option::name);
  return all;
}

const Option* find_exactly(Scope scope, std::string_view name) {
  auto all = options(scope);
  auto found = std::ranges::lower_bound(all, name, {}, &Option::name);
  return found != all.end() && found->name == name ? &*found : nullptr;
}

/// Those that Kafka reads for each listener on its own.
bool exists_per_listener(std::string_view key) {
  constexpr std::array<std::string_view, 8> keys = {"cairn.scram.allowed.users",
                                                    "cairn.scram.node.logins",
                                                    "cairn.ssl.keystore.key.location",
                                                    "connections.max.reauth.ms",
                                                    "max.connection.creation.rate",
                                                    "max.connections",
                                                    "num.network.threads",
                                                    "principal.builder.class"};
  return key.starts_with("ssl.") || key.starts_with("sasl.") ||
         std::ranges::find(keys, key) != keys.end();
}

const Option* find_behind_prefix(std::string_view name) {
  constexpr std::string_view prefix = "listener.name.";
  if (!name.starts_with(prefix)) return nullptr;
  name.remove_prefix(prefix.size());
  // A listener's name may hold dots, and a mechanism may follow it: the key is what ends the name.
  for (auto dot = name.find('.', 1); dot != name.npos; dot = name.find('.', dot + 1)) {
    const auto key = name.substr(dot + 1);
    if (!exists_per_listener(key)) continue;
    if (const auto* option = find_exactly(Scope::broker, key)) return option;
  }
  return nullptr;
}

/// The shortest key that has `name` among its words, as num.partitions has "partitions".
std::string_view with_words(Scope scope, std::string_view name) {
  const auto dotted = [](std::string_view key) { return "." + std::string(key) + "."; };
  std::string_view best;
  for (const auto& option : options(scope)) {
    if (!best.empty() && option.name.size() >= best.size()) continue;
    if (dotted(option.name).contains(dotted(name))) best = option.name;
  }
  return best;
}

}  // namespace

std::span<const Option> options(Scope scope) {
  static const std::vector<Option> broker =
      join({tables::balancer(), tables::coordinators(), tables::groups(), tables::log(),
            tables::network(), tables::node(), tables::remote(), tables::security()});
  static const std::vector<Option> topic = join({tables::topic()});
  static const std::vector<Option> group = join({tables::group()});
  static const std::vector<Option> client_metrics = join({tables::client_metrics()});
  static const std::vector<Option> quota = join({tables::quota()});
  switch (scope) {
    case Scope::broker:
      return broker;
    case Scope::topic:
      return topic;
    case Scope::group:
      return group;
    case Scope::client_metrics:
      return client_metrics;
    case Scope::quota:
      return quota;
  }
  return {};
}

bool is_plugin_key(std::string_view key) {
  return key.starts_with("rsm.config.") || key.starts_with("rlmm.config.");
}

const Option* find(Scope scope, std::string_view name) {
  // As in Kafka, all values are hidden, because any key of a plug-in may hold a secret.
  static constexpr Option plugin_key{"rsm.config.",
                                     Type::password,
                                     nullptr,
                                     tables::any,
                                     UpdateMode::read_only,
                                     Visibility::listed,
                                     Effect::honoured,
                                     "",
                                     "A setting of a plug-in for tiered storage."};
  if (const auto* option = find_exactly(scope, name)) return option;
  if (scope != Scope::broker) return nullptr;
  return is_plugin_key(name) ? &plugin_key : find_behind_prefix(name);
}

std::string_view nearest(Scope scope, std::string_view name) {
  constexpr std::size_t longest = 200;  // the longest key has 60 characters
  if (name.size() > longest) return {};
  std::string_view best;
  std::size_t least = std::max<std::size_t>(3, name.size() / 3) + 1;
  for (const auto& option : options(scope)) {
    const auto longer = std::max(name.size(), option.name.size());
    if (longer - std::min(name.size(), option.name.size()) >= least) continue;
    const auto apart = edit_distance(name, option.name);
    if (apart < least) {
      least = apart;
      best = option.name;
    }
  }
  return best.empty() ? with_words(scope, name) : best;
}

std::string_view to_string(Type type) {
  switch (type) {
    case Type::boolean:
      return "BOOLEAN";
    case Type::string:
      return "STRING";
    case Type::int32:
      return "INT";
    case Type::int16:
      return "SHORT";
    case Type::int64:
      return "LONG";
    case Type::float64:
      return "DOUBLE";
    case Type::list:
      return "LIST";
    case Type::class_name:
      return "CLASS";
    case Type::password:
      return "PASSWORD";
  }
  return "STRING";
}

}  // namespace cairn::config
