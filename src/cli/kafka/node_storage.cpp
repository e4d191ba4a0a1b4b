// SPDX-License-Identifier: Apache-2.0
#include "node_storage.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/config/placeholders.hpp>

#include "core/text_file.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

Task<Result<config::ServerConfig>> load_server(Session& session, std::string file) {
  CO_TRY(const auto text, co_await read_text_file(session, file));
  config::Problems problems;
  config::StaticConfig settings;
  settings.add(config::parse_properties(text, file, problems), problems);
  config::Surroundings surroundings{.environment = session.environment, .files = {}};
  for (std::string& path : config::files_referred_to(settings)) {
    auto content = co_await read_text_file(session, path);
    surroundings.files.insert_or_assign(std::move(path), std::move(content));
  }
  config::replace_placeholders(settings, surroundings, problems);
  if (!settings.contains("log.dirs") && !settings.contains("log.dir")) {
    problems.push_back(fmt::format("{}: log.dirs is not set", file));
  }
  if (!problems.empty()) co_return invalid(fmt::format("{}", fmt::join(problems, "\n")));
  auto server = config::make_server_config(std::move(settings), "");
  if (!server) co_return invalid(fmt::format("{}", fmt::join(server.error(), "\n")));
  co_return *std::move(server);
}

std::vector<client::ControllerListener> controller_listeners(const config::ServerConfig& server) {
  std::vector<client::ControllerListener> found;
  for (const auto* listeners : {&server.listeners, &server.advertised_listeners}) {
    for (const config::ListenerConfig& listener : *listeners) {
      if (!server.is_controller_listener(listener.name)) continue;
      std::erase_if(found, [&](const auto& other) { return other.name == listener.name; });
      const std::string host = listener.host.empty() ? "localhost" : listener.host;
      found.push_back({listener.name, {host, listener.port}});
    }
  }
  return found;
}

Task<std::vector<Storage>> look_at_storage(Session& session, config::ServerConfig server) {
  std::vector<std::string> paths = server.log.dirs;
  paths.push_back(server.metadata_log.dir);
  std::ranges::sort(paths);
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  std::vector<Storage> all;
  for (const auto& path : paths) {
    Storage& found = all.emplace_back();
    found.path = path;
    const auto text = co_await runtime::read_file(session.disk, found.file());
    if (!text) {
      found.is_new = runtime::is_not_found(text.error());
      found.problem = found.is_new
                          ? fmt::format("{} is not formatted.", path)
                          : fmt::format("Error loading {}: {}", found.file(), text.error().why);
      continue;
    }
    const auto meta = storage::decode_meta_properties(*text);
    if (meta) found.meta = *meta;
    if (!meta) found.problem = fmt::format("Error loading {}: {}", found.file(), meta.error().why);
  }
  co_return all;
}

}  // namespace cairn::cli::kafka
