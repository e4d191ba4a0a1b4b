// SPDX-License-Identifier: Apache-2.0
// The command line of `cairn local`, and its command `status`.
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>

#include "cluster/health_report.hpp"
#include "core/output.hpp"
#include "local_commands.hpp"
#include "local_security.hpp"
#include "local_watcher.hpp"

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
  LocalNodes nodes(session, *cluster);
  for (const int id : cluster->ids()) {
    // Without its process ID, a running node would count as stopped.
    const auto file = co_await runtime::read_file(session.disk, cluster->pid_file(id));
    if (!file && !runtime::is_not_found(file.error())) {
      co_return std::unexpected(
          refuse(fmt::format("cannot read {}: {}", cluster->pid_file(id), file.error().why)));
    }
    const auto pid = co_await nodes.process_of_other_user(id);
    if (!pid) continue;
    fmt::print(stderr,
               "cairn: another user runs node {} (pid {}); repeat the command as that user, or "
               "with sudo\n",
               id, *pid);
    co_return std::unexpected(1);
  }
  co_return *std::move(cluster);
}

Task<std::expected<LocalCluster, int>> existing_local_cluster(Session& session,
                                                              std::string directory) {
  auto found = co_await local_cluster_in(session, directory);
  if (!found) co_return std::unexpected(found.error());
  if (!*found) {
    fmt::print(stderr, "cairn: {} contains no local cluster: see `cairn local start --help`\n",
               directory);
    co_return std::unexpected(1);
  }
  co_return required(*found);
}

std::string local_directory(Session& session, const LocalArguments& arguments) {
  std::string directory = session.processes.absolute(arguments.directory);
  while (directory.size() > 1 && directory.ends_with('/')) directory.pop_back();
  return directory;
}

std::expected<std::vector<int>, int> chosen_nodes(const LocalCluster& cluster,
                                                  const LocalArguments& arguments) {
  const std::set<int> named(arguments.nodes.begin(), arguments.nodes.end());
  for (const int id : named) {
    if (id >= 1 && id <= cluster.brokers) continue;
    return std::unexpected(refuse(fmt::format("there is no node {}; the cluster in {} has: {}", id,
                                              cluster.directory, fmt::join(cluster.ids(), ", "))));
  }
  return named.empty() ? cluster.ids() : std::vector(named.begin(), named.end());
}

Task<std::expected<std::unique_ptr<runtime::DirectoryLock>, int>> lock_local_cluster(
    Session& session, const LocalCluster& cluster, Instant deadline) {
  runtime::Clock& clock = session.shard.clock();
  auto lock = co_await session.disk.lock(cluster.lock_file());
  while (!lock && runtime::is_locked(lock.error()) && clock.now() < deadline &&
         !session.stop.is_set()) {
    co_await clock.sleep_for(look_again);
    lock = co_await session.disk.lock(cluster.lock_file());
  }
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
    const char* state = node.serves ? "running" : "starting";
    if (!node.is_running()) state = node.process ? "paused" : "stopped";
    table.add({fmt::to_string(node.id), node.process ? fmt::to_string(node.process->id) : "-",
               state, at(cluster.broker_port(node.id)), at(cluster.controller_port(node.id)),
               at(cluster.metrics_port(node.id)), cluster.log_file(node.id)});
    // Scripts compare the released value.
    json.begin_object()
        .field("id", node.id)
        .field("state", node.is_running() && node.serves ? "serves" : state)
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
  const auto cluster =
      co_await existing_local_cluster(session, local_directory(session, arguments));
  if (!cluster) co_return cluster.error();
  LocalNodes nodes(session, *cluster);
  const auto seen = co_await nodes.look_at_all();
  bool all_serve = true;
  bool one_runs = false;
  for (const auto& node : seen) {
    all_serve &= node.is_running() && node.serves;
    one_runs |= node.is_running();
  }
  LocalHealth health;
  if (one_runs) health = co_await health_of(session, globals, *cluster);
  print_local_nodes(globals, *cluster, seen, health.json);
  if (!globals.json) say("{}", health.text);
  co_return all_serve&& health.healthy ? 0 : 1;
}

