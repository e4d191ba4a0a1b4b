// SPDX-License-Identifier: Apache-2.0
// cairn local start
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/display.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/client/admin.hpp>
#include <cairn/config/describe.hpp>

#include "core/output.hpp"
#include "core/profiles.hpp"
#include "local_commands.hpp"
#include "local_security.hpp"
#include "local_watcher.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

using PortReservation = std::unique_ptr<runtime::Listener>;

/// The cairnd beside this program, else the first one in PATH.
Task<std::optional<std::string>> find_cairnd(Session& session, std::string search_path) {
  std::vector<std::string> folders = {session.processes.own_folder()};
  for (auto& folder : CLI::detail::split(search_path, ':')) folders.push_back(std::move(folder));
  for (const auto& folder : folders) {
    if (folder.empty()) continue;
    std::string program = session.processes.absolute(folder + "/cairnd");
    const auto status = co_await session.disk.stat(program);
    if (status && status->exists && !status->is_directory) co_return program;
  }
  co_return std::nullopt;
}

/// The first port of a free block, which is then reserved; 0 if there is none.
Task<std::uint16_t> free_ports(Session& session, int brokers, PortReservation& reservation) {
  const auto first = static_cast<int>(session.shard.random().between(0, LocalCluster::blocks));
  for (int block = first; block < first + LocalCluster::blocks; block++) {
    LocalCluster cluster{.directory = "", .brokers = brokers};
    cluster.port = static_cast<std::uint16_t>(
        LocalCluster::first_block + (block % LocalCluster::blocks * LocalCluster::block_ports));
    reservation = co_await reserve_ports(session, cluster);
    LocalNodes nodes(session, cluster);
    bool free = reservation != nullptr;
    for (int id = 1; free && id <= brokers; id++) {
      const auto taken = co_await nodes.taken_port(id);
      free = !taken;
    }
    if (free) co_return cluster.port;
  }
  co_return 0;
}

/// One that begins now.
Task<std::expected<LocalCluster, int>> new_cluster(Session& session, std::string directory,
                                                   LocalArguments arguments,
                                                   PortReservation& reservation) {
  const auto entries = co_await session.disk.list(directory);
  if (entries && std::ranges::any_of(*entries, [](const auto& e) { return e.name != "lock"; })) {
    co_return std::unexpected(refuse(
        fmt::format("{} is not empty and does not contain a `cairn local` cluster", directory)));
  }
  LocalCluster cluster{.directory = directory};
  cluster.secure = arguments.secure;
  cluster.tiered = arguments.tiered;
  cluster.brokers = arguments.brokers.value_or(cluster.brokers);
  const int port = arguments.port.value_or(cluster.port);
  cluster.port = static_cast<std::uint16_t>(port);
  if (port == 0) cluster.port = co_await free_ports(session, cluster.brokers, reservation);
  if (cluster.port == 0) {
    fmt::print(stderr,
               "cairn: all {} blocks of ports from {} are in use: stop other local clusters, or "
               "choose a --port\n",
               LocalCluster::blocks, LocalCluster::first_block);
    co_return std::unexpected(1);
  }
  if (cluster.last_port() > 65535) {
    co_return std::unexpected(
        refuse(fmt::format("--port {}: {} nodes need {} consecutive free ports", port,
                           cluster.brokers, cluster.brokers * LocalCluster::ports_each)));
  }
  co_return cluster;
}

