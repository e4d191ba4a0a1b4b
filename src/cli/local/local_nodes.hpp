// SPDX-License-Identifier: Apache-2.0
// The processes of a local cluster: which run, starting one, ending it. A pid file is believed only
// if that process is a cairnd started with the node's configuration. Owner: the command, which
// holds the cluster's lock while it starts or stops.
#pragma once

#include <map>
#include <vector>

#include "core/cli.hpp"
#include "local_cluster.hpp"

namespace cairn::cli {

inline constexpr std::chrono::milliseconds look_again(5);

/// A node at one time.
struct LocalNode {
  int id = 0;
  std::optional<runtime::RunningProcess> process;
  bool serves = false;  // it has said it is ready

  bool is_paused() const { return process && process->is_paused; }
  bool is_running() const { return process && !process->is_paused; }
};

class LocalNodes {
 public:
  /// `more`: what each node's configuration has besides.
  LocalNodes(Session& session, LocalCluster cluster, std::string more = "")
      : session_(session), cluster_(std::move(cluster)), more_(std::move(more)) {}

  const LocalCluster& cluster() const { return cluster_; }

  runtime::Task<LocalNode> look(int id);
  runtime::Task<std::vector<LocalNode>> look_at_all();

  /// The node's process if another user runs it, which look() cannot examine.
  runtime::Task<std::optional<runtime::ProcessId>> process_of_other_user(int id);
  /// The directory from which the node was moved or copied, if its configuration still names that.
  runtime::Task<std::optional<std::string>> other_directory(int id);
  /// The first port of a node that somebody else listens at.
  runtime::Task<std::optional<int>> taken_port(int id);
  /// Its folder and configuration; one that is there stays as it is.
  runtime::Task<Result<>> prepare(int id);
  runtime::Task<Result<runtime::ProcessId>> start(int id, std::string program);
  /// Until it is gone.
  runtime::Task<bool> await_end(int id, Instant deadline);
  /// Until the process is paused, or runs again. False if it has ended.
  runtime::Task<bool> await_paused(int id, bool is_paused, Instant deadline);
  /// Sets the pid file of a node that has ended aside. start() reuses its space on a full disk.
  runtime::Task<> forget(int id);

  /// The end of its log; after start(), only lines of that run.
  runtime::Task<std::string> log_tail(int id);

 private:
  Session& session_;
  LocalCluster cluster_;
  std::string more_;
  std::map<int, std::uint64_t> earlier_log_bytes_;  // by node
};

}  // namespace cairn::cli