template <runtime::Signal signal>
Task<int> send_local(Session& session, Globals globals, LocalArguments arguments) {
  return signal_local(session, std::move(globals), std::move(arguments), signal);
}

void add_local_directory(CLI::App& command, LocalArguments& arguments) {
  command
      .add_option("--directory", arguments.directory,
                  "Directory for the cluster's configuration, data and log files")
      ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; })
      ->capture_default_str();
}

void add_local_nodes(CLI::App& command, LocalArguments& arguments, const std::string& what) {
  command.add_option("nodes", arguments.nodes, what)->type_name("NODE");
  add_local_directory(command, arguments);
  command
      .add_option("--wait", arguments.patience_seconds,
                  "Maximum time to wait for the nodes, in seconds")
      ->check(positive)
      ->capture_default_str();
}

void add_local_start(CLI::App& local, Program& program,
                     const std::shared_ptr<LocalArguments>& arguments) {
  auto* command = add_command(local, "start",
                              "Start the nodes that are not running, creating the cluster if "
                              "necessary, and wait until they are ready",
                              "cairn local start --brokers 3");
  add_local_nodes(*command, *arguments, "IDs of the nodes to start; default: all");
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
  command
      ->add_option("--override", arguments->overrides,
                   "Set a configuration key for this and later starts, in place of all earlier "
                   "overrides; may be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command
      ->add_option("--owner", arguments->owner,
                   "Kill all nodes when this process ends, so that a killed test leaves none; "
                   "holds until `cairn local stop` stops all nodes")
      ->check([](const std::string& pid) { return pid.empty() ? "the process ID is empty" : ""; })
      ->type_name("PID");
  add_json(*command, program);
  choose(*command, program, arguments, start_local);
}

void check_local_choice(const LocalArguments& given) {
  if (given.nodes.empty() != given.all)
    throw CLI::ValidationError("give either IDs of nodes or --all");
}

void add_local_signals(CLI::App& local, Program& program,
                       const std::shared_ptr<LocalArguments>& arguments) {
  using runtime::Signal;
  auto* command = add_command(local, "stop", "Stop nodes with SIGTERM and wait until they exit",
                              "cairn local stop");
  add_local_nodes(*command, *arguments, "IDs of the nodes to stop; default: all");
  command->add_flag("--all", arguments->all, "All nodes");
  add_json(*command, program);
  choose(*command, program, arguments, send_local<Signal::terminate>,
         [](const LocalArguments& given) {
           if (given.all) check_local_choice(given);
         });

  const auto add_fault = [&](const std::string& name, const std::string& what,
                             Action<LocalArguments> action) {
    auto* fault = add_command(local, name, what, fmt::format("cairn local {} 2", name));
    add_local_nodes(*fault, *arguments, "IDs of the nodes");
    fault->add_flag("--all", arguments->all, "All nodes");
    add_json(*fault, program);
    choose(*fault, program, arguments, action, check_local_choice);
  };
  add_fault("kill", "Kill nodes with SIGKILL, as in a crash; `start` brings them back",
            send_local<Signal::kill>);
  add_fault("pause", "Freeze nodes with SIGSTOP: their connections stay open but get no response",
            send_local<Signal::pause>);
  add_fault("resume", "Let paused nodes continue", send_local<Signal::resume>);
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
  add_local_start(*local, program, arguments);
  add_local_signals(*local, program, arguments);

  auto* command = add_command(*local, "status",
                              "Show the nodes and the cluster's health; exit code 0 if all nodes "
                              "are ready and the cluster is healthy, 1 otherwise",
                              "cairn local status");
  add_local_directory(*command, *arguments);
  add_json(*command, program);
  choose(*command, program, arguments, status);

  command =
      add_command(*local, "watch", "Kill the nodes when a process ends; `start --owner` runs it",
                  "cairn local watch --owner 4321")
          ->group("");
  add_local_directory(*command, *arguments);
  command->add_option("--owner", arguments->owner)->required();
  choose(*command, program, arguments, watch_local);
}

}  // namespace cairn::cli