/// The one that the directory holds, if it is what was asked for, or a new one.
Task<std::expected<LocalCluster, int>> cluster_to_start(Session& session, LocalArguments arguments,
                                                        PortReservation& reservation) {
  const std::string directory = local_directory(session, arguments);
  if (find_not_utf8(directory) != std::string_view::npos)
    co_return std::unexpected(refuse("--directory: the path must be UTF-8; choose another one"));
  if (directory.contains(',')) {
    co_return std::unexpected(refuse(
        "--directory: the path must not contain a comma, which is the separator in log.dirs"));
  }
  const auto found = co_await local_cluster_in(session, directory);
  if (!found) co_return std::unexpected(found.error());
  // A mistyped directory must not turn the restart of one node into a new cluster.
  if (!*found && !arguments.nodes.empty())
    co_return co_await existing_local_cluster(session, directory);
  if (!*found)
    co_return co_await new_cluster(session, directory, std::move(arguments), reservation);
  const LocalCluster& cluster = required(*found);
  if (arguments.brokers.value_or(cluster.brokers) != cluster.brokers) {
    co_return std::unexpected(
        refuse(fmt::format("{} contains a cluster of {} brokers, not {}: omit --brokers, use "
                           "another --directory, or delete this directory",
                           directory, cluster.brokers, required(arguments.brokers))));
  }
  const bool lacks_security = arguments.secure && !cluster.secure;
  if (lacks_security || (arguments.tiered && !cluster.tiered)) {
    co_return std::unexpected(
        refuse(fmt::format("{} contains a cluster that was created without {}: use another "
                           "--directory, or delete this directory",
                           directory, lacks_security ? "--secure" : "--tiered")));
  }
  const int port = arguments.port.value_or(cluster.port);
  if (port != 0 && port != cluster.port) {
    co_return std::unexpected(
        refuse(fmt::format("the ports of the cluster in {} start at {}, not {}: omit --port, or "
                           "use another --directory",
                           directory, cluster.port, port)));
  }
  co_return cluster;
}

/// Why the nodes could not be reached or found with this override; empty if they can.
std::string why_unusable(const LocalCluster& cluster, std::string_view setting) {
  const std::string_view key = text::trim(setting.substr(0, setting.find('=')));
  const std::string_view value =
      setting.substr(std::min(setting.find('='), setting.size() - 1) + 1);
  const auto has_port = [&](int id) {
    return value.contains(fmt::format(":{}", cluster.broker_port(id)));
  };
  if (key == "listeners" && !std::ranges::all_of(cluster.ids(), has_port)) {
    return "--override listeners: each node must listen on the port that `cairn local` gave it; "
           "choose the ports with --port, or with port= in the fixture";
  }
  const auto is_relative = [](std::string_view path) {
    return !text::trim(path).empty() && !text::trim(path).starts_with('/') && !path.contains('$');
  };
  if ((key == "log.dirs" || key == "log.dir" || key == "metadata.log.dir") &&
      std::ranges::any_of(text::split(value, ','), is_relative))
    return fmt::format("--override {}: the nodes run in /, so give an absolute path", key);
  return "";
}

/// A dynamic value takes precedence, and a cluster's first start makes min.insync.replicas one.
Task<> warn_of_hidden_overrides(Session& session, Globals globals, LocalCluster cluster) {
  std::map<std::string, std::string> wanted;
  for (const std::string& one : cluster.overrides)
    wanted[one.substr(0, one.find('='))] = one.substr(one.find('=') + 1);
  const auto own = co_await globals_of(session, std::move(globals), cluster);
  if (!own) co_return;
  client::Admin admin(session.shard, session.network, own->client_options());
  const auto entries = co_await admin.describe_configs(client::ResourceKind::broker, "1");
  co_await admin.stop();
  if (!entries) co_return;
  for (const client::ConfigEntry& entry : *entries) {
    const auto given = wanted.find(entry.name);
    const config::ConfigSource source{entry.source};
    const bool is_of_broker = source == config::ConfigSource::dynamic_broker;
    const bool is_dynamic = is_of_broker || source == config::ConfigSource::dynamic_default_broker;
    if (given == wanted.end() || !is_dynamic ||
        entry.value.value_or(given->second) == given->second)
      continue;
    fmt::print(stderr,
               "cairn: warning: --override {} has no effect, because the cluster has the dynamic "
               "value {}; run `cairn config set broker {} {}`\n",
               entry.name, printable(entry.value.value_or("")), is_of_broker ? "1" : "default",
               shell_word(entry.name + "=" + given->second));
  }
}

class Starting {
 public:
  /// `protection`: for the configuration of each node. `ids`: the nodes that shall run.
  Starting(Session& session, const Globals& globals, const LocalCluster& cluster,
           std::string protection, std::vector<int> ids, Instant deadline)
      : session_(session),
        globals_(globals),
        nodes_(session, cluster, std::move(protection)),
        ids_(std::move(ids)),
        deadline_(deadline) {}

