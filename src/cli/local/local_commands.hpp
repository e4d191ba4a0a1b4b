// SPDX-License-Identifier: Apache-2.0
// What the commands below `cairn local` share: their options, the cluster a directory holds, and
// how its nodes are shown. Owner: add_local().
#pragma once

#include "core/program.hpp"
#include "local_nodes.hpp"

namespace cairn::cli {

struct LocalArguments {
  std::string directory;
  std::optional<int> brokers;
  std::optional<int> port;  // 0: any that are free
  bool secure = false;
  bool tiered = false;
  std::vector<std::string> overrides;
  std::optional<runtime::ProcessId> owner;
  std::vector<int> nodes;  // empty: all
  bool all = false;
  double patience_seconds = 60;
  std::string search_path;  // $PATH
};

/// The cluster that the directory holds; nothing if it holds none, the exit code if it cannot be
/// told.
runtime::Task<std::expected<std::optional<LocalCluster>, int>> local_cluster_in(
    Session& session, std::string directory);
/// The same for a directory that must hold one.
runtime::Task<std::expected<LocalCluster, int>> existing_local_cluster(Session& session,
                                                                       std::string directory);
/// Absolute, and without a slash at its end.
std::string local_directory(Session& session, const LocalArguments& arguments);
/// The nodes that the command line names, or else all; the exit code if one does not exist.
std::expected<std::vector<int>, int> chosen_nodes(const LocalCluster& cluster,
                                                  const LocalArguments& arguments);
/// Held while nodes are started or stopped; the exit code if another command holds it until the
/// deadline.
runtime::Task<std::expected<std::unique_ptr<runtime::DirectoryLock>, int>> lock_local_cluster(
    Session& session, const LocalCluster& cluster, Instant deadline);
Instant patience_of(Session& session, const LocalArguments& arguments);

/// A table, or JSON with `health` (JSON, or empty) in it.
void print_local_nodes(const Globals& globals, const LocalCluster& cluster,
                       const std::vector<LocalNode>& nodes, const std::string& health);

runtime::Task<int> start_local(Session& session, Globals globals, LocalArguments arguments);
/// `stop`, `kill`, `pause` and `resume`. They return when the signal has taken effect.
runtime::Task<int> signal_local(Session& session, Globals globals, LocalArguments arguments,
                                runtime::Signal signal);

}  // namespace cairn::cli
