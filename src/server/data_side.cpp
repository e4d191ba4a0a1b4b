// SPDX-License-Identifier: Apache-2.0
#include "data_side.hpp"

#include <cairn/base/log.hpp>
#include <cairn/metadata/configs.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

storage::LogDirectoriesOptions directories_of(const config::ServerConfig& config, ShardSlot share,
                                              storage::JournalOptions journal) {
  journal.max_bytes =
      std::stoull(config::value_of(config, "cairn.journal.max.bytes").value_or("0"));
  return {.paths = config.log.dirs,
          .metadata_path = config.metadata_log.dir,
          .config = config.log,
          .file_delete_delay = config.topic_defaults.file_delete_delay,
          .cleaner = storage::cleaner_options(config.cleaner),
          .share = share,
          .journal = journal};
}

}  // namespace

DataSide::DataSide(const DataSeams& seams, const config::ServerConfig& config,
                   storage::EnvironmentLimits limits, ShardSlot share)
    : seams(seams),
      config(config),
      environment(seams.disk, seams.shard.clock(), seams.shard.random().fork(), limits),
      directories(environment, seams.shard, directories_of(config, share, seams.journal)),
      to_brokers(seams.shard, seams.network),
      throttles(std::make_shared<partition::ReplicationThrottles>()),
      partitions(seams.shard, directories, config),
      groups(seams.shard, seams.disk, config),
      markers(seams.shard, partitions, groups),
      transactions(seams.shard, to_brokers, config, markers),
      tasks(seams.shard.context()) {}

void DataSide::connect(controller::Controller& controller, std::string cluster_id) {
  to_controller = std::make_unique<ToController>(seams.shard, controller);
  confirmation = std::make_unique<MetadataConfirmation>(seams.shard, controller);
  environment.confirm_metadata = [this] { return confirmation->confirm(); };
  partitions.connect(to_brokers, *to_controller, throttles);
  partitions.replication()->fetchers().tell_reach(
      [this](BrokerId id, std::optional<Instant> since) { broadcast_reachability(id, since); });
  groups.start();
  partitions.add_listener(groups);
  partitions.add_listener(transactions);
  broker = std::make_unique<broker::Broker>(
      broker_parts(seams.shard, to_brokers, controller, cluster_id));
  shares = std::make_unique<broker::Shares>(*broker, to_brokers);
  broker->shares = shares.get();
  shares->coordinator().start();
  shares->expose(seams.shard.metrics());
  partitions.add_listener(shares->coordinator());
  transactions.start([this] { return broker->producer_ids.next(*broker); });
}

broker::Broker::Parts DataSide::broker_parts(runtime::Shard& on, runtime::Network& network,
                                             controller::Controller& controller,
                                             std::string cluster_id) {
  return {
      .config = config,
      .shard = on,
      .network = network,
      .controller_shard = controller.shard(),
      .partitions = partitions,
      .groups = groups,
      .transactions = transactions,
      .markers = markers,
      .controller = controller,
      .cluster_id = std::move(cluster_id),
      .share = &on == &seams.shard ? directories.share() : ShardSlot{},
      .security = security,
  };
}

/// Any shard may serve a leader lookup, but only one may have noticed that a broker has failed.
void DataSide::broadcast_reachability(BrokerId id, std::optional<Instant> unreachable_since) {
  for (DataSide* other : others) {
    runtime::post(other->seams.shard, [other, id, unreachable_since] {
      other->partitions.replication()->fetchers().note_reach(id, unreachable_since);
    });
  }
}

void DataSide::share_with(const std::vector<std::unique_ptr<DataSide>>& all) {
  std::vector<storage::LogDirectories*> all_directories;
  std::vector<coordinator::TransactionCoordinator*> all_transactions;
  std::vector<coordinator::MarkerWriter*> all_markers;
  std::vector<storage::OpenFiles*> all_files;
  std::vector<storage::Preallocations*> all_preallocations;
  for (const auto& each : all) {
    all_files.push_back(&each->environment.open_files);
    all_preallocations.push_back(&each->environment.preallocations);
    all_directories.push_back(&each->directories);
    all_transactions.push_back(&each->transactions);
    all_markers.push_back(&each->markers);
    if (each.get() != this) others.push_back(each.get());
  }
  throttles = all.front()->throttles;
  environment.buffers->share_with(*all.front()->environment.buffers);
  environment.open_files.share_with(seams.shard, std::move(all_files));
  environment.preallocations.share_with(seams.shard, std::move(all_preallocations));
  directories.share_with(std::move(all_directories));
  transactions.share_with(std::move(all_transactions));
  markers.share_with(std::move(all_markers));
}

void DataSide::warn_of_idle_settings(const metadata::Image& image) const {
  const std::string idle =
      metadata::settings_without_effect(broker->image().get(), image, config.node_id);
  if (!idle.empty())
    logging::warn("these dynamic configuration keys are set but have no effect: {}", idle);
}

Task<> DataSide::deliver(std::shared_ptr<const metadata::Image> image) {
  if (!load_failure.empty()) co_return;
  if (!loaded) {
    if (image->brokers.size() > 1)
      environment.retention_clock.await_other_clocks(shard().clock().now());
    if (auto result = co_await partitions.load(image); !result) {
      load_failure = result.error();
      co_return;
    }
    loaded = true;
  }
  co_await partitions.apply(image);
  groups.apply(image, partitions.image_origin());
  groups.configure(partitions.effective_config());
  shares->apply(image);
  transactions.apply(image);
  if (directories.share().is_first()) {
    warn_of_idle_settings(*image);
    broker::record_changes(seams.shard, *broker->image(), *image);
  }
  broker->publish(std::move(image), partitions.effective_config());
}

transport::ConnectionHost* DataSide::host_of(const std::string& listener,
                                             security::LoginRules login_rules,
                                             const transport::RequestMemory& accepting) {
  if (!request_memory)
    request_memory = std::make_unique<transport::RequestMemory>(accepting.budget());
  broker->request_memory = request_memory.get();
  services.push_back(std::make_unique<broker::ListenerService>(
      *broker, listener, broker::ListenerRole::broker, std::move(login_rules)));
  hosts.push_back(std::make_unique<transport::ConnectionHost>(seams.shard, seams.network,
                                                              *services.back(), *request_memory));
  return hosts.back().get();
}

void DataSide::renew(const std::string& listener, const security::LoginRules& rules) {
  for (const auto& service : services) {
    if (service->listener_name() == listener) service->renew(rules);
  }
}

void DataSide::expose() {
  groups.expose(seams.shard.metrics());
  transactions.expose(seams.shard.metrics());
}

void DataSide::start_client_tasks() {
  tasks.spawn(broker->stall_guard.keep_awake());
  if (config.transaction.ends_hanging) tasks.spawn(broker->hanging_transactions.watch(*broker));
}

Task<> DataSide::stop_coordinators() {
  if (shares) co_await shares->stop();
  co_await transactions.stop();
  co_await groups.stop();
}

Task<> DataSide::stop_peer_requests() {
  if (broker) co_await broker->creation_waits.stop();
  if (broker) co_await broker->other_coordinators.stop();
  if (broker) co_await broker->enquiries.stop();
  tasks.cancel();
  co_await tasks.join();
}

}  // namespace cairn::server
