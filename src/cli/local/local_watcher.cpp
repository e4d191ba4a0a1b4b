// SPDX-License-Identifier: Apache-2.0
#include "local_watcher.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::cli {
namespace {

using runtime::RunningProcess;
using runtime::Task;

constexpr std::chrono::milliseconds watch_interval(100);
constexpr std::chrono::seconds longest_exit(20);
constexpr std::string_view owner_prefix = "--owner=";

Task<std::optional<RunningProcess>> find_watcher(Session& session, const LocalCluster& cluster) {
  const auto pid = co_await runtime::read_file(session.disk, cluster.watcher_pid_file());
  if (!pid) co_return std::nullopt;
  const auto process =
      session.processes.look(text::leading_number<runtime::ProcessId>(as_text(*pid)).value_or(0));
  const std::string directory = "--directory=" + session.processes.canonical(cluster.directory);
  const bool is_watcher = process && std::ranges::count(process->arguments, "watch") > 0 &&
                          std::ranges::count(process->arguments, directory) > 0;
  co_return is_watcher ? process : std::nullopt;
}

bool has_owner(Session& session, const RunningProcess& watcher) {
  return std::ranges::any_of(watcher.arguments, [&](std::string_view word) {
    if (!word.starts_with(owner_prefix)) return false;
    const auto id = text::leading_number<runtime::ProcessId>(word.substr(owner_prefix.size()));
    const auto owner = session.processes.look(id.value_or(0));
    return owner && owner->started <= watcher.started;  // a later one only has the same ID
  });
}

class LocalWatcher {
 public:
  LocalWatcher(Session& session, const LocalCluster& cluster)
      : session_(session), nodes_(session, cluster) {}

  Task<> run(runtime::ProcessId owner_id) {
    const std::optional<RunningProcess> owner = session_.processes.look(owner_id);
    std::unique_ptr<runtime::Listener> reservation;
    while (owner && is_alive(*owner) && !session_.stop.is_set()) {
      if (!co_await look()) break;
      if (!reservation) reservation = co_await reserve_ports(session_, nodes_.cluster());
      co_await session_.shard.clock().sleep_for(watch_interval);
    }
    // A `start` may still hold the lock, and a killed one may have left a node that is not yet
    // recognizable. So the nodes are killed until the lock is free, and once more after that.
    for (bool is_locked = true; is_locked;) {
      // Taking the lock creates a file, which would make a running deletion of the directory fail.
      if (!co_await kill_nodes()) break;
      const auto lock = co_await session_.disk.lock(nodes_.cluster().lock_file());
      is_locked = !lock && runtime::is_locked(lock.error());
      co_await session_.shard.clock().sleep_for(watch_interval);
      co_await kill_nodes();
    }
    co_await await_exits();
  }

  Task<> end_nodes() {
    co_await kill_nodes();
    co_await await_exits();
  }

 private:
  /// A killed node looks alive until it has exited, so a `start` must still find its watcher.
  Task<> await_exits() {
    runtime::Clock& clock = session_.shard.clock();
    const Instant deadline = clock.now() + longest_exit;
    for (const auto& [id, process] : seen_) {
      while (is_alive(process) && clock.now() < deadline) co_await clock.sleep_for(look_again);
    }
  }

  bool is_alive(const RunningProcess& process) {
    const auto now = session_.processes.look(process.id);
    return now && now->started == process.started;
  }

  /// Remembers the nodes, whose pid files may be deleted. False if the cluster has been deleted.
  Task<bool> look() {
    const std::vector<LocalNode> nodes = co_await nodes_.look_at_all();
    for (const LocalNode& node : nodes) {
      if (node.process) seen_[node.id] = *node.process;
    }
    const auto status = co_await session_.disk.stat(nodes_.cluster().description_file());
    co_return !status || status->exists;
  }

  /// False if the cluster has been deleted.
  Task<bool> kill_nodes() {
    const bool exists = co_await look();
    for (const auto& [id, process] : seen_)
      static_cast<void>(session_.processes.signal(process, runtime::Signal::kill));
    co_return exists;
  }

  Session& session_;
  LocalNodes nodes_;
  std::map<int, RunningProcess> seen_;
};

}  // namespace

Task<Result<>> appoint_watcher(Session& session, const LocalCluster& cluster,
                               runtime::ProcessId owner) {
  const std::string owner_option = fmt::format("{}{}", owner_prefix, owner);
  const auto current = co_await find_watcher(session, cluster);
  if (current && std::ranges::count(current->arguments, owner_option) > 0) co_return Result<>();
  co_await dismiss_watcher(session, cluster);
  const std::string directory = session.processes.canonical(cluster.directory);
  CO_TRY(session.processes.launch(
      {.program = session.processes.own_folder() + "/cairn",
       .arguments = {"local", "watch", "--directory=" + directory, owner_option},
       .output = "/dev/null",
       .errors = "/dev/null",
       .without = "CAIRN_",
       .pid_file = cluster.watcher_pid_file()}));
  co_return Result<>();
}

Task<> dismiss_watcher(Session& session, const LocalCluster& cluster) {
  runtime::Clock& clock = session.shard.clock();
  for (const Instant deadline = clock.now() + std::chrono::seconds(5); clock.now() < deadline;) {
    const auto watcher = co_await find_watcher(session, cluster);
    if (!watcher || !session.processes.signal(*watcher, runtime::Signal::kill)) break;
    co_await clock.sleep_for(look_again);
  }
  static_cast<void>(co_await session.disk.remove(cluster.watcher_pid_file()));
}

Task<> end_abandoned_nodes(Session& session, const LocalCluster& cluster) {
  const auto watcher = co_await find_watcher(session, cluster);
  if (!watcher || has_owner(session, *watcher)) co_return;
  LocalWatcher substitute(session, cluster);
  co_await substitute.end_nodes();
  co_await dismiss_watcher(session, cluster);
}

Task<int> watch_local(Session& session, Globals /*globals*/, LocalArguments arguments) {
  const auto cluster =
      co_await existing_local_cluster(session, local_directory(session, arguments));
  if (!cluster) co_return cluster.error();
  session.judges_signals = true;
  LocalWatcher watcher(session, *cluster);
  co_await watcher.run(arguments.owner.value_or(0));
  co_return 0;
}

Task<std::unique_ptr<runtime::Listener>> reserve_ports(Session& session,
                                                       const LocalCluster& cluster) {
  const std::optional<int> port = cluster.reservation_port();
  if (!port) co_return nullptr;
  runtime::Endpoint endpoint{"127.0.0.1", static_cast<std::uint16_t>(*port)};
  auto listener = co_await session.network.listen(std::move(endpoint));
  if (!listener) co_return nullptr;
  co_return *std::move(listener);
}

}  // namespace cairn::cli
