// SPDX-License-Identifier: Apache-2.0
// A node's way into its cluster: its controller, the cluster it belongs to, its broker's
// registration.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/configs.hpp>

#include "balancer_agent.hpp"
#include "clock_comparison.hpp"
#include "loopback_address.hpp"
#include "parts.hpp"

namespace cairn::server {

using runtime::Task;

namespace {

bool is_wildcard(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace

/// The meta.properties of the directory that holds the metadata; empty if there is none.
Task<storage::StartResult<storage::MetaProperties>> Node::Parts::metadata_identity() {
  const std::string file = config.metadata_log.dir + "/meta.properties";
  const auto text = co_await runtime::read_file(data.seams.disk, file);
  if (!text && runtime::is_not_found(text.error())) co_return storage::MetaProperties{};
  auto meta = text ? storage::decode_meta_properties(*text) : std::unexpected(text.error());
  if (meta) co_return *std::move(meta);
  co_return std::unexpected(fmt::format("{} cannot be read: {}", file, meta.error().why));
}

/// Another directory names the cluster, that of the metadata does not, and nor was its format
/// interrupted: what a controller starts with there, the 0-0 checkpoint, comes before any name.
Task<bool> Node::Parts::has_lost_metadata(const storage::MetaProperties& formatted) {
  if (!config.controller_role || config.is_whole_quorum()) co_return false;
  if (!formatted.cluster_id.empty()) co_return false;
  const std::string checkpoint =
      fmt::format("{}/{}/{}", config.metadata_log.dir, log::metadata_log_directory,
                  log::snapshot_file_name({Offset(0), Epoch(0)}));
  const auto status = co_await data.seams.disk.stat(checkpoint);
  co_return !status || !status->exists;
}

/// What clients and other nodes are told where the configuration names no host.
Task<std::string> Node::Parts::own_name() {
  if (machine_name.empty() && seams.host_name) machine_name = co_await seams.host_name();
  if (machine_name.empty()) {
    logging::warn(
        "cannot resolve this machine's hostname: advertising localhost (set advertised.listeners "
        "to an address that clients can reach)");
    machine_name = "localhost";
  }
  co_return machine_name;
}

/// What clients are told: advertised.listeners, the port that was bound where theirs is 0, and this
/// machine's name where they name no address.
Task<std::vector<metadata::Endpoint>> Node::Parts::advertised() {
  std::vector<metadata::Endpoint> endpoints;
  for (const config::ListenerConfig& listener : config.listeners) {
    if (config.is_controller_listener(listener.name)) continue;
    const auto own = std::ranges::find(config.advertised_listeners, listener.name,
                                       &config::ListenerConfig::name);
    const config::ListenerConfig& shown =
        own == config.advertised_listeners.end() ? listener : *own;
    const auto socket = std::ranges::find(listeners, listener.name, &BoundListener::name);
    std::string host = shown.host;
    if (host.empty()) host = co_await own_name();
    endpoints.push_back({.listener = listener.name,
                         .host = std::move(host),
                         .port = shown.port != 0 ? shown.port : socket->at.port,
                         .security_protocol = static_cast<std::int16_t>(listener.protocol)});
  }
  co_return endpoints;
}

/// Where the other nodes reach this controller. A listener on all addresses says nothing of that;
/// controller.quorum.voters does. Where there is neither the host stays empty.
std::vector<metadata::Endpoint> Node::Parts::controller_endpoints() const {
  std::vector<metadata::Endpoint> endpoints;
  const auto voter =
      std::ranges::find(config.quorum.voters, config.node_id, &config::VoterConfig::id);
  for (const config::ListenerConfig& listener : config.listeners) {
    if (!config.is_controller_listener(listener.name)) continue;
    const auto own = std::ranges::find(config.advertised_listeners, listener.name,
                                       &config::ListenerConfig::name);
    const bool given = own != config.advertised_listeners.end();
    const auto socket = std::ranges::find(listeners, listener.name, &BoundListener::name);
    metadata::Endpoint endpoint{.listener = listener.name,
                                .host = given ? own->host : listener.host,
                                .port = given && own->port != 0 ? own->port : socket->at.port,
                                .security_protocol = static_cast<std::int16_t>(listener.protocol)};
    if (is_wildcard(endpoint.host) && voter != config.quorum.voters.end()) {
      endpoint.host = voter->host;
      endpoint.port = voter->port;
    }
    if (is_wildcard(endpoint.host)) endpoint.host.clear();
    endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

/// From here on others can ask this node, though it has no answers yet.
Task<StartResult> Node::Parts::make_controller(DirectoryId metadata_id) {
  controller::Identity identity{
      .cluster_id = cluster_id,
      .directory = metadata_id,
      .metadata_directory = config.metadata_log.dir,
      .incarnation = Uuid::random(data.seams.shard.random()),
      .controller_endpoints = controller_endpoints(),
  };
  for (metadata::Endpoint& endpoint : identity.controller_endpoints) {
    if (!endpoint.host.empty()) continue;
    endpoint.host = co_await own_name();
    identity.host_is_guessed = endpoint.host == "localhost";
  }
  const Uuid incarnation = identity.incarnation;
  controller = std::make_unique<controller::Controller>(
      seams.control, seams.control_disk, protection.to_controllers, config, std::move(identity));
  if (config.broker_role) {
    co_await on_each_shard([this](DataSide& side) { side.connect(*controller, cluster_id); });
    co_await on_each_shard([this](DataSide& side) { introduce(side); });
    if (auto storage = config::remote_storage_config(config)) {
      ASSERT(seams.remote, "a broker with remote storage has a shard for it");
      remote = co_await RemoteSide::open(*seams.remote, *std::move(storage), incarnation, shards);
    }
    for (const auto& side : shards) {
      controller->subscribe(
          side->seams.shard,
          [this, &side = *side](std::shared_ptr<const metadata::Image> image) {
            return &side == &data ? deliver(std::move(image)) : side.deliver(std::move(image));
          },
          controller::FirstImage::after_registration);
    }
  }
  if (!config.controller_role) co_return StartResult{};
  controller->subscribe(seams.control,
                        [this](std::shared_ptr<const metadata::Image> image) -> Task<> {
                          return deliver_to_control(std::move(image));
                        });
  auto open = [this] { open_control(); };
  co_await runtime::call_on(data.seams.shard, seams.control, open);
  co_return StartResult{};
}

/// To the brokers of the other shards.
void Node::Parts::introduce(DataSide& side) const {
  side.broker->shards.clear();
  for (const auto& each : shards) side.broker->shards.push_back(each->broker.get());
}

/// Why the logs of one of the shards could not be loaded; empty if all could.
std::string Node::Parts::load_failure() const {
  for (const auto& side : shards) {
    if (!side->load_failure.empty()) return side->load_failure;
  }
  return {};
}

/// On the controller's shard, as is what follows.
void Node::Parts::open_control() {
  control = std::make_unique<ControlSide>(
      data.broker_parts(seams.control, seams.control_network, *controller, cluster_id),
      std::exchange(bound.for_controllers, {}), seams.memory_bytes, descriptors);
  control->begin_with(std::exchange(stored_rules, {}));
}

Task<> Node::Parts::deliver_to_control(std::shared_ptr<const metadata::Image> image) {
  const auto before = control->effective_config();
  control->publish(std::move(image));
  if (const auto now = control->effective_config(); now != before && !config.broker_role) {
    runtime::post(data.seams.shard, [this, now] { protection.configure(now); });
  }
  co_return;
}

Task<Result<>> Node::Parts::start_in_cluster() {
  controller->belong_to(cluster_id);
  if (control != nullptr) control->belong_to(cluster_id);
  co_return co_await controller->start();
}

/// An empty node gets its cluster; its directories are formatted for it before anybody is told. So
/// does one that lacks only its metadata, for it is not the voter any more that it was.
Task<StartResult> Node::Parts::find_cluster() {
  if (startup.interrupted) co_return std::unexpected("stopped during startup");
  if (!cluster_id.empty() && !lacks_metadata) co_return StartResult{};
  auto find = [this] { return controller->find_cluster(); };
  Result<std::string> found = co_await runtime::call_on(data.seams.shard, seams.control, find);
  if (!found) {
    const std::string& refusal = controller->refusal();
    co_return std::unexpected(fmt::format("this node cannot form or join a cluster: {}",
                                          refusal.empty() ? found.error().message() : refusal));
  }
  cluster_id = *std::move(found);
  if (config.broker_role) {
    co_await on_each_shard([this](DataSide& side) { side.broker->cluster_id = cluster_id; });
  }
  co_return co_await data.directories.format(cluster_id, config.node_id);
}

Task<StartResult> Node::Parts::start_controller() {
  startup.controller_runs = true;
  auto start = [this] { return start_in_cluster(); };
  const Result<> started = co_await runtime::call_on(data.seams.shard, seams.control, start);
  if (const std::string why = load_failure(); !why.empty()) co_return std::unexpected(why);
  if (!started) co_return std::unexpected(why_no_controller(started.error()));
  co_return StartResult{};
}

std::string Node::Parts::why_no_controller(const Error& error) const {
  if (const std::string& refusal = controller->refusal(); !refusal.empty()) return refusal;
  if (error.code == ErrorCode::kafka_storage_error || error.code == ErrorCode::corrupt_message) {
    const bool has_no_copy = config.is_whole_quorum() && !runtime::is_no_space(error);
    const char* remedy = has_no_copy ? ". If a file has unreadable sectors, run `cairn log rescue` "
                                       "on all directories of this node"
                                     : "";
    return fmt::format("the metadata log in {} cannot be used: {} ({}){}", config.metadata_log.dir,
                       error.message(), to_string(error.code), remedy);
  }
  return fmt::format("cannot join the quorum of cluster {}: {} ({})", cluster_id, error.message(),
                     to_string(error.code));
}

/// Every image, in order.
Task<> Node::Parts::deliver(std::shared_ptr<const metadata::Image> image) {
  const auto before = data.broker->effective_config();
  co_await data.deliver(image);
  if (remote != nullptr) remote->follow_metadata();
  if (acceptors != nullptr) {
    acceptors->limit_rates(*image);
    acceptors->reserve_for_brokers(*image);
  }
  if (data.broker->effective_config() == before) co_return;
  report_cordoned_directories();
  protection.configure(data.broker->effective_config());
  if (acceptors != nullptr) acceptors->configure(data.broker->effective_config());
}

/// Called on the controller's shard.
Task<> Node::Parts::narrow(protocol::ApiRanges to) {
  auto tell = [this, to] {
    return on_each_shard([to](DataSide& side) { side.broker->narrow(to); });
  };
  co_await runtime::call_on(seams.control, data.seams.shard, tell);
}

Task<StartResult> Node::Parts::join_cluster() {
  auto level = [this] { return controller->kraft_version(); };
  const std::int16_t kraft = co_await runtime::call_on(data.seams.shard, seams.control, level);
  co_await on_each_shard([kraft](DataSide& side) { side.broker->set_kraft_version(kraft); });
  std::vector<metadata::Endpoint> endpoints = co_await advertised();
  std::string unreachable =
      co_await why_others_cannot_reach(data.seams.shard, data.seams.network, config, endpoints);
  if (!unreachable.empty()) co_return std::unexpected(std::move(unreachable));
  controller::LocalBroker self{
      .endpoints = std::move(endpoints),
      .log_dirs = data.directories.directory_ids(),
      .previous_epoch = data.directories.previous_broker_epoch(),
      .narrow = [this](protocol::ApiRanges to) { return narrow(std::move(to)); }};
  registered_directories = self.log_dirs;
  auto enrol = [this, self] { return controller->register_local(self); };
  const auto epoch = co_await runtime::call_on(data.seams.shard, seams.control, enrol);
  if (!epoch) {
    co_return std::unexpected(fmt::format("the controller rejected this broker's registration: {}",
                                          epoch.error().message()));
  }
  broker_epoch = *epoch;
  report_failed_directories();  // while it registered
  if (const std::string why = load_failure(); !why.empty()) co_return std::unexpected(why);
  data.tasks.spawn(compare_clocks(shards));
  co_await create_initial_users();
  if (auto applied = co_await protection.catch_up(); !applied) {
    co_return std::unexpected(applied.error().message());
  }
  co_await on_each_shard([](DataSide& side) { return side.partitions.report_logs(); });
  // Before it leads: followers and clients that hear of it sooner than this node wait a moment,
  // instead of being refused. They are answered by an image in which this broker serves.
  if (auto open = open_listeners(); !open) co_return open;
  auto unfence = [this] { return controller->unfence_local(); };
  const auto unfenced = co_await runtime::call_on(data.seams.shard, seams.control, unfence);
  if (!unfenced) {
    co_return std::unexpected(
        fmt::format("the controller did not unfence this broker: {}", unfenced.error().message()));
  }
  if (const std::string why = load_failure(); !why.empty()) co_return std::unexpected(why);
  start_vitals();
  BalancerAgent::start(tasks, shards, broker_epoch);
  start_accepting();
  co_await on_each_shard([this](DataSide& side) { side.tasks.spawn(report_places(side)); });
  co_await on_each_shard([](DataSide& side) { side.start_client_tasks(); });
  co_return StartResult{};
}

}  // namespace cairn::server
