// SPDX-License-Identifier: Apache-2.0
// From settings to a checked ServerConfig.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/config/server_config.hpp>

#include "text.hpp"
#include "values.hpp"

namespace cairn::config {

bool is_loopback(std::string_view host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

namespace {

std::string join(const std::vector<std::string>& words) {
  return fmt::format("{}", fmt::join(words, ", "));
}

void open_listeners(const ServerConfig& server, std::vector<std::string>& lines) {
  for (const auto& listener : server.listeners) {
    if (is_loopback(listener.host) || listener.protocol != SecurityProtocol::plaintext) continue;
    lines.push_back(fmt::format(
        "listener {}://{}:{} is open to the network without encryption or authentication: whoever "
        "reaches it may read and write everything",
        listener.name, listener.host.empty() ? "*" : listener.host, listener.port));
  }
}

void keys_without_effect(const ServerConfig& server, std::vector<std::string>& lines) {
  std::vector<std::string> keys;
  for (const auto& [key, setting] : server.settings.all()) {
    const auto* option = find(Scope::broker, key);
    // A store is read in the format that it has, which is what these two ask for.
    if (option->name == "ssl.keystore.type" || option->name == "ssl.truststore.type") continue;
    if (option->effect == Effect::none && setting.origin != Origin::derived) keys.push_back(key);
  }
  if (!keys.empty()) {
    lines.push_back("these keys are accepted and have no effect: " + join(keys));
  }
}

}  // namespace

bool ServerConfig::is_controller_listener(std::string_view name) const {
  return std::ranges::find(controller_listener_names, name) != controller_listener_names.end();
}

bool ServerConfig::is_whole_quorum() const {
  const auto& voters = quorum.voters;
  const bool only_voter = voters.size() == 1 && voters.front().id == node_id;
  return controller_role && (quorum.standalone || only_voter);
}

std::vector<std::string> ServerConfig::notices() const {
  std::vector<std::string> lines;
  for (const auto& [key, line] : settings.passed_over()) lines.push_back("passed over: " + line);
  open_listeners(*this, lines);
  keys_without_effect(*this, lines);
  return lines;
}

std::expected<ServerConfig, Problems> make_server_config(StaticConfig settings,
                                                         std::string default_data_dir) {
  Problems problems = settings.check_values();
  if (!problems.empty()) return std::unexpected(std::move(problems));
  derive(settings, std::move(default_data_dir));
  ServerConfig server{};
  server.settings = std::move(settings);
  const Unread unread = fill_addresses(server, problems);
  fill(server);
  cross_check(server, unread, problems);
  if (!problems.empty()) return std::unexpected(std::move(problems));
  return server;
}

}  // namespace cairn::config