  /// `stored`: the cluster's description until its nodes have accepted new overrides.
  Task<int> run(std::string program, LocalCluster stored, std::optional<runtime::ProcessId> owner);

 private:
  Task<bool> can_start(const std::vector<LocalNode>& nodes);
  Task<bool> note_down(const LocalCluster& cluster);
  Task<bool> launch(int id, std::string program);
  Task<bool> await_ready(std::vector<int> ids);
  Task<> quote_log(int id, std::string what);
  Task<bool> await_brokers();
  Task<bool> await_brokers_at(const Globals& broker);
  Task<> take_back();
  bool is_chosen(const LocalNode& node) const { return std::ranges::count(ids_, node.id) > 0; }
  bool out_of_patience() const {
    return session_.stop.is_set() || session_.shard.clock().now() >= deadline_;
  }
  int conclude(const std::vector<LocalNode>& nodes) const;

  Session& session_;
  const Globals& globals_;
  LocalNodes nodes_;
  std::vector<int> ids_;
  Instant deadline_;
  std::vector<int> started_;
  bool has_quorum_ = false;
};

Task<int> Starting::run(std::string program, LocalCluster stored,
                        std::optional<runtime::ProcessId> owner) {
  const LocalCluster& cluster = nodes_.cluster();
  const auto before = co_await nodes_.look_at_all();
  const bool any_runs =
      std::ranges::any_of(before, [](const auto& node) { return node.process.has_value(); });
  if (stored.overrides != cluster.overrides && (any_runs || ids_.size() < before.size()))
    co_return refuse(
        "--override changes all nodes: run `cairn local stop`, and then start all of them");
  if (!co_await can_start(before)) co_return 1;
  if (!co_await note_down(stored)) co_return 1;
  if (owner) {
    const Result<> watched = co_await appoint_watcher(session_, cluster, *owner);
    if (!watched) co_return report(globals_, "start `cairn` for --owner", watched.error());
  }
  std::vector<int> running;
  for (const auto& node : before) {
    if (node.is_running() || is_chosen(node)) running.push_back(node.id);
  }
  has_quorum_ = std::ssize(running) > cluster.brokers / 2;
  bool well = true;
  for (const auto& node : before) {
    if (!node.process && is_chosen(node) && well) well = co_await launch(node.id, program);
  }
  if (well && has_quorum_) well = co_await await_ready(std::move(running));
  if (well && has_quorum_) well = co_await await_brokers();
  if (well && stored.overrides != cluster.overrides) well = co_await note_down(cluster);
  const auto after = co_await nodes_.look_at_all();
  if (well) co_return conclude(after);
  if (session_.stop.is_set()) fmt::print(stderr, "cairn: interrupted\n");
  co_await take_back();
  if (!any_runs) co_await dismiss_watcher(session_, cluster);
  co_return 1;
}

/// Before any node starts, so that all of them do or none.
Task<bool> Starting::can_start(const std::vector<LocalNode>& nodes) {
  for (const auto& node : nodes) {
    if (!is_chosen(node) || node.is_running()) continue;
    if (node.is_paused()) {
      fmt::print(stderr, "cairn: node {0} is paused; run `cairn local resume {0}`\n", node.id);
      co_return false;
    }
    if (const auto origin = co_await nodes_.other_directory(node.id)) {
      fmt::print(stderr,
                 "cairn: this cluster was moved or copied from {}, and would use the data there: "
                 "move it back, or replace that path in {} and the other nodes' files\n",
                 printable(*origin), nodes_.cluster().config_file(node.id));
      co_return false;
    }
    const auto taken = co_await nodes_.taken_port(node.id);
    if (!taken) continue;
    fmt::print(stderr,
               "cairn: port {}, which node {} needs, is in use: stop the process that listens on "
               "it, or create another cluster with --port and --directory\n",
               *taken, node.id);
    co_return false;
  }
  co_return true;
}

