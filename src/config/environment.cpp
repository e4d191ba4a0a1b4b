// SPDX-License-Identifier: Apache-2.0
// Maps environment variables to configuration keys, using the naming of the Apache and Bitnami
// images, and ignores unrelated variables with the same prefix.
#include <algorithm>
#include <array>

#include <cairn/base/text.hpp>
#include <cairn/config/settings.hpp>

namespace cairn::config {

namespace {

constexpr std::string_view environment_prefix = "KAFKA_";

/// Bitnami's image adds this after the prefix: KAFKA_CFG_NODE_ID is node.id.
constexpr std::string_view bitnami_infix = "CFG_";

/// "PORT_9092_TCP", "PORT_9092_TCP_ADDR", "PORT_9092_TCP_PORT" and the like, at the end of a name.
bool is_port_link(std::string_view name) {
  constexpr std::string_view port = "PORT_";
  const auto at = name.rfind(port);
  if (at == name.npos) return false;
  name.remove_prefix(at + port.size());
  const auto digits = std::min(name.find_first_not_of("0123456789"), name.size());
  name.remove_prefix(digits);
  return digits > 0 && (name.starts_with("_TCP") || name.starts_with("_UDP"));
}

/// What Kubernetes and Docker's links set for each service whose name begins with "kafka": ..._PORT
/// with an address, ..._PORT_9092_TCP and its parts, ..._SERVICE_HOST, ..._SERVICE_PORT and one for
/// each named port.
bool is_service_link(std::string_view name, std::string_view value) {
  if (name.ends_with("SERVICE_HOST") || name.contains("SERVICE_PORT")) return true;
  if (name.ends_with("PORT") && value.contains("://")) return true;
  return is_port_link(name);
}

/// Variables that Kafka's scripts and images set beside the configuration.
bool is_foreign_variable(std::string_view name) {
  constexpr std::array<std::string_view, 15> exact = {
      "CLASSPATH", "DEBUG",        "GC_LOG_OPTS", "GROUP",    "HEAP_OPTS",
      "HOME",      "JMX_HOSTNAME", "JMX_OPTS",    "JMX_PORT", "JVM_PERFORMANCE_OPTS",
      "MODE",      "OPTS",         "PORT",        "USER",     "VERSION"};
  constexpr std::array<std::string_view, 4> prefixes = {"DEBUG_", "LOG4J_", "TOOLS_", "EXTRA_"};
  return std::ranges::find(exact, name) != exact.end() ||
         std::ranges::any_of(prefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

std::string key_of(std::string_view name) {
  std::string key;
  while (!name.empty()) {
    const auto underscores = std::min(name.find_first_not_of('_'), name.size());
    if (underscores > 0) {
      key += underscores == 1 ? '.' : underscores == 2 ? '_' : '-';
      name.remove_prefix(std::min<std::size_t>(underscores, 3));
    } else {
      key += name.front();
      name.remove_prefix(1);
    }
  }
  return text::lower(key);
}

/// Bitnami's image has one underscore for a dot, except in the names of these two listeners.
std::string key_of_bitnami(std::string_view name) {
  std::string key = key_of(name);
  for (const std::string_view listener : {"sasl.ssl", "sasl.plaintext"}) {
    const auto at = key.find(listener);
    if (at != key.npos) key[at + 4] = '_';
  }
  return key;
}

}  // namespace

std::vector<Setting> parse_environment(
    std::span<const std::pair<std::string, std::string>> variables) {
  std::vector<Setting> settings;
  for (const auto& [name, value] : variables) {
    if (!name.starts_with(environment_prefix)) continue;
    auto rest = std::string_view(name).substr(environment_prefix.size());
    if (rest.empty() || is_foreign_variable(rest) || is_service_link(rest, value)) continue;
    const bool is_bitnamis = rest.starts_with(bitnami_infix) && rest != bitnami_infix;
    if (is_bitnamis) rest.remove_prefix(bitnami_infix.size());
    settings.push_back({.key = is_bitnamis ? key_of_bitnami(rest) : key_of(rest),
                        .value = value,
                        .origin = Origin::environment,
                        .where = name,
                        .may_be_unknown = true});
  }
  // If a key is set under both names, the later one wins, which is Apache's.
  std::ranges::sort(settings, {}, [](const Setting& setting) {
    const auto rest = std::string_view(setting.where).substr(environment_prefix.size());
    return std::pair(std::string_view(setting.key), !rest.starts_with(bitnami_infix));
  });
  return settings;
}

}  // namespace cairn::config
