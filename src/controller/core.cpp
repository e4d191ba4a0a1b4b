// SPDX-License-Identifier: Apache-2.0
#include "core.hpp"

#include <cairn/base/log.hpp>

namespace cairn::controller {

Controller::Core::Core(runtime::Shard& on, runtime::Disk& on_disk, runtime::Network& on_network,
                       const config::ServerConfig& server, Identity who)
    : shard(on),
      disk(on_disk),
      network(on_network),
      config(server),
      identity(std::move(who)),
      environment(on_disk, on.clock(), on.random().fork()),
      health(identity.metadata_directory),
      log(environment, health, identity.metadata_directory, server.metadata_log),
      publisher(on),
      heartbeats(server.controller.broker_session_timeout),
      peers(on, on_network, server, [this] { broker.wake(); }),
      link(on, peers,
           [this](QuorumAnswer answer) {
             if (answer.response) leader_watch.responded(answer.from);
             inbox.push_back(std::move(answer));
             work.set();
           }),
      leader_watch(on, on_network, server, [this](BrokerId id) { return addresses_of(id); }),
      formation(*this),
      broker(*this),
      snapshots(server.metadata_log),
      tasks(on.context()) {
  if (config.controller_role) elections.emplace(shard.metrics());
  log.on_waiting = [this] { resign_if_unheard(); };
}

Duration Controller::Core::heartbeat_timeout() const {
  return std::min<Duration>(config.controller.broker_session_timeout,
                            config.quorum.request_timeout);
}

std::vector<runtime::Endpoint> Controller::Core::addresses_of(BrokerId id) {
  std::vector<runtime::Endpoint> all;
  // A Kafka leader gets Kafka's fetch timeout.
  if (metadata::controller_implementation(*committed(), id) != metadata::Implementation::cairn)
    return all;
  if (const auto peer = peers.find(id, Lane::fetches)) all.push_back(peer->endpoint());
  const metadata::Broker* broker = committed()->broker(id);
  const auto* known =
      broker == nullptr ? nullptr : broker->endpoint(config.inter_broker_listener_name);
  if (known != nullptr) all.push_back({known->host, known->port});
  return all;
}

metadata::BrokerContext Controller::Core::broker_context() const {
  return {config, identity.cluster_id, timeline.next_offset(), now(), node->kraft_version()};
}

/// What holds for all brokers, as far as the controller knows: the static values and those set for
/// all brokers at run time.
config::ServerConfig Controller::Core::effective_config() const {
  const auto all = latest().overrides(metadata::ResourceType::broker, "");
  return config::with_dynamic(config, {}, *all);
}

/// Who votes or leads changes past an empty outbox, which it may never find while decisions go on.
/// Heartbeats do, for a broker is not silent because the controller is busy.
runtime::Task<> Controller::Core::let_quorum_change() {
  while (active() && !stopping && !log.waits_for_room() &&
         (kraft_upgrade || next_voters || resign_wanted)) {
    if (!co_await progress.wait()) co_return;
  }
}

runtime::Task<Result<>> Controller::Core::room_in_outbox() {
  while (active() && timeline.outbox().size() > max_outbox_bytes) {
    if (!co_await progress.wait()) break;
  }
  if (failed.is_set()) {
    co_return fail(ErrorCode::kafka_storage_error, "the metadata log has failed");
  }
  if (stopping || !active()) co_return fail(ErrorCode::not_controller, "not the active controller");
  if (log.waits_for_room()) {  // another voter may lead by now
    co_return fail(ErrorCode::not_controller, "the metadata log is waiting for free disk space");
  }
  co_return Result<>{};
}

void Controller::Core::enqueue(std::vector<metadata::Record> records) {
  if (elections) elections->note(latest(), records);
  timeline.enqueue(std::move(records), node->epoch(), environment.now_ms());
  last_append = now();
  balancing.wake();
  work.set();
}

/// Waits for the commit of what an answer rests on.
runtime::Task<Result<>> Controller::Core::commit_of(MetadataTimeline::Basis basis) {
  using Fate = MetadataTimeline::Fate;
  while (timeline.fate_of(basis) == Fate::open) {
    if (failed.is_set()) {
      co_return fail(ErrorCode::kafka_storage_error, "the metadata log has failed");
    }
    if (!co_await progress.wait()) co_return fail(ErrorCode::not_controller, "stopping");
  }
  if (timeline.fate_of(basis) == Fate::lost) {
    co_return fail(ErrorCode::not_controller, "lost quorum leadership");
  }
  co_return Result<>{};
}

/// A leader that was replaced can commit nothing, and a follower asks the leader once more: what it
/// was told before may be old.
runtime::Task<bool> Controller::Core::learn_latest(Duration limit) {
  const Instant began = now(), deadline = began + limit;
  if (is_alone()) co_return true;
  while (known_as_of < began || !node->caught_up()) {
    if (active()) {
      enqueue({{protocol::NoOpRecord{}, 0}});
      const Result<> committed_it = co_await commit_of(timeline.basis());
      if (committed_it) break;
    }
    if (now() >= deadline || !co_await progress.wait_until(shard.clock(), deadline))
      co_return false;
  }
  co_await publisher.delivered(committed()->offset, deadline);
  co_return now() < deadline;
}

/// The epoch's first batch is appended: this node decides from here on.
void Controller::Core::activate() {
  timeline.activate();
  last_look_for_leaderless = now();
  heartbeats.start(latest(), now());
  disk_decisions.activate();
  balancing.wake();
  for (const auto& [id, broker_known] : latest().brokers) {
    // When it began to leave only the controller before knew; whoever applies this epoch's
    // beginning has applied that too.
    if (broker_known.in_controlled_shutdown) {
      heartbeats.set_shutdown_offset(id, timeline.next_offset() - 1);
    }
  }
  heartbeats.forget(config.node_id);  // our own former process is gone: its directory lock is ours
  if (timeline.newest().in_transaction()) {
    protocol::AbortTransactionRecord abort;
    abort.reason = "The controller changed.";
    enqueue({{std::move(abort), 0}});
  }
  if (latest().metadata_version() == 0) {
    logging::info("controller activation: the metadata log is empty, writing {} bootstrap records",
                  bootstrap.size());
    auto records = metadata::with_new_cluster_mark(metadata::first_records(bootstrap, config));
    enqueue(metadata::in_transaction("Bootstrap records", std::move(records)));
  }
  if (!is_registered()) {
    enqueue(metadata::register_controller(latest(), own_controller_registration()).records);
  }
}

/// While a write waits for room or for the disk no fetch is answered, so the others elect another
/// leader.
void Controller::Core::resign_if_unheard() {
  if (!node || !node->has_lost_majority(now())) return;
  outputs.push_back(node->resign(now()));
  deactivate();
}

void Controller::Core::deactivate() {
  timeline.deactivate();
  disk_decisions.deactivate();
  balancing.deactivate();
  kraft_upgrade.reset();
  next_voters.reset();
  progress.set();
}

}  // namespace cairn::controller