/// From now on the directory holds this cluster.
Task<bool> Starting::note_down(const LocalCluster& cluster) {
  Bytes text = to_bytes(cluster.description());
  const auto stored = co_await runtime::read_file(session_.disk, cluster.description_file());
  if (stored && *stored == text) co_return true;  // a full disk must not prevent a restart
  const auto written =
      co_await runtime::replace_file(session_.disk, cluster.description_file(), std::move(text));
  if (!written) {
    fmt::print(stderr, "cairn: cannot write {}: {}\n", cluster.description_file(),
               written.error().why);
  }
  co_return written.has_value();
}

Task<bool> Starting::launch(int id, std::string program) {
  const auto prepared = co_await nodes_.prepare(id);
  Result<runtime::ProcessId> started = 0;
  if (prepared) started = co_await nodes_.start(id, std::move(program));
  if (!prepared || !started) {
    const Error error = prepared ? started.error() : prepared.error();
    fmt::print(stderr, "cairn: cannot start node {}: {}\n", id, error.why);
    co_return false;
  }
  started_.push_back(id);
  co_return true;
}

/// Every node is examined in each round, because one that has exited can keep the others waiting.
Task<bool> Starting::await_ready(std::vector<int> ids) {
  while (true) {
    std::optional<int> unready;
    for (const int id : ids) {
      const auto node = co_await nodes_.look(id);
      if (!node.serves && !unready) unready = id;
      if (node.process) continue;
      co_await quote_log(id, "exited before it was ready");
      co_return false;
    }
    if (!unready) co_return true;
    if (out_of_patience()) {
      if (!session_.stop.is_set()) co_await quote_log(*unready, "is not ready yet");
      co_return false;
    }
    co_await session_.shard.clock().sleep_for(look_again);
  }
}

Task<> Starting::quote_log(int id, std::string what) {
  const std::string tail = co_await nodes_.log_tail(id);
  fmt::print(stderr, "cairn: node {} {}; last lines of {}:\n{}\n", id, what,
             nodes_.cluster().log_file(id), tail);
}

/// Until each of them is a broker of the cluster, so that a topic may have as many replicas.
Task<bool> Starting::await_brokers() {
  auto globals = co_await globals_of(session_, globals_, nodes_.cluster());
  if (!globals) {
    fmt::print(stderr, "cairn: {}\n", globals.error().message());
    co_return false;
  }
  bool all = true;
  int asked = 0;
  for (std::size_t i = 0; all && i < ids_.size(); ++i) {
    // Each broker is asked itself, because a client may read its first metadata from any of them.
    globals->bootstrap = fmt::format("127.0.0.1:{}", nodes_.cluster().broker_port(ids_[i]));
    all = co_await await_brokers_at(*globals);
    asked = ids_[i];
  }
  if (!all && !session_.stop.is_set())
    co_await quote_log(asked, "is running, but does not see all nodes as live brokers");
  co_return all;
}

Task<bool> Starting::await_brokers_at(const Globals& broker) {
  bool all = false;
  while (!all && !out_of_patience()) {
    client::Admin admin(session_.shard, session_.network, broker.client_options());
    const auto described = co_await admin.describe_cluster();
    co_await admin.stop();
    all = described && std::ranges::all_of(ids_, [&](int id) {
            return std::ranges::any_of(described->brokers,
                                       [id](const auto& one) { return one.id == BrokerId(id); });
          });
    if (!all) co_await session_.shard.clock().sleep_for(look_again);
  }
  co_return all;
}

/// A start that failed leaves running what ran before it.
Task<> Starting::take_back() {
  for (const int id : started_) {
    const auto node = co_await nodes_.look(id);
    if (node.process) static_cast<void>(session_.processes.terminate(*node.process));
  }
  const Instant deadline = session_.shard.clock().now() + std::chrono::seconds(20);
  for (const int id : started_) {
    const bool ended = co_await nodes_.await_end(id, deadline);
    if (ended) co_await nodes_.forget(id);
  }
  if (!started_.empty()) {
    fmt::print(stderr, "cairn: stopped the nodes that this command had started\n");
  }
}

