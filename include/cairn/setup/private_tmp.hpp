// SPDX-License-Identifier: Apache-2.0
// A service with PrivateTmp= or DynamicUser= has its own /tmp and /var/tmp. They are empty at each
// start, and systemd deletes them at each stop, so a service must not keep data there. Pure.
#pragma once

#include <functional>

#include <cairn/base/result.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/runtime/file_location.hpp>

namespace cairn::setup {

using LocateFile = std::function<std::optional<runtime::FileLocation>(const std::string& path)>;

/// The error has the remedy. A program that another service has started passes, because the tests
/// of a CI agent rightly use that agent's /tmp. So does an unknown location: systemd mounts /proc
/// for its services, and a path that cannot be resolved cannot be written.
Result<> check_outside_private_tmp(const std::string& path, const LocateFile& locate);
/// The same for all paths that a node writes.
config::Problems find_data_in_private_tmp(const config::ServerConfig& config,
                                          const LocateFile& locate);

}  // namespace cairn::setup
