// SPDX-License-Identifier: Apache-2.0
// Reads broker keys in force: the broker's dynamic value, that of all brokers, the static one, the
// default; within each tier by the key's synonyms. A listener's own key comes before all of these.
// The functions for typed values require that the key exists and that what was set has been
// checked, as StaticConfig and with_dynamic see to.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <cairn/config/server_config.hpp>

namespace cairn::config {

/// A key that supplies another's value, and the factor between their units.
struct SynonymKey {
  std::string_view name;
  std::int64_t factor = 1;
};

/// The synonyms of an option, in the order in which they count; the key itself if it has none.
std::vector<SynonymKey> synonyms_of(const Option& option);

class Values {
 public:
  explicit Values(const ServerConfig& server) : server_(server) {}

  /// Canonical text in this key's unit; nullopt is Kafka's null.
  std::optional<std::string> find(std::string_view key) const;

  std::string text(std::string_view key) const { return find(key).value_or(""); }
  std::vector<std::string> list(std::string_view key) const { return split_list(text(key)); }
  bool flag(std::string_view key) const { return text(key) == "true"; }
  std::int64_t int64(std::string_view key) const;
  std::int32_t int32(std::string_view key) const { return static_cast<std::int32_t>(int64(key)); }
  std::int16_t int16(std::string_view key) const { return static_cast<std::int16_t>(int64(key)); }
  double float64(std::string_view key) const;
  /// INT64_MAX is `forever`.
  Milliseconds ms(std::string_view key) const { return Milliseconds(int64(key)); }

 private:
  const ServerConfig& server_;
};

ConsumerGroupConfig consumer_group_config(const Values& values);
/// Whether the key begins with rsm.config. or rlmm.config., as those of Kafka's plug-ins for tiered
/// storage do.
bool is_plugin_key(std::string_view key);
/// Kafka's rules for the settings of a tiered topic.
std::expected<void, ConfigError> check_tiered_topic(const ServerConfig& server,
                                                    const Overrides& overrides);
/// Fills every typed field but the listeners from the values in force.
void fill(ServerConfig& server);
/// Keys whose values could not be read: what would follow from them is no problem of its own.
using Unread = std::set<std::string_view>;

/// Parses listeners, voters and servers; what is wrong becomes problems.
Unread fill_addresses(ServerConfig& server, Problems& problems);
/// Settings that follow from others or from nothing: node 1, both roles, loopback, one replica.
void derive(StaticConfig& settings, std::string default_data_dir);
/// Type and bounds of a value that is set at run time.
std::expected<void, ConfigError> check_dynamic_value(const Option& option, std::string_view value);
/// An entry of max.connections.per.ip.overrides, address:count; nullopt if it is none.
std::optional<std::pair<std::string, std::int32_t>> limit_of_address(const std::string& entry);
/// A rule that Kafka holds the values in force to, at start and before each change, in its words.
struct BrokenRule {
  std::string_view key, rule;
};
std::vector<BrokenRule> broken_rules(const ServerConfig& server);
/// In lower case: the node's own listeners, and those at which it reaches controllers.
std::set<std::string> listener_names(const ServerConfig& server);
/// Each listener.name.NAME.* key whose listener is none of those, with its NAME.
Overrides keys_of_absent_listeners(const ServerConfig& server);
/// The rules between keys.
void cross_check(const ServerConfig& server, const Unread& unread, Problems& problems);

}  // namespace cairn::config
