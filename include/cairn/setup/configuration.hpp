// SPDX-License-Identifier: Apache-2.0
// Gathers the layers of the configuration: file, environment (KAFKA_*), --override; the later one
// wins. All that is wrong is reported at once, each problem in a line for a person.
// Owner: the caller.
#pragma once

#include <expected>

#include <cairn/config/server_config.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/security/java_properties.hpp>

namespace cairn::setup {

/// Names and values of the process's environment, as main finds them.
using security::Environment;

struct ConfigSources {
  std::string config_file;             // empty: none
  std::vector<std::string> overrides;  // key=value
  bool image_variables = false;
  std::string working_directory = {};
};

/// $CAIRN_DATA_DIRECTORY, else $XDG_DATA_HOME/cairn or ~/.local/share/cairn; "cairn-data" here for
/// a user without a home.
std::string default_data_directory(const Environment& environment);

runtime::Task<std::expected<config::ServerConfig, config::Problems>> load_configuration(
    runtime::Disk& disk, ConfigSources sources, Environment environment);

}  // namespace cairn::setup
