// SPDX-License-Identifier: Apache-2.0
// cairn local start|stop|status; start is in local_start.cpp.
#include <fmt/format.h>

#include "cluster/health_report.hpp"
#include "core/output.hpp"
#include "local_commands.hpp"
#include "local_security.hpp"

namespace cairn::cli {

using runtime::Task;

Task<std::expected<std::optional<LocalCluster>, int>> local_cluster_in(Session& session,
                                                                       std::string directory) {
  LocalCluster place{.directory = directory};
  const auto content = co_await runtime::read_file(session.disk, place.description_file());
  if (!content && runtime::is_not_found(content.error())) co_return std::nullopt;
  if (!content) {
    co_return std::unexpected(
        refuse(fmt::format("cannot read {}: {}", place.description_file(), content.error().why)));
  }
  auto cluster = LocalCluster::parse(std::move(directory), as_text(*content));
  if (!cluster) {
    co_return std::unexpected(
        refuse(fmt::format("{}: {}", place.description_file(), cluster.error())));
  }
  co_return *std::move(cluster);
}

Task<std::expected<std::unique_ptr<runtime::DirectoryLock>, int>> lock_local_cluster(
    Session& session, const LocalCluster& cluster) {
  auto lock = co_await session.disk.lock(cluster.lock_file());
  if (lock) co_return *std::move(lock);
  const char* why = runtime::is_locked(lock.error()) ? "locked by another `cairn local` command"
                                                     : lock.error().why;
  fmt::print(stderr, "cairn: {}: {}\n", cluster.directory, why);
  co_return std::unexpected(1);
}

Instant patience_of(Session& session, const LocalArguments& arguments) {
  return session.shard.clock().now() + duration_of(arguments.patience_seconds);
}

void print_local_nodes(const Globals& globals, const LocalCluster& cluster,
                       const std::vector<LocalNode>& nodes, const std::string& health) {
  Table table({">NODE", ">PID", "STATE", "CLIENTS", "CONTROLLER", "METRICS", "LOG"});
  Json json;
  json.begin_object().field("directory", cluster.directory);
  json.field("bootstrap", cluster.bootstrap()).key("nodes").begin_array();
  for (const auto& node : nodes) {
    const auto at = [](int port) { return fmt::format("127.0.0.1:{}", port); };
    const char* state = !node.process ? "stopped" : node.serves ? "running" : "starting";
    table.add({fmt::to_string(node.id), node.process ? fmt::to_string(node.process->id) : "-",
               state, at(cluster.broker_port(node.id)), at(cluster.controller_port(node.id)),
               at(cluster.metrics_port(node.id)), cluster.log_file(node.id)});
    // Scripts compare the released value.
    json.begin_object()
        .field("id", node.id)
        .field("state", node.process && node.serves ? "serves" : state)
        .key("pid");
    node.process ? json.value(node.process->id) : json.null();
    json.field("clients", at(cluster.broker_port(node.id)));
    json.field("controller", at(cluster.controller_port(node.id)));
    json.field("metrics", at(cluster.metrics_port(node.id)));
    json.field("log", cluster.log_file(node.id)).end_object();
  }
  json.end_array().key("health");
  health.empty() ? json.null() : json.raw(health);
  json.end_object();
  Printer out;
  out.buffer() = globals.json ? json.text() + '\n' : table.text();
}

namespace {

/// The cluster of the directory, which must hold one.
Task<std::expected<LocalCluster, int>> existing(Session& session, std::string directory) {
  auto found = co_await local_cluster_in(session, directory);
  if (!found) co_return std::unexpected(found.error());
  if (!*found) {
    fmt::print(stderr, "cairn: {} contains no local cluster: see `cairn local start --help`\n",
               directory);
    co_return std::unexpected(1);
  }
  co_return **std::move(found);
}

Task<int> stop(Session& session, Globals globals, LocalArguments arguments) {
  const auto cluster = co_await existing(session, session.processes.absolute(arguments.directory));
  if (!cluster) co_return cluster.error();
  const auto lock = co_await lock_local_cluster(session, *cluster);
  if (!lock) co_return lock.error();
  LocalNodes nodes(session, *cluster);
  const auto before = co_await nodes.look_at_all();
  int code = 0;
  for (const auto& node : before) {
    if (!node.process) continue;
    const auto asked = session.processes.terminate(*node.process);
    if (!asked) code = report(globals, fmt::format("stop node {}", node.id), asked.error());
  }
  const Instant deadline = patience_of(session, arguments);
  for (const auto& node : before) {
    if (!node.process) {
      if (!globals.json) say("node {} was not running\n", node.id);
      co_await nodes.forget(node.id);
    } else if (co_await nodes.await_end(node.id, deadline)) {
      if (!globals.json) say("stopped node {} (pid {})\n", node.id, node.process->id);
      co_await nodes.forget(node.id);
    } else {
      fmt::print(stderr, "cairn: node {} (pid {}) has not exited after {} s; see {}\n", node.id,
                 node.process->id, arguments.patience_seconds, cluster->log_file(node.id));
      code = 1;
    }
  }
  if (globals.json) {
    const auto after = co_await nodes.look_at_all();
    print_local_nodes(globals, *cluster, after, "");
  }
  co_return code;
}

/// What the cluster says of itself.
struct LocalHealth {
  bool healthy = false;
  std::string text;
  std::string json;
};

Task<LocalHealth> health_of(Session& session, Globals globals, const LocalCluster& cluster) {
  const auto own = co_await globals_of(session, std::move(globals), cluster);
  LocalHealth out;
  if (!own) {
    out.text = fmt::format("NOT healthy: {}\n", own.error().message());
    co_return out;
  }
  survey::Surveyor surveyor(session.shard, session.network, own->client_options());
  const survey::Selection selection{.reports = true, .certificates = true};
  const auto seen = co_await surveyor.survey_status(selection);
  co_await surveyor.stop();
  if (!seen) {
    out.text = fmt::format("NOT healthy: {}\n", seen.error().message());
    co_return out;
  }
  const auto problems = judge(seen->status);
  out.healthy = problems.empty();
  out.text = health_as_text(seen->status, problems, Detail::ten);
  out.json = health_as_json(seen->status, problems);
  co_return out;
}

Task<int> status(Session& session, Globals globals, LocalArguments arguments) {
  const auto cluster = co_await existing(session, session.processes.absolute(arguments.directory));
  if (!cluster) co_return cluster.error();
  LocalNodes nodes(session, *cluster);
  const auto seen = co_await nodes.look_at_all();
  bool all_serve = true;
  bool one_runs = false;
  for (const auto& node : seen) {
    all_serve &= node.process && node.serves;
    one_runs |= node.process.has_value();
  }
  LocalHealth health;
  if (one_runs) health = co_await health_of(session, globals, *cluster);
  print_local_nodes(globals, *cluster, seen, health.json);
  if (!globals.json) say("{}", health.text);
  co_return all_serve&& health.healthy ? 0 : 1;
}

}  // namespace

void add_local(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<LocalArguments>();
  const auto variable = [&](const char* name) {
    return program.machine.variable(name).value_or("");
  };
  arguments->directory = usual_local_directory(variable("XDG_DATA_HOME"), variable("HOME"));
  arguments->search_path = variable("PATH");
  auto* local = add_command(app, "local", "Start, stop and inspect a cluster on this machine",
                            "cairn local start");
  local->require_subcommand(1);
  local->callback([&program] { program.needs_cluster = false; });
  const auto common = [&](CLI::App* command) {
    command
        ->add_option("--directory", arguments->directory,
                     "Directory for the cluster's configuration, data and log files")
        ->capture_default_str();
  };
  const auto patience = [&](CLI::App* command) {
    command
        ->add_option("--wait", arguments->patience_seconds,
                     "Maximum time to wait for the nodes, in seconds")
        ->check(positive)
        ->capture_default_str();
  };

  auto* command = add_command(*local, "start",
                              "Start all nodes that are not running, creating the cluster if "
                              "necessary, and wait until they are ready",
                              "cairn local start --brokers 3");
  common(command);
  patience(command);
  command
      ->add_option("--brokers", arguments->brokers,
                   "Number of nodes, each both broker and controller; default: 3, or the size of "
                   "the existing cluster")
      ->check(CLI::Range(1, LocalCluster::most_brokers));
  command
      ->add_option("--port", arguments->port,
                   "First of the consecutive loopback ports to use (three per node); 0 picks free "
                   "ports; default: 9092, or the port of the existing cluster")
      ->check(CLI::Range(0, 65535));
  command->add_flag(
      "--secure", arguments->secure,
      "Enable TLS, SASL authentication and ACLs; clients need the generated client.properties");
  command->add_flag("--tiered", arguments->tiered,
                    "Enable tiered storage, with a folder in the directory as the store");
  add_json(*command, program);
  choose(*command, program, arguments, start_local);

  command = add_command(*local, "stop", "Stop the nodes with SIGTERM and wait until they exit",
                        "cairn local stop");
  common(command);
  patience(command);
  add_json(*command, program);
  choose(*command, program, arguments, stop);

  command = add_command(*local, "status",
                        "Show the nodes and the cluster's health; exit code 0 if all nodes are "
                        "ready and the cluster is healthy, 1 otherwise",
                        "cairn local status");
  common(command);
  add_json(*command, program);
  choose(*command, program, arguments, status);
}

}  // namespace cairn::cli
