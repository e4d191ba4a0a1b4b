// SPDX-License-Identifier: Apache-2.0
// cairn local stop|kill|pause|resume
#include <fmt/format.h>

#include "core/output.hpp"
#include "local_commands.hpp"
#include "local_watcher.hpp"

namespace cairn::cli {
namespace {

using runtime::Signal;
using runtime::Task;

struct SignalWords {
  const char* verb;
  const char* done;
};

SignalWords words_of(Signal signal) {
  switch (signal) {
    case Signal::terminate:
      return {"stop", "stopped"};
    case Signal::kill:
      return {"kill", "killed"};
    case Signal::pause:
      return {"pause", "paused"};
    case Signal::resume:
      return {"resume", "resumed"};
  }
  return {"", ""};
}

bool ends_process(Signal signal) { return signal == Signal::terminate || signal == Signal::kill; }

Result<> send_to_node(Session& session, const runtime::RunningProcess& process, Signal signal) {
  TRY(session.processes.signal(process, signal));
  // A paused process would keep SIGTERM pending.
  if (signal == Signal::terminate) return session.processes.signal(process, Signal::resume);
  return {};
}

Task<bool> await_effect(LocalNodes& nodes, int id, Signal signal, Instant deadline) {
  if (!ends_process(signal))
    co_return co_await nodes.await_paused(id, signal == Signal::pause, deadline);
  const bool has_ended = co_await nodes.await_end(id, deadline);
  if (has_ended) co_await nodes.forget(id);
  co_return has_ended;
}

}  // namespace

Task<int> signal_local(Session& session, Globals globals, LocalArguments arguments, Signal signal) {
  const auto cluster =
      co_await existing_local_cluster(session, local_directory(session, arguments));
  if (!cluster) co_return cluster.error();
  const auto chosen = chosen_nodes(*cluster, arguments);
  if (!chosen) co_return chosen.error();
  const auto lock = co_await lock_local_cluster(session, *cluster, patience_of(session, arguments));
  if (!lock) co_return lock.error();
  LocalNodes nodes(session, *cluster);
  std::vector<LocalNode> before = co_await nodes.look_at_all();
  std::erase_if(before,
                [&](const auto& node) { return std::ranges::count(*chosen, node.id) == 0; });
  const SignalWords words = words_of(signal);
  int code = 0;
  for (const LocalNode& node : before) {
    if (!node.process) continue;
    const Result<> sent = send_to_node(session, *node.process, signal);
    if (!sent) code = report(globals, fmt::format("{} node {}", words.verb, node.id), sent.error());
  }
  const Instant deadline = patience_of(session, arguments);
  for (const LocalNode& node : before) {
    const bool has_effect = co_await await_effect(nodes, node.id, signal, deadline);
    if (!node.process && (has_effect || arguments.all)) {
      if (!globals.json) say("node {} was not running\n", node.id);
    } else if (!node.process) {
      fmt::print(stderr, "cairn: node {0} is not running; run `cairn local start {0}`\n", node.id);
      code = 1;
    } else if (has_effect) {
      if (!globals.json) say("{} node {} (pid {})\n", words.done, node.id, node.process->id);
    } else {
      fmt::print(stderr, "cairn: node {} (pid {}) has not {} after {} s; see {}\n", node.id,
                 node.process->id, ends_process(signal) ? "exited" : words.done,
                 arguments.patience_seconds, cluster->log_file(node.id));
      code = 1;
    }
  }
  if (signal == Signal::terminate && arguments.nodes.empty() && code == 0)
    co_await dismiss_watcher(session, *cluster);
  if (globals.json) {
    const auto after = co_await nodes.look_at_all();
    print_local_nodes(globals, *cluster, after, "");
  }
  co_return code;
}

}  // namespace cairn::cli
