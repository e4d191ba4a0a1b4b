// SPDX-License-Identifier: Apache-2.0
#include "silence_run.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/admin.hpp>

#include "quorum_cluster.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

constexpr Duration failover_limit = 2s;  // docs/CONCEPTS.md
/// Brokers without the controller role must first find the new active controller.
constexpr Duration failover_limit_of_separate_roles = 4s;
constexpr Duration convergence = 60s;
constexpr std::int32_t partitions = 6;

std::vector<Roles> draw_silence_roles(Random& random) {
  switch (random.below(8)) {
    case 0:
      return roles_of(5, 0, 0);
    case 1:
      return roles_of(0, 3, 3);
    case 2:
      return roles_of(3, 0, 2);
    case 3:
      return roles_of(0, 1, 3);
    default:
      return roles_of(3, 0, 0);
  }
}

runtime::Task<> create_topic(runtime::Shard& shard, runtime::Network& network,
                             client::ClientOptions options, bool& done) {
  client::Admin admin(shard, network, std::move(options));
  std::vector<client::NewTopic> topics(1);
  topics[0].name = "orders";
  topics[0].partitions = partitions;
  topics[0].replication_factor = 3;
  const auto created = co_await admin.create_topics(std::move(topics));
  done = created && created->at(0).error == ErrorCode::none;
  co_await admin.stop();
}

class SilenceRun {
 public:
  explicit SilenceRun(const RunOptions& options)
      : options_(options),
        world_(options.seed),
        roles_(draw_silence_roles(world_.random())),
        cluster_(world_, roles_) {}

  RunResult go() {
    began_ = world_.now();
    cluster_.start_all();
    if (!cluster_.run_until([this] { return cluster_.all_ready(); }, 2min)) return stuck("start");
    bool created = false;
    world::Process& process = world_.start("admin");
    client::ClientOptions client;
    client.bootstrap = cluster_.brokers();
    process.shard().tasks().spawn(
        create_topic(process.shard(), process.network(), std::move(client), created));
    if (!cluster_.run_until([&] { return created; }, 1min)) return stuck("creating the topic");
    while (world_.now() - began_ < options_.faulty && violations_.empty()) {
      if (!eventually([this] { return is_healthy(); })) return stuck("catching up");
      slow_down();
      if (!eventually([this] { return is_healthy(); }))
        return stuck("recovering from the slowdown");
      if (violations_.empty()) silence(some_victim());
      if (may_lose_controller() || !random().chance(0.5)) continue;
      if (!eventually([this] { return is_healthy(); })) return stuck("catching up");
      stop_only_controller();
    }
    return summary();
  }

 private:
  Random& random() { return world_.random(); }
  Duration between(int least, int most) {
    return std::chrono::milliseconds(random().between(least, most));
  }
  int some_node() {
    return 1 + static_cast<int>(random().below(static_cast<std::uint64_t>(cluster_.size())));
  }

  // ---- slow ----

