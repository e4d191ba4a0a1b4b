// SPDX-License-Identifier: Apache-2.0
// Reads a node's configuration and log directories, for tools that run on the node's host. Owner:
// the tool.
#pragma once

#include <optional>

#include <cairn/base/result.hpp>
#include <cairn/client/admin.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/storage/meta_properties.hpp>

#include "core/cli.hpp"

namespace cairn::cli::kafka {

/// The error lists all problems in the file. The file must set log.dirs or log.dir, because
/// cairnd's default is not known here.
runtime::Task<Result<config::ServerConfig>> load_server(Session& session, std::string file);

/// The addresses at which other nodes reach this controller. advertised.listeners takes precedence.
std::vector<client::ControllerListener> controller_listeners(const config::ServerConfig& server);

/// What was found in a directory.
struct Storage {
  std::string path;
  std::optional<storage::MetaProperties> meta;
  std::string problem;  // set if `meta` is missing
  bool is_new = false;

  std::string file() const { return path + "/meta.properties"; }
};

/// Inspects each log directory and the metadata log directory once.
runtime::Task<std::vector<Storage>> look_at_storage(Session& session, config::ServerConfig server);

}  // namespace cairn::cli::kafka
