// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/setup/private_tmp.hpp>

namespace cairn::setup {
namespace {

/// systemd mounts .../systemd-private-BOOT-UNIT-RANDOM/tmp.
std::optional<std::string_view> unit_of_private_tmp(std::string_view mount_root) {
  constexpr std::string_view prefix = "systemd-private-";
  for (std::string_view name : text::split(mount_root, '/')) {
    if (!name.starts_with(prefix)) continue;
    name.remove_prefix(prefix.size());
    const std::size_t first = name.find('-'), last = name.rfind('-');
    if (first < last) return name.substr(first + 1, last - first - 1);
  }
  return std::nullopt;
}

}  // namespace

Result<> check_outside_private_tmp(const std::string& path, const LocateFile& locate) {
  const std::optional<runtime::FileLocation> location = locate(path);
  if (!location || MUTANT("P15")) return {};
  const std::optional<std::string_view> unit = unit_of_private_tmp(location->mount_root);
  if (!unit) return {};
  // A wrapper may stand between systemd and this process, and systemd before 248 names no process.
  const bool is_of_cairn = unit->starts_with("cairnd") || unit->starts_with("cairn-backup");
  if (!is_of_cairn && !location->is_service_command) return {};
  return invalid(fmt::format(
      "{}{} is in the private temporary directory of {}, which systemd deletes whenever the "
      "service stops. Move the data out of /tmp and /var/tmp, and change the setting. To keep it "
      "in place, run `systemctl edit {}` and add BindPaths={}; see \"A data disk\" in INSTALL.md",
      path, path == location->path ? "" : fmt::format(" (that is, {})", location->path), *unit,
      *unit, location->path));
}

config::Problems find_data_in_private_tmp(const config::ServerConfig& config,
                                          const LocateFile& locate) {
  config::Problems problems;
  const auto check = [&](std::string_view key, const std::string& path) {
    const Result<> kept = check_outside_private_tmp(path, locate);
    if (!kept) problems.push_back(fmt::format("{}: {}", key, kept.error().message()));
  };
  if (config.broker_role) {
    for (const std::string& directory : config.log.dirs) check("log.dirs", directory);
  }
  if (!config.broker_role || std::ranges::count(config.log.dirs, config.metadata_log.dir) == 0)
    check("metadata.log.dir", config.metadata_log.dir);
  if (const auto store = config::remote_storage_config(config); store && config.broker_role) {
    if (const auto* folder = std::get_if<config::FolderLocation>(&store->location))
      check(config::remote_url_key, folder->path);
  }
  const std::string audit_log = config::value_of(config, "cairn.audit.log").value_or("");
  if (!audit_log.empty()) check("cairn.audit.log", audit_log);
  return problems;
}

}  // namespace cairn::setup
