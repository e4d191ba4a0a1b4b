// SPDX-License-Identifier: Apache-2.0
#include "testbed.hpp"

namespace cairn::sweeps {
namespace {

/// The quorum's invariants are checked this often. After each step they would take most of the
/// time.
constexpr Duration probe_interval = milliseconds(100);
constexpr Duration restart_interval = milliseconds(500);

simulation::Settings settings_for(int nodes) {
  const std::string replicas = fmt::to_string(nodes);
  const std::string in_sync = fmt::to_string(nodes / 2 + 1);
  simulation::Settings settings{
      {"min.insync.replicas", in_sync},
      {"broker.session.timeout.ms", "3000"},
      {"broker.heartbeat.interval.ms", "1000"},
      {"offsets.topic.num.partitions", "1"},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.num.partitions", "1"},
      {"transaction.state.log.replication.factor", replicas},
      {"transaction.state.log.min.isr", in_sync},
      {"rlmm.config.remote.log.metadata.topic.num.partitions", "1"},
      {"rlmm.config.remote.log.metadata.topic.replication.factor", replicas},
      {"rlmm.config.remote.log.metadata.topic.min.isr", in_sync},
      {"remote.log.manager.task.interval.ms", "1000"},
      {"log.initial.task.delay.ms", "500"},
      {"log.retention.check.interval.ms", "1000"},
      {"log.cleaner.backoff.ms", "1000"},
      {"log.flush.offset.checkpoint.interval.ms", "2000"},
      {"log.flush.start.offset.checkpoint.interval.ms", "2000"},
      {"replica.high.watermark.checkpoint.interval.ms", "2000"},
      {"metadata.log.max.record.bytes.between.snapshots", "2500"},
      {"metadata.max.idle.interval.ms", "0"},
      {"cairn.balancer.enable", "false"},
  };
  settings.merge(simulation::SimBucket::settings());
  return settings;
}

}  // namespace

Testbed::Testbed(const Setup& setup)
    : prints_log_(setup.prints_log),
      world_(setup.seed),
      bucket_(std::make_shared<simulation::SimBucket>(world_)),
      cluster_(world_, simulation::roles_of(setup.nodes, 0, 0), settings_for(setup.nodes)) {
  for (int id = 1; id <= cluster_.size(); ++id) cluster_.node(id).use_bucket(bucket_);
  logging::set_sink(receive, this, prints_log_ ? logging::Level::debug : logging::Level::info);
}

Testbed::~Testbed() { logging::set_sink(nullptr, nullptr, logging::Level::error); }

bool Testbed::run_until(const std::function<bool()>& done, Duration limit) {
  const Instant deadline = world_.now() + limit;
  for (;;) {
    supervise();
    cluster_.run_until([] { return true; }, Duration::zero());
    if (done()) return true;
    if (world_.now() >= deadline) return false;
    world_.run_until([&] { return needs_supervision() || done(); },
                     std::min(probe_interval, deadline - world_.now()));
  }
}

void Testbed::run_for(Duration duration) {
  run_until([] { return false; }, duration);
}

void Testbed::cut_power_during_call() {
  after_power_loss_ = disk().snapshot();
  world_.fabric().silence_host(node().host());
}

void Testbed::note(logging::Level level, std::string text) {
  if (prints_log_) fmt::print("{} {}\n", world::World::moment(), text);
  log_.push_back({level, std::move(text)});
}

void Testbed::receive(void* self, logging::Level level, std::string_view line) {
  Testbed& testbed = *static_cast<Testbed*>(self);
  const std::string moment = world::World::moment();
  if (testbed.prints_log_) {
    fmt::print("{} {}{}\n", moment, level == logging::Level::error ? "ERROR " : "", line);
  }
  if (moment.ends_with(testbed.node().host())) testbed.log_.push_back({level, std::string(line)});
}

bool Testbed::needs_supervision() { return after_power_loss_ || node().ended(); }

void Testbed::supervise() {
  if (after_power_loss_) {
    cluster_.crash(victim);
    disk().restore(*after_power_loss_, [](const std::string&) { return true; });
    after_power_loss_.reset();
  } else if (node().ended()) {
    cluster_.kill(victim);
    if (!node().refusal().empty()) note(logging::Level::error, node().refusal());
    if (on_exit_) std::exchange(on_exit_, nullptr)();
  }
  if (!keeps_victim_up_ || node().up() || world_.now() < next_start_) return;
  next_start_ = world_.now() + restart_interval;
  cluster_.start(victim);
}

}  // namespace cairn::sweeps
