// SPDX-License-Identifier: Apache-2.0
// From settings to a checked ServerConfig.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/config/unsupported.hpp>

#include "values.hpp"

namespace cairn::config {

bool is_loopback(std::string_view host) {
  const auto address = parse_address(host);
  if (!address) return host == "localhost";
  return address->size() == 4 ? address->front() == std::byte{127}
                              : address == parse_address("::1");
}

namespace {

std::string join(const std::vector<std::string>& words) {
  return fmt::format("{}", fmt::join(words, ", "));
}

void open_listeners(const ServerConfig& server, std::vector<std::string>& lines) {
  for (const auto& listener : server.listeners) {
    if (is_loopback(listener.host) || listener.protocol != SecurityProtocol::plaintext) continue;
    lines.push_back(
        fmt::format("listener {}://{}:{} is open to the network without encryption or "
                    "authentication: any client that can connect may read and write all data",
                    listener.name, listener.host.empty() ? "*" : listener.host, listener.port));
  }
}

void keys_without_effect(const ServerConfig& server, std::vector<std::string>& lines) {
  std::vector<std::string> keys;
  for (const auto& [key, setting] : server.settings.all()) {
    const auto* option = find(Scope::broker, key);
    // A store is read in the format that it has, which is what these two ask for.
    if (option->name == "ssl.keystore.type" || option->name == "ssl.truststore.type") continue;
    if (is_restricted(*option)) continue;  // its value names what Cairn does anyway
    if (option->effect == Effect::none && setting.origin != Origin::derived) keys.push_back(key);
  }
  std::ranges::move(idle_plugin_keys(server), std::back_inserter(keys));
  if (!keys.empty()) {
    lines.push_back("these keys are accepted and have no effect: " + join(keys));
  }
}

void absent_listeners(const ServerConfig& server, std::vector<std::string>& lines) {
  std::vector<std::string> keys;
  for (const auto& [key, name] : keys_of_absent_listeners(server)) keys.push_back(key);
  if (keys.empty()) return;
  lines.push_back(fmt::format("these keys are ignored, because this node's listeners are {}: {}",
                              fmt::join(listener_names(server), ", "), join(keys)));
}

/// Entries that are well-formed and match no principal.
void idle_super_users(const ServerConfig& server, std::vector<std::string>& lines) {
  for (const std::string& user : server.authorizer.super_users) {
    if (!user.starts_with("User:")) {
      lines.push_back(fmt::format("super.users: {} matches no principal; use User:{}", user,
                                  user.substr(user.find(':') + 1)));
    } else if (user.contains(",User:") || user.contains(", User:")) {
      lines.push_back(fmt::format(
          "super.users: {} is treated as one principal; separate principals with semicolons",
          user));
    }
  }
}

/// Kafka ignores the unprefixed key on SASL_SSL listeners, which surprises operators.
void idle_client_auth(const ServerConfig& server, std::vector<std::string>& lines) {
  const Setting* setting = server.settings.find("ssl.client.auth");
  if (setting == nullptr || setting->origin == Origin::derived) return;
  if (text::trim(setting->value) == "none") return;
  for (const auto& listener : server.listeners) {
    const auto own = fmt::format("listener.name.{}.ssl.client.auth", text::lower(listener.name));
    if (listener.protocol != SecurityProtocol::sasl_ssl || server.settings.contains(own)) continue;
    lines.push_back(fmt::format(
        "{}: ssl.client.auth does not apply to the SASL_SSL listener {}; set {} to require "
        "certificates there",
        setting->where, listener.name, own));
  }
}

}  // namespace

bool ServerConfig::is_controller_listener(std::string_view name) const {
  return std::ranges::find(controller_listener_names, name) != controller_listener_names.end();
}

std::vector<std::string> ServerConfig::absolute_paths(std::vector<std::string> paths) const {
  if (working_directory.empty()) return paths;
  const std::string prefix = working_directory + (working_directory.ends_with('/') ? "" : "/");
  for (std::string& path : paths) {
    if (!path.empty() && path != "*" && !path.starts_with('/')) path.insert(0, prefix);
  }
  return paths;
}

bool ServerConfig::is_whole_quorum() const {
  const auto& voters = quorum.voters;
  const bool only_voter = voters.size() == 1 && voters.front().id == node_id;
  return controller_role && (quorum.standalone || only_voter);
}

std::vector<std::string> ServerConfig::notices() const {
  std::vector<std::string> lines;
  for (const auto& [key, line] : settings.passed_over()) lines.push_back("ignored: " + line);
  open_listeners(*this, lines);
  keys_without_effect(*this, lines);
  absent_listeners(*this, lines);
  if (const auto remote = remote_storage_config(*this);
      !remote && broker_role && enables_remote_storage(*this)) {
    lines.push_back(fmt::format("tiered storage is unavailable: {}", remote.error().message()));
  }
  idle_super_users(*this, lines);
  idle_client_auth(*this, lines);
  if (!group.consumer.ignored_assignors.empty()) {
    lines.push_back(fmt::format(
        "group.consumer.assignors: Java assignors cannot run and are ignored: {}; using {}",
        join(group.consumer.ignored_assignors), join(group.consumer.assignors)));
  }
  return lines;
}

std::expected<ServerConfig, Problems> make_server_config(StaticConfig settings,
                                                         std::string default_data_dir,
                                                         std::string working_directory) {
  Problems problems = settings.check_values();
  if (!problems.empty()) return std::unexpected(std::move(problems));
  derive(settings, std::move(default_data_dir));
  ServerConfig server{};
  server.settings = std::move(settings);
  server.working_directory = std::move(working_directory);
  const Unread unread = fill_addresses(server, problems);
  fill(server);
  cross_check(server, unread, problems);
  if (!problems.empty()) return std::unexpected(std::move(problems));
  return server;
}

}  // namespace cairn::config
