// SPDX-License-Identifier: Apache-2.0
#include "parts.hpp"

#include <algorithm>
#include <ranges>

#include <cairn/base/clamp.hpp>
#include <cairn/base/cluster_id.hpp>
#include <cairn/base/log.hpp>

#include "vitals.hpp"

namespace cairn::server {

using runtime::Task;

namespace {

/// How long those who wait for the commit of their records may hold a stop up. Where all replicas
/// run it takes milliseconds; others lead these partitions only afterwards.
constexpr Duration finish_limit = std::chrono::milliseconds(500);

/// What idle read buffers may take of the machine's memory, or of the control group's.
std::size_t pooled_bytes_of(std::uint64_t memory) {
  constexpr std::uint64_t least = std::uint64_t{4} << 20, most = std::uint64_t{64} << 20;
  return memory == 0 ? most : clamp_value(memory / 64, least, most);
}

std::vector<std::unique_ptr<DataSide>> make_shards(const Seams& seams,
                                                   const config::ServerConfig& config,
                                                   std::size_t open_files) {
  const storage::EnvironmentLimits limits{.open_files = open_files,
                                          .pooled_bytes = pooled_bytes_of(seams.memory_bytes)};
  std::vector<std::unique_ptr<DataSide>> shards;
  const auto count = static_cast<int>(seams.data.size());
  for (int i = 0; i < count; ++i) {
    shards.push_back(std::make_unique<DataSide>(seams.data[static_cast<std::size_t>(i)], config,
                                                limits, ShardSlot{.index = i, .shards = count}));
    storage::Environment& environment = shards.back()->environment;
    environment.return_memory = seams.return_memory;
    environment.limits.smallest_zero_copy =
        shards.back()->seams.smallest_zero_copy.value_or(limits.smallest_zero_copy);
  }
  for (const auto& each : shards) each->share_with(shards);
  return shards;
}

StartResult cannot_listen(const std::string& name, const runtime::Endpoint& at, const Error& why) {
  return std::unexpected(
      fmt::format("cannot listen on {}://{} (key listeners): {}", name, to_string(at), why.why));
}

}  // namespace

/// What the process may open, shared out: to files that are kept open, to clients' connections, and
/// a rest for other nodes, the metadata log and files in use.
struct DescriptorShares {
  explicit DescriptorShares(std::size_t all) {
    if (all == 0) return;
    const std::size_t rest = std::min<std::size_t>(512, all / 4);
    files = std::min(files, all / 8);
    clients = all - files - rest;
    connections = clients + rest / 2;
  }
  std::size_t files = storage::EnvironmentLimits{}.open_files;
  std::size_t clients = transport::ConnectionCaps::none;
  std::size_t connections = transport::ConnectionCaps::none;  // with those of other nodes
};

Node::Parts::Parts(const Seams& with, config::ServerConfig configured)
    : Parts(with, std::move(configured), DescriptorShares(with.descriptors)) {}

Node::Parts::Parts(const Seams& with, config::ServerConfig configured,
                   const DescriptorShares& shares)
    : config(std::move(configured)),
      seams(watched.watch(with, config)),
      descriptors{.for_clients = shares.clients, .for_all = shares.connections},
      shards(make_shards(seams, config, shares.files)),
      data(*shards.front()),
      protection(config, seams),
      tasks(data.seams.shard.context()) {
  for (const auto& side : shards) side->security = &protection;
}

Task<StartResult> Node::Parts::start() {
  startup.under_way = true;
  StartResult started = co_await take_steps();
  startup.under_way = !started.has_value();  // what comes after a refusal has no more to say
  if (!started && !startup.given_up.empty()) started = std::unexpected(startup.given_up);
  co_return started;
}

Task<StartResult> Node::Parts::take_steps() {
  if (auto done = co_await protect(); !done) co_return done;
  Result<console::Settings> console_settings = console::read_settings(config);
  if (!console_settings) co_return std::unexpected(console_settings.error().message());
  if (auto done = co_await lock_and_format(); !done) co_return done;
  if (config.broker_role) {
    co_await on_each_shard([](DataSide& side) { side.directories.read_ahead(); });
  }
  if (auto done = co_await bind_listeners(); !done) co_return done;
  const auto formatted = co_await metadata_identity();
  if (!formatted) co_return std::unexpected(formatted.error());
  const DirectoryId metadata_id = formatted->directory_id.value_or(DirectoryId{});
  disks = co_await watched.start_monitor(seams, shards, bound.for_clients, metadata_id);
  if (auto done = co_await start_http(*std::move(console_settings)); !done) co_return done;
  tasks.spawn(watch_directories());
  if (auto done = co_await make_controller(metadata_id); !done) co_return done;
  connect_monitor(*disks, *controller);
  tasks.spawn(watch_metadata_log());
  if (auto done = co_await find_cluster(); !done) co_return done;
  if (auto done = co_await start_controller(); !done) co_return done;
  if (auto done = co_await check_metadata(); !done) co_return done;
  if (config.broker_role) {
    if (auto done = co_await join_cluster(); !done) co_return done;
  }
  state = NodeState::running;
  co_return StartResult{};
}

Task<StartResult> Node::Parts::lock_and_format() {
  if (auto locked = co_await data.directories.lock(); !locked) co_return locked;
  const std::optional<storage::MetaProperties> found = data.directories.found();
  const std::string& wanted = config.quorum.cluster_id;
  if (found && !found->cluster_id.empty()) {
    if (!wanted.empty() && !is_same_cluster_id(wanted, found->cluster_id)) {
      co_return std::unexpected(
          fmt::format("cairn.cluster.id is {}, but {} belongs to cluster {}: correct log.dirs or "
                      "the cluster ID",
                      wanted, config.log.dirs.front(), found->cluster_id));
    }
    cluster_id = found->cluster_id;
    const auto formatted = co_await metadata_identity();
    if (!formatted) co_return std::unexpected(formatted.error());
    lacks_metadata = co_await has_lost_metadata(*formatted);
  } else if (config.is_whole_quorum()) {
    cluster_id = wanted.empty() ? Uuid::random(data.seams.shard.random()).text() : wanted;
  }
  // Without a cluster yet the directories get their ids all the same, and keep them.
  const std::string known = lacks_metadata ? "" : cluster_id;
  co_return co_await data.directories.format(known, config.node_id);
}

/// Controllers answer one another from here on. Clients are refused until this broker may serve:
/// they would wait at this node while others have answers, and a port that can be reached is what
/// scripts take for a broker that is ready.
Task<StartResult> Node::Parts::bind_listeners() {
  for (const config::ListenerConfig& listener : config.listeners) {
    const runtime::Endpoint at{listener.host, listener.port};
    const bool for_controllers = config.is_controller_listener(listener.name);
    runtime::Shard& shard = for_controllers ? seams.control : data.seams.shard;
    runtime::Network& network = for_controllers ? seams.control_network : data.seams.network;
    auto listen = [&network, at, for_controllers] {
      return for_controllers ? network.listen(at) : network.bind(at);
    };
    auto socket = co_await runtime::call_on(data.seams.shard, shard, listen);
    if (!socket) co_return cannot_listen(listener.name, at, socket.error());
    runtime::Endpoint shown = (*socket)->local();
    if (!listener.host.empty()) shown.host = listener.host;
    listeners.push_back(
        {.name = listener.name, .at = std::move(shown), .for_controllers = for_controllers});
    auto& sockets = for_controllers ? bound.for_controllers : bound.for_clients;
    sockets.push_back({.name = listener.name,
                       .listener = *std::move(socket),
                       .tls = protection.tls_of(listener.name),
                       .login_rules = protection.login_rules_of(listener.name)});
  }
  co_return StartResult{};
}

StartResult Node::Parts::open_listeners() {
  for (const ControlSide::Socket& socket : bound.for_clients) {
    const Result<> open = socket.listener->open();
    if (!open) return cannot_listen(socket.name, socket.listener->local(), open.error());
  }
  return {};
}

Task<StartResult> Node::Parts::start_http(console::Settings settings) {
  co_await on_each_shard([](DataSide& side) { side.expose(); });
  Exposed exposed{.data = data.seams.shard,
                  .shards = shards,
                  .control = seams.control,
                  .control_network = seams.control_network,
                  .controller = controller,
                  .disks = disks,
                  .config = config,
                  .state = state,
                  .process_usage = seams.process_usage};
  web = std::make_unique<WebSide>(std::move(exposed), seams.web, protection, std::move(settings));
  co_return co_await web->start();
}

/// A simulated node is not a process, and has no vitals.
void Node::Parts::start_vitals() {
  if (!seams.process_usage) return;
  const auto vitals = std::make_shared<Vitals>(seams, shards, protection, *disks, descriptors);
  data.broker->activity.describe_process = [vitals](status::Report& report) {
    return vitals->describe(report);
  };
  tasks.spawn(vitals->sample_traffic());
}

void Node::Parts::start_accepting() {
  acceptors = std::make_unique<Acceptors>(data.seams.shard, data.seams.network,
                                          data.broker->effective_config(), seams.memory_bytes,
                                          &descriptors, shards.size());
  acceptors->limit_rates(*data.broker->image());
  acceptors->reserve_for_brokers(*data.broker->image());
  data.broker->request_memory = &acceptors->memory();
  for (ControlSide::Socket& socket : bound.for_clients) {
    // Rules and certificates may have been renewed since the port was bound.
    const security::LoginRules rules = protection.login_rules_of(socket.name);
    data.services.push_back(std::make_unique<broker::ListenerService>(
        *data.broker, socket.name, broker::ListenerRole::broker, rules));
    std::vector<transport::ConnectionHost*> others;
    for (const auto& side : shards | std::views::drop(1)) {
      others.push_back(side->host_of(socket.name, rules, acceptors->memory()));
    }
    acceptors->open(socket.name, std::move(socket.listener), protection.tls_of(socket.name),
                    *data.services.back(), others);
  }
  bound.for_clients.clear();
}

/// A node without a usable directory, or without its metadata, is none.
Task<> Node::Parts::watch_directories() {
  while (co_await data.directories.directory_failed().wait()) {
    report_failed_directories();
    if (data.directories.online_count() > 0 && data.directories.metadata_directory_online())
      continue;
    give_up(data.directories.online_count() == 0 ? "no usable log directory is left"
                                                 : "the directory of the metadata log has failed");
  }
}

/// The controller meets errors of its own, and ends with them: without it a node would go on with
/// the metadata of that moment.
Task<> Node::Parts::watch_metadata_log() {
  auto failure = [this] { return controller->failed().wait(); };
  if (!co_await runtime::call_on(data.seams.shard, seams.control, failure)) co_return;
  const std::string& refusal = controller->refusal();
  give_up(refusal.empty() ? "the metadata log cannot be used" : refusal);
}

/// Also while it starts: it would wait for ever for what cannot come. Then start() says why.
void Node::Parts::give_up(std::string_view why) {
  if (startup.under_way) {
    startup.given_up = why;
  } else {
    logging::error("stopping: {}", why);
  }
  failed.set();
  interrupt();
}

Task<> Node::Parts::stop(Duration patience) {
  state = NodeState::stopping;
  if (remote != nullptr) co_await remote->stop();
  if (broker_epoch != no_broker_epoch) {
    const Duration limit = std::min(patience, finish_limit);
    co_await on_each_shard([limit](DataSide& side) { return side.finish_appends(limit); });
    auto leave = [this] { return controller->leave_local(); };
    Result<> left;
    if (config::value_of(config, "controlled.shutdown.enable") != "false")
      left = co_await runtime::call_on(data.seams.shard, seams.control, leave);
    if (!left && left.error().code == ErrorCode::not_controller) {
      logging::info("stopping without transferring partition leadership: no controller is active");
    } else if (!left) {
      logging::warn("controlled shutdown failed: {}", left.error().message());
    }
    co_await on_each_shard([](DataSide& side) { side.partitions.produce_gate().open(); });
  }
  co_await on_each_shard([](DataSide& side) { return side.stop_coordinators(); });
  const Instant deadline = data.seams.shard.clock().now() + patience;  // of all listeners
  if (acceptors != nullptr) co_await acceptors->stop(patience);
  co_await on_each_shard([](DataSide& side) { return side.stop_peer_requests(); });
  bound.for_clients.clear();
  if (web) co_await web->stop();
  tasks.cancel();
  co_await tasks.join();
  // No image reaches the partitions after this; the log under them is the broker's own to close.
  const Duration left = deadline - data.seams.shard.clock().now();
  auto end = [this, left] { return stop_control(left); };
  co_await runtime::call_on(data.seams.shard, seams.control, end);
  co_await close_logs();
  if (remote != nullptr) co_await remote->drain();
}

/// The broker epoch in the clean shutdown marker vouches for the logs at the next start. A log that
/// was never confirmed in this process must not gain that trust from a restart.
Task<> Node::Parts::close_logs() {
  co_await on_each_shard([](DataSide& side) { return side.stop_partitions(); });
  const std::vector<int> unproven =
      co_await on_each_shard([](DataSide& side) { return side.partitions.is_proven() ? 0 : 1; });
  const bool proven = std::ranges::find(unproven, 1) == unproven.end();
  co_await data.directories.stop(proven ? broker_epoch : no_broker_epoch);
}

/// On the controller's shard. The quorum hears of it before its questions go unanswered.
Task<> Node::Parts::stop_control(Duration patience) {
  if (startup.controller_runs) co_await controller->hand_over();
  if (control != nullptr) co_await control->stop(patience);
  bound.for_controllers.clear();
  if (disks != nullptr) disks->cancel();
  if (controller != nullptr) co_await controller->stop();
  if (disks != nullptr) co_await disks->join();
}

void Node::Parts::interrupt() {
  startup.interrupted = true;
  if (controller == nullptr) return;
  runtime::post(seams.control, [this] { controller->give_up_starting(); });
}

}  // namespace cairn::server