int Starting::conclude(const std::vector<LocalNode>& nodes) const {
  const auto& cluster = nodes_.cluster();
  print_local_nodes(globals_, cluster, nodes, "");
  if (globals_.json) return 0;
  const std::string started = started_.empty()
                                  ? "nothing to start"
                                  : fmt::format("started node {}", fmt::join(started_, ", "));
  if (!std::ranges::all_of(nodes, &LocalNode::is_running)) {
    say("{}{}\n", started,
        has_quorum_ ? "" : "; the cluster serves again when a majority of its nodes runs");
    return 0;
  }
  say("{}; all {} nodes are ready, files are in {}\n", started, cluster.brokers, cluster.directory);
  say("the web console is at http://127.0.0.1:{}/console/\n", cluster.metrics_port(1));
  if (cluster.tiered) {
    say("topics with remote.storage.enable=true upload their segments to {}\n",
        cluster.remote_folder());
  }
  say("export CAIRN_BOOTSTRAP={}\n", cluster.bootstrap());
  if (cluster.secure) say("export CAIRN_COMMAND_CONFIG={}\n", shell_word(cluster.client_file()));
  return 0;
}

}  // namespace

Task<int> start_local(Session& session, Globals globals, LocalArguments arguments) {
  const auto program = co_await find_cairnd(session, arguments.search_path);
  if (!program) {
    fmt::print(stderr, "cairn: cannot find cairnd in the directory of this program or in PATH\n");
    co_return 1;
  }
  const auto refuse_owner = [&] {
    return refuse(fmt::format("--owner {}: this user has no such process", *arguments.owner));
  };
  if (arguments.owner && !session.processes.look(*arguments.owner)) co_return refuse_owner();
  PortReservation reservation;
  auto cluster = co_await cluster_to_start(session, arguments, reservation);
  if (!cluster) co_return cluster.error();
  auto ids = chosen_nodes(*cluster, arguments);
  if (!ids) co_return ids.error();
  for (const std::string& one : arguments.overrides) {
    if (const std::string why = why_unusable(*cluster, one); !why.empty()) co_return refuse(why);
  }
  const auto made = co_await session.disk.create_directory(cluster->directory);
  if (!made) {
    fmt::print(stderr, "cairn: cannot create {}: {}\n", cluster->directory, made.error().why);
    co_return 1;
  }
  // A command that has the lock of a new directory creates its own cluster there, so waiting is in
  // vain.
  const auto described = co_await session.disk.stat(cluster->description_file());
  const bool may_wait = described && described->exists && !reservation;
  const auto lock = co_await lock_local_cluster(
      session, *cluster, may_wait ? patience_of(session, arguments) : Instant());
  if (!lock) co_return lock.error();
  // The command that had the lock may have changed the description.
  if (may_wait) cluster = co_await cluster_to_start(session, arguments, reservation);
  if (!cluster) co_return cluster.error();
  // The watcher of an owner that has ended may already have had the lock.
  if (arguments.owner && !session.processes.look(*arguments.owner)) co_return refuse_owner();
  co_await end_abandoned_nodes(session, *cluster);
  Result<std::string> protection;
  if (cluster->secure) protection = co_await protect_local_cluster(session, *cluster);
  if (!protection) {
    fmt::print(stderr, "cairn: {}\n", protection.error().message());
    co_return 1;
  }
  Profiles profiles(session);
  if (const auto current = co_await profiles.current(); current && !current->empty()) {
    fmt::print(stderr,
               "cairn: warning: commands use the profile {}, not this cluster; run `cairn profile "
               "use --none`, or export CAIRN_BOOTSTRAP\n",
               printable(*current));
  }
  LocalCluster wanted = *cluster;
  if (!arguments.overrides.empty()) wanted.overrides = arguments.overrides;
  Starting starting(session, globals, wanted, *std::move(protection), *std::move(ids),
                    patience_of(session, arguments));
  const int code = co_await starting.run(*program, *cluster, arguments.owner);
  if (code == 0 && arguments.nodes.empty() && !arguments.overrides.empty())
    co_await warn_of_hidden_overrides(session, globals, wanted);
  co_return code;
}

}  // namespace cairn::cli