  /// Slows all nodes down for some seconds, as on busy machines. No node is unresponsive for long
  /// enough to count as failed.
  void slow_down() {
    slow_ = true;
    ++faults_;
    const bool stalls = random().chance(0.5), resets = random().chance(0.3);
    if (random().chance(0.5)) {
      const bool all = random().chance(0.5);
      const int one = some_node();
      for (int id = 1; id <= cluster_.size(); ++id) {
        if (all || id == one) cluster_.node(id).machine().slowest_operation() = between(20, 800);
      }
    }
    // The first response on a new connection takes two round trips, in addition to any pause.
    Duration longest_pause = 500ms;
    if (random().chance(0.4)) {
      const Duration delay = between(5, 150);
      world_.fabric().conditions().most_delay = delay;
      longest_pause -= 2 * delay;
    }
    for (const Instant end = world_.now() + between(1'000, 8'000); world_.now() < end;) {
      run_for(between(10, 1'000));
      const std::string host = QuorumCluster::host(some_node());
      if (resets) world_.fabric().reset_between(host, QuorumCluster::host(some_node()));
      if (!stalls) continue;
      world_.pause(host);
      run_for(std::min(between(10, 500), longest_pause));
      world_.resume(host);
    }
    for (int id = 1; id <= cluster_.size(); ++id) {
      cluster_.node(id).machine().slowest_operation() = 2ms;
    }
    world_.fabric().conditions() = {};
    run_for(2s);
    slow_ = false;
  }

  /// The pause outlasts the broker sessions. The controller reads the queued heartbeats afterwards.
  void stop_only_controller() {
    ++faults_;
    world_.pause(QuorumCluster::host(1));
    run_for(between(8'000, 14'000));
    world_.resume(QuorumCluster::host(1));
    slow_ = true;
    run_for(3s);
    slow_ = false;
  }

  void run_for(Duration duration) {
    cluster_.run_until(
        [this] {
          look_for_fenced();
          return false;
        },
        duration);
  }

  void look_for_fenced() {
    if (!slow_ || cluster_.newest_image() == seen_) return;
    seen_ = cluster_.newest_image();
    for (const auto& [id, broker] : seen_->brokers) {
      if (!broker.fenced || !violations_.empty()) continue;
      violations_.push_back({"I32", fmt::format("broker {} was fenced, and is only slow", id)});
    }
  }

  // ---- silent ----

  /// Usually the leader of a partition or of the quorum.
  int some_victim() {
    const auto* topic = cluster_.newest_image()->topic("orders");
    const PartitionIndex index(static_cast<std::int32_t>(random().below(partitions)));
    const int leader = topic->partition(index)->leader.value();
    const auto active = cluster_.leader();
    return active && may_lose_controller() && random().chance(0.4) ? *active : leader;
  }

  bool may_lose_controller() const {
    return std::ranges::count(roles_, Roles::broker) + 1 < std::ssize(roles_);
  }

  void silence(int victim) {
    ++faults_;
    const std::string host = QuorumCluster::host(victim);
    const auto kind = random().below(3);
    run_for(between(0, 2'500));  // varies the phase of heartbeats and fetches
    const Instant began = world_.now();
    const bool has_separate_roles = std::ranges::count(roles_, Roles::broker) > 0;
    const Duration limit = has_separate_roles && cluster_.leader() == victim
                               ? failover_limit_of_separate_roles
                               : failover_limit;
    if (kind == 0) world_.pause(host);
    if (kind == 1) cluster_.isolate(victim);
    if (kind == 2) cluster_.crash(victim);
    const auto replaced = [&] { return is_led_without(victim); };
    if (!cluster_.run_until(replaced, 20s) || world_.now() - began > limit) {
      static constexpr std::string_view kinds[] = {"stopped", "cut off", "without power"};
      const std::chrono::duration<double> took = world_.now() - began;
      violations_.push_back(
          {"I31", fmt::format("{} was {}, and led for {:.2f} s", host, kinds[kind], took.count())});
    }
    longest_ = std::max(longest_, world_.now() - began);
    run_for(between(0, 12'000));
    if (kind == 0) world_.resume(host);
    if (kind == 1) cluster_.heal();
    cluster_.start_missing();
  }

  bool is_led_without(int victim) {
    for (const auto& [index, state] : cluster_.newest_image()->topic("orders")->partitions) {
      if (state.leader == no_broker || state.leader == BrokerId(victim)) return false;
    }
    return true;
  }

  /// All nodes are ready and registered, and all replicas are in sync.
  bool is_healthy() {
    cluster_.start_missing();
    if (!cluster_.all_ready() || !cluster_.leader() || !cluster_.all_agree()) return false;
    for (const auto& [id, broker] : cluster_.newest_image()->brokers) {
      if (broker.fenced) return false;
    }
    for (const auto& [index, state] : cluster_.newest_image()->topic("orders")->partitions) {
      if (state.leader == no_broker || state.isr.size() < state.replicas.size()) return false;
    }
    return true;
  }

  bool eventually(const std::function<bool()>& done) {
    const Instant deadline = world_.now() + convergence;
    while (!done()) {
      if (world_.now() >= deadline) return false;
      cluster_.run_for(20ms);
    }
    return true;
  }

  // ---- the end ----

  RunResult summary() {
    RunResult result{.violations = cluster_.violations(),
                     .trace_hash = world_.trace_hash(),
                     .virtual_time = world_.now() - began_,
                     .faults = faults_,
                     .plan = fmt::format("{} nodes, {} of them brokers only", roles_.size(),
                                         std::ranges::count(roles_, Roles::broker))};
    result.violations.insert(result.violations.end(), violations_.begin(), violations_.end());
    return result;
  }

  RunResult stuck(std::string_view what) {
    violations_.push_back({"I29", fmt::format("{} did not finish", what)});
    return summary();
  }

  RunOptions options_;
  world::World world_;
  std::vector<Roles> roles_;
  QuorumCluster cluster_;
  std::vector<Violation> violations_;
  std::shared_ptr<const metadata::Image> seen_;
  bool slow_ = false;
  Instant began_{};
  Duration longest_{};
  std::size_t faults_ = 0;
};

}  // namespace

RunResult simulate_silence(const RunOptions& options) { return SilenceRun(options).go(); }

}  // namespace cairn::simulation
