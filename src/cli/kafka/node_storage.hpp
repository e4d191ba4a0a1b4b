// SPDX-License-Identifier: Apache-2.0
// A node's configuration and log directories, as tools look at them that work beside it. Owner: the
// tool.
#pragma once

#include <optional>

#include <cairn/base/result.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/storage/meta_properties.hpp>

#include "core/cli.hpp"

namespace cairn::cli::kafka {

/// Else all that is wrong with the file. It must say where data lies: cairnd's own default is not
/// known here.
runtime::Task<Result<config::ServerConfig>> load_server(Session& session, std::string file);

/// What was found in a directory.
struct Storage {
  std::string path;
  std::optional<storage::MetaProperties> meta;
  std::string problem;  // if it has none
  bool is_new = false;

  std::string file() const { return path + "/meta.properties"; }
};

/// Each directory once, that of the metadata too.
runtime::Task<std::vector<Storage>> look_at_storage(Session& session, config::ServerConfig server);

}  // namespace cairn::cli::kafka
