// SPDX-License-Identifier: Apache-2.0
#include "configuration.hpp"

#include <algorithm>

#include <cairn/config/placeholders.hpp>
#include <cairn/security/jaas.hpp>

namespace cairn::server {
namespace {

std::string_view value_of(const Environment& environment, std::string_view name) {
  const auto found =
      std::ranges::find(environment, name, &std::pair<std::string, std::string>::first);
  return found == environment.end() ? std::string_view{} : std::string_view(found->second);
}

runtime::Task<std::expected<std::string, std::string>> read_referred(runtime::Disk& disk,
                                                                     std::string path) {
  const auto bytes = co_await runtime::read_file(disk, std::move(path));
  if (!bytes)
    co_return std::unexpected(fmt::format("the file cannot be read: {}", bytes.error().why));
  co_return std::string(as_text(*bytes));
}

/// The section KafkaServer is for all listeners, NAME.KafkaServer for one. What a key says itself
/// counts before it.
runtime::Task<> add_login_file(runtime::Disk& disk, std::string path,
                               config::StaticConfig& settings, config::Problems& problems) {
  const auto bytes = co_await runtime::read_file(disk, path);
  const auto sections = bytes ? security::parse_jaas_file(as_text(*bytes))
                              : std::unexpected(std::string(bytes.error().why));
  if (!sections) {
    problems.push_back(fmt::format("KAFKA_OPTS: {}: {}", path, sections.error()));
    co_return;
  }
  constexpr std::string_view of_server = "KafkaServer";
  std::vector<config::Setting> found;
  for (const auto& [name, entries] : *sections) {
    if (!name.ends_with(of_server)) continue;
    const std::string listener = name.substr(0, name.size() - of_server.size());
    found.push_back({.key = listener.empty()
                                ? "sasl.jaas.config"
                                : fmt::format("listener.name.{}sasl.jaas.config", listener),
                     .value = security::to_text(entries),
                     .origin = config::Origin::file,
                     .where = path});
  }
  std::erase_if(found, [&](const auto& setting) { return settings.contains(setting.key); });
  settings.add(std::move(found), problems);
}

}  // namespace

std::string java_property(const Environment& environment, std::string_view name) {
  const std::string option = fmt::format("-D{}=", name);
  const std::string_view options = value_of(environment, "KAFKA_OPTS");
  const auto at = options.find(option);
  if (at == options.npos) return "";
  const std::string_view value = options.substr(at + option.size());
  return std::string(value.substr(0, value.find_first_of(" \t\n\"'")));
}

std::string default_data_directory(const Environment& environment) {
  if (const auto data = value_of(environment, "CAIRN_DATA_DIRECTORY"); !data.empty()) {
    return std::string(data);
  }
  if (const auto data = value_of(environment, "XDG_DATA_HOME"); !data.empty()) {
    return std::string(data) + "/cairn";
  }
  if (const auto home = value_of(environment, "HOME"); !home.empty()) {
    return std::string(home) + "/.local/share/cairn";
  }
  return "cairn-data";
}

runtime::Task<std::expected<config::ServerConfig, config::Problems>> load_configuration(
    runtime::Disk& disk, CommandLine line, Environment environment) {
  config::Problems problems;
  config::StaticConfig settings;
  if (!line.config_file.empty()) {
    const auto text = co_await runtime::read_file(disk, line.config_file);
    if (!text) {
      problems.push_back(fmt::format("cannot read the configuration file {}: {}", line.config_file,
                                     text.error().why));
    } else {
      settings.add(config::parse_file(as_text(*text), line.config_file, problems), problems);
    }
  }
  settings.add(config::parse_environment(environment), problems);
  if (std::string logins = java_property(environment, "java.security.auth.login.config");
      !logins.empty()) {
    co_await add_login_file(disk, std::move(logins), settings, problems);
  }
  settings.add(config::parse_overrides(line.overrides, problems), problems);
  config::Surroundings surroundings{.environment = environment, .files = {}};
  for (std::string& file : config::files_referred_to(settings)) {
    auto text = co_await read_referred(disk, file);
    surroundings.files.insert_or_assign(std::move(file), std::move(text));
  }
  config::replace_placeholders(settings, surroundings, problems);
  if (problems.empty()) {
    co_return config::make_server_config(std::move(settings), default_data_directory(environment));
  }
  std::ranges::move(settings.check_values(), std::back_inserter(problems));
  co_return std::unexpected(std::move(problems));
}

}  // namespace cairn::server
