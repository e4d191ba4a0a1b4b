// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/config/placeholders.hpp>
#include <cairn/security/image_variables.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/setup/configuration.hpp>

namespace cairn::setup {
namespace {

std::string_view value_of(const Environment& environment, std::string_view name) {
  const auto found =
      std::ranges::find(environment, name, &std::pair<std::string, std::string>::first);
  return found == environment.end() ? std::string_view{} : std::string_view(found->second);
}

runtime::Task<Result<std::string>> read_referred(runtime::Disk& disk, std::string path) {
  const auto bytes = co_await runtime::read_file(disk, std::move(path));
  if (!bytes) co_return invalid(fmt::format("the file cannot be read: {}", bytes.error().why));
  co_return std::string(as_text(*bytes));
}

/// The section KafkaServer is for all listeners, NAME.KafkaServer for one. A listener's own key
/// takes precedence. Kafka's brokers never read the key without a listener, so the file replaces
/// it.
runtime::Task<> add_login_file(runtime::Disk& disk, std::string path,
                               const security::JavaProperties& properties,
                               config::StaticConfig& settings, config::Problems& problems) {
  const auto bytes = co_await runtime::read_file(disk, path);
  const auto sections = bytes ? security::parse_jaas_file(as_text(*bytes), properties)
                              : std::unexpected(std::string(bytes.error().why));
  if (!sections) {
    problems.push_back(fmt::format("JAAS file {}: {}", path, sections.error()));
    co_return;
  }
  constexpr std::string_view of_server = "KafkaServer";
  std::vector<config::Setting> found;
  for (const auto& [name, entries] : *sections) {
    if (name != of_server && !name.ends_with(".KafkaServer")) continue;
    const std::string listener = name.substr(0, name.size() - of_server.size());
    if (const config::Setting* key = settings.find("sasl.jaas.config"); key && listener.empty()) {
      settings.pass_over(key->where, fmt::format("{}: the section KafkaServer of {} replaces "
                                                 "sasl.jaas.config",
                                                 key->where, path));
      settings.remove("sasl.jaas.config");
    }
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

/// A file that exists but cannot be read is a problem: it may be what protects the node.
runtime::Task<security::Container> read_container(runtime::Disk& disk, Environment environment,
                                                  config::Problems& problems) {
  security::Container container{std::move(environment), {}};
  for (const std::string& path : security::files_of_image(container.environment)) {
    const auto status = co_await disk.stat(path);
    if (!status || !status->exists) continue;
    auto text = co_await read_referred(disk, path);
    if (text) {
      container.files[path] = *std::move(text);
    } else {
      problems.push_back(fmt::format("{}: {}", path, text.error().message()));
    }
  }
  co_return container;
}

bool has_protected_listener(const config::ServerConfig& server) {
  return std::ranges::any_of(server.listeners, [](const config::ListenerConfig& listener) {
    return listener.protocol != config::SecurityProtocol::plaintext;
  });
}

}  // namespace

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
    runtime::Disk& disk, ConfigSources sources, Environment environment) {
  config::Problems problems;
  config::StaticConfig settings;
  if (!sources.config_file.empty()) {
    const auto text = co_await runtime::read_file(disk, sources.config_file);
    if (!text) {
      problems.push_back(fmt::format("cannot read the configuration file {}: {}",
                                     sources.config_file, text.error().why));
    } else {
      settings.add(config::parse_file(as_text(*text), sources.config_file, problems), problems);
    }
  }
  security::Container container;
  if (sources.image_variables) container = co_await read_container(disk, environment, problems);
  const Environment direct =
      sources.image_variables ? security::without_image_variables(environment) : environment;
  settings.add(config::parse_environment(direct), problems);
  const security::JavaProperties properties = security::java_properties(environment);
  std::string logins = security::jaas_file_of(properties);
  if (logins.empty()) logins = security::mounted_jaas_file(container);
  if (!logins.empty()) co_await add_login_file(disk, logins, properties, settings, problems);
  settings.add(config::parse_overrides(sources.overrides, problems), problems);
  config::Surroundings surroundings{.environment = environment, .files = {}};
  for (std::string& file : config::files_referred_to(settings)) {
    auto text = co_await read_referred(disk, file);
    surroundings.files.insert_or_assign(std::move(file), std::move(text));
  }
  config::replace_placeholders(settings, surroundings, problems);
  if (sources.image_variables) security::apply_image_variables(container, settings, problems);
  if (problems.empty()) {
    auto server =
        config::make_server_config(std::move(settings), default_data_directory(environment),
                                   std::move(sources.working_directory));
    if (server && has_protected_listener(*server)) {
      problems = security::unsupported_properties(properties);
    }
    if (problems.empty()) co_return server;
    co_return std::unexpected(std::move(problems));
  }
  std::ranges::move(settings.check_values(), std::back_inserter(problems));
  co_return std::unexpected(std::move(problems));
}

}  // namespace cairn::setup
