// SPDX-License-Identifier: Apache-2.0
#include "transaction_run.hpp"

#include <fmt/format.h>

#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/machine/placement.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/transaction/transaction.hpp>

#include "backup_scene.hpp"
#include "cluster_nemesis.hpp"
#include "disk_nemesis.hpp"
#include "replica_probe.hpp"
#include "tiered_scene.hpp"
#include "transaction_checkers.hpp"
#include "transaction_workload.hpp"
#include "workload.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

constexpr Duration longest_wait = 60s;
constexpr std::int16_t level_of_transactions = 2;
constexpr ProducerEpoch nearly_used_up{32764};

/// A transactional ID, and the two hosts on which its owners alternate.
struct Role {
  std::string id;
  TransactionProtocol protocol = TransactionProtocol::adds_by_itself;
  std::chrono::milliseconds timeout{};
  std::vector<TopicPartition> inputs{}, outputs{};

  std::string host(int which) const { return fmt::format("{}-{}", id, which); }
};

/// Records flow from the first topic to the last.
ClusterPlan add_transactions(Random& random, ClusterPlan plan, const RunOptions& options) {
  const bool unflushed_topics =
      plan.unflushed && !plan.settings.contains("log.flush.interval.messages");
  plan.topics.clear();
  plan.growing.clear();
  for (const char* name : {"1-orders", "2-bills", "3-letters"}) {
    TopicPlan& topic = plan.topics[name];
    topic.partitions = static_cast<std::int32_t>(random.between(1, 3));
    topic.replication_factor = plan.replication_factor;
    if (random.chance(0.3)) topic.configs["segment.ms"] = "5000";
    if (unflushed_topics) topic.configs["flush.messages"] = "9223372036854775807";
  }
  auto& settings = plan.settings;
  settings["transaction.state.log.num.partitions"] = "2";
  settings["transaction.state.log.replication.factor"] =
      settings.at("offsets.topic.replication.factor");
  settings["transaction.state.log.min.isr"] = settings.at("min.insync.replicas");
  if (random.chance(0.5)) settings["transaction.state.log.load.buffer.size"] = "1";
  if (options.has_backup) {
    settings["log.cleaner.backoff.ms"] = "1000";
    settings["log.initial.task.delay.ms"] = "1000";
  }
  return options.is_tiered ? with_tiered_topics(random, std::move(plan)) : plan;
}

std::vector<Role> draw_roles_of_clients(Random& random, const ClusterPlan& plan) {
  std::vector<TopicPartition> orders, bills, letters;
  for (const TopicPartition& one : plan.partitions()) {
    (one.topic.starts_with('1')   ? orders
     : one.topic.starts_with('2') ? bills
                                  : letters)
        .push_back(one);
  }
  std::vector<TopicPartition> behind = bills;
  behind.insert(behind.end(), letters.begin(), letters.end());
  std::vector<Role> roles;
  for (std::int64_t i = random.between(1, 2); i > 0; --i) {
    roles.push_back({.id = fmt::format("writer-{}", i), .outputs = plan.partitions()});
  }
  roles.push_back({.id = "copier-1", .inputs = {orders.front()}, .outputs = behind});
  if (orders.size() > 1) {
    roles.push_back(
        {.id = "copier-2", .inputs = {orders.begin() + 1, orders.end()}, .outputs = behind});
  }
  if (random.chance(0.5)) roles.push_back({.id = "copier-3", .inputs = bills, .outputs = letters});
  for (Role& role : roles) {
    if (random.chance(0.4)) role.protocol = TransactionProtocol::adds_partitions;
    role.timeout = std::chrono::milliseconds(random.between(2'000, 20'000));
  }
  return roles;
}

/// Appends to `__transaction_state` directly. The coordinator sees the batch at its next load.
runtime::Task<> append_beside(std::shared_ptr<partition::Partition> to, Bytes batch,
                              Instant deadline, bool& done) {
  log::Admission admission;
  admission.origin = record::Origin::coordinator;
  const auto appended = co_await to->append({.batches = batch, .admission = admission});
  if (!appended) co_return;
  const auto committed =
      co_await to->wait_committed(appended->last_offset, appended->leader_epoch, deadline);
  done = committed.has_value();
}

class TransactionRun {
 public:
  TransactionRun(const RunOptions& options, ClusterPlan (*draw_plan)(Random&))
      : options_(options),
        world_(options.seed),
        plan_(add_transactions(world_.random(), draw_plan(world_.random()), options)),
        roles_(draw_roles_of_clients(world_.random(), plan_)),
        exhausts_epochs_(plan_.faulty_disk == 0 && world_.random().chance(0.5)),
        kills_coordinators_(world_.random().chance(0.5)),
        cluster_(world_, plan_.roles, plan_.settings),
        probe_([this] { return running(); }, [this] { return cluster_.newest_image(); }),
        nemesis_(world_, cluster_, plan_, hosts_of_clients()),
        stage_{.history = history_, .bootstrap = cluster_.brokers()} {
    if (plan_.faulty_disk != 0) disks_.emplace(world_, cluster_, plan_, nemesis_, probe_);
    if (options.is_tiered) tiers_.emplace(world_, cluster_, plan_);
    if (options.has_backup) backup_.emplace(world_, cluster_, plan_, nemesis_);
    cluster_.on_loss([this](int id) { probe_.look_at(running_one(id)); });
    cluster_.on_turn([this] { look(); });
  }

  RunResult go() {
    began_ = world_.now();
    cluster_.start_all();
    if (!cluster_.run_until([this] { return cluster_.all_ready(); }, 2min)) return stuck("start");
    if (!plan_.elr) nemesis_.give_up_elr();
    if (!create_topics()) return stuck("creating the topics");
    if (exhausts_epochs_ && !use_up_epochs()) return stuck("using up the epochs");
    start_reader();
    while (world_.now() - began_ < options_.faulty && sound()) {
      tend_clients();
      if (backup_) backup_->misbehave();
      if (kills_coordinators_ && world_.random().chance(0.3)) kill_coordinator();
      nemesis_.misbehave();
      if (disks_) disks_->misbehave();
    }
    nemesis_.heal();
    if (tiers_) tiers_->heal();
    if (disks_ && !disks_->finish()) return stuck("the disk's recovery");
    if (!eventually([this] { return all_nodes_are_up(); }, 2min)) return stuck("the last start");
    if (!eventually([this] { return in_sync(); }, longest_wait)) return stuck("catching up");
    healed_ = ++history_.step;
    stage_.avoids_timeouts = true;
    if (!eventually([this] { return all_clients_commit(); }, longest_wait))
      return stuck("a commit");
    if (backup_ && !finish_backup()) return stuck("an exact point");
    stage_.stop = true;
    if (!eventually([this] { return stage_.running.empty(); }, 2min)) return stuck("the clients");
    if (!eventually([this] { return no_transaction_is_open(); }, longest_wait))
      return stuck("its readers");
    if (!eventually([this] { return probe_.settled(); }, longest_wait)) return stuck("convergence");
    if (!read_back()) return stuck("the final read");
    if (tiers_) tiers_->await_clean_bucket();
    if (backup_ && !backup_->restore_under_faults([this] { return heal_again(); }))
      return stuck("the restore");
    RunResult result = summary();
    for (Violation& one : judge_transactions(history_)) result.violations.push_back(std::move(one));
    if (backup_) backup_->judge(history_, result);
    return result;
  }

 private:
  // ---- the cluster ----

  ProbedNode running_one(int id) { return {BrokerId(id), cluster_.node(id).partitions()}; }
  std::vector<ProbedNode> running() {
    std::vector<ProbedNode> all;
    for (int id = 1; id <= plan_.size(); ++id) {
      if (cluster_.roles(id) != Roles::controller) all.push_back(running_one(id));
    }
    return all;
  }

  void look() {
    if (world_.now() < next_look_) return;
    next_look_ = world_.now() + 20ms;
    probe_.look();
  }

  bool sound() { return cluster_.violations().empty() && probe_.violations().empty(); }

  bool eventually(const std::function<bool()>& done, Duration limit) {
    const Instant deadline = world_.now() + limit;
    while (!done()) {
      if (world_.now() >= deadline || !sound()) return false;
      cluster_.run_for(20ms);
    }
    return true;
  }

  bool all_nodes_are_up() {
    cluster_.start_missing();
    return cluster_.all_ready();
  }

  bool in_sync() {
    for (const auto& [id, topic] : cluster_.newest_image()->topics) {
      for (const auto& [index, state] : topic->partitions) {
        if (state.leader == no_broker || state.isr.size() < state.replicas.size()) return false;
        if (!state.adding_replicas.empty() || !state.removing_replicas.empty()) return false;
      }
    }
    return cluster_.leader().has_value();
  }

  /// Kills a coordinator just after it has written a record, in any transition.
  void kill_coordinator() {
    const metadata::Topic* topic = cluster_.newest_image()->topic(coordinator::transactions_topic);
    if (topic == nullptr || topic->partitions.empty()) return;
    const PartitionIndex index(static_cast<std::int32_t>(
        world_.random().below(static_cast<std::uint64_t>(topic->partition_count()))));
    const int leader = topic->partition(index)->leader.value();
    const auto log_end = [&] {
      const NodeReplicas partitions = leader > 0 ? cluster_.node(leader).partitions() : nullptr;
      const auto one =
          partitions ? partitions->find(coordinator::transactions_topic, index) : nullptr;
      return one ? one->log().log_end() : no_offset;
    };
    const Offset wanted = log_end() + world_.random().between(1, 6);
    const bool written = cluster_.run_until([&] { return log_end() >= wanted; }, 2s);
    if (written && leader > 0) nemesis_.end(leader);
  }

  // ---- before the faults ----

  bool create_topics() {
    History unused;
    Stage stage{.history = unused, .bootstrap = cluster_.brokers()};
    start_client(world_, "admin", [&](world::Process& process) {
      return simulation::create_topics(process.shard(), process.network(), stage, plan_.topics);
    });
    return cluster_.run_until([&] { return stage.running == 0; }, 2min) && stage.failures == 0;
  }

  /// Gives each transactional ID a producer whose epochs are nearly exhausted, as after 32,764
  /// transactions.
  bool use_up_epochs() {
    stage_.stop = true;  // the clients stop after InitProducerId
    for (std::size_t i = 0; i < roles_.size(); ++i) start_owner(roles_[i], 0);
    if (!cluster_.run_until([this] { return stage_.running.empty(); }, 2min)) return false;
    stage_.stop = false;
    const metadata::Topic* topic = cluster_.newest_image()->topic(coordinator::transactions_topic);
    std::set<int> leaders;
    for (const TransactionalGrant& grant : history_.grants) {
      const auto index = machine::partition_for(grant.id, topic->partition_count());
      const int leader = topic->partition(index)->leader.value();
      leaders.insert(leader);
      if (!make_older(leader, index, grant)) return false;
    }
    for (const int leader : leaders) {  // forces a new load of the state
      cluster_.node(leader).stop();
      if (!eventually([&] { return cluster_.node(leader).ended(); }, 1min)) return false;
      if (!eventually([this] { return all_nodes_are_up() && in_sync(); }, 2min)) return false;
    }
    return true;
  }

  bool make_older(int leader, PartitionIndex index, const TransactionalGrant& grant) {
    world::Process& process = *world_.process(QuorumCluster::host(leader));
    const transaction::Transaction old{.producer = {grant.producer, nearly_used_up},
                                       .timeout = std::chrono::seconds(10),
                                       .updated = to_timestamp(process.clock().wall())};
    const auto record = transaction::to_record(grant.id, old, level_of_transactions);
    record::BatchBuilder builder;
    builder.append(0, record.key, *record.value);
    const auto to =
        cluster_.node(leader).partitions()->find(coordinator::transactions_topic, index);
    if (to == nullptr) return false;
    bool done = false;
    process.shard().tasks().spawn(
        append_beside(to, builder.build(), world_.now() + longest_wait, done));
    return cluster_.run_until([&] { return done; }, 1min);
  }

  // ---- clients ----

  std::vector<std::string> hosts_of_clients() const {
    std::vector<std::string> hosts{"reader"};
    for (const Role& role : roles_) hosts.insert(hosts.end(), {role.host(0), role.host(1)});
    return hosts;
  }

  void start_reader() {
    start_client(world_, "reader", [this](world::Process& process) {
      return follow_committed(process.shard(), process.network(), stage_, next_owner_++,
                              plan_.partitions());
    });
  }

  void start_owner(const Role& role, int which) {
    TransactionalPlan plan{.owner = next_owner_++, .inputs = role.inputs, .outputs = role.outputs};
    plan.options = {.id = role.id, .protocol = role.protocol, .timeout = role.timeout};
    plan.pause = std::chrono::milliseconds(world_.random().between(5, 200));
    const std::string host = role.host(which);
    owners_[host] = plan.owner;
    start_worker(world_.start(host), stage_, std::move(plan));
  }

  /// Kills the process on the host, if there is one.
  void clear(const std::string& host) {
    if (world_.process(host) == nullptr) return;
    world_.kill(host);
    stage_.running.erase(owners_[host]);
  }

  bool is_running(const std::string& host) const {
    const auto owner = owners_.find(host);
    return owner != owners_.end() && stage_.running.contains(owner->second);
  }

  /// Gives every ID an owner. Some owners are killed, or replaced while they still run.
  void tend_clients() {
    Random& random = world_.random();
    for (const Role& role : roles_) {
      const bool first = is_running(role.host(0)), second = is_running(role.host(1));
      if (first != second && healed_ == 0 && random.chance(0.05)) {
        ++deaths_;
        clear(role.host(first ? 0 : 1));
      }
      const bool takes_over = healed_ == 0 && random.chance(0.05);
      if ((first && second) || ((first || second) && !takes_over)) continue;
      const int free = first ? 1 : 0;
      clear(role.host(free));
      start_owner(role, free);
    }
  }

  /// I29: every client commits again after the faults.
  bool all_clients_commit() {
    tend_clients();
    std::set<std::string> ids;
    for (const TransactionAttempt& attempt : history_.attempts) {
      if (attempt.begun > healed_ && attempt.fate == Fate::committed) ids.insert(attempt.id);
    }
    return ids.size() == roles_.size();
  }

  // ---- the end ----

  bool finish_backup() {
    const bool has_point =
        eventually([this] { return backup_->has_new_exact_point(); }, backup_->recovery_time());
    backup_->stop_writing();
    return has_point;
  }

  bool heal_again() {
    nemesis_.heal();
    return eventually([this] { return all_nodes_are_up() && in_sync(); }, 3min);
  }

  /// I14: all transactions have ended, those of killed clients by their timeouts. All replicated
  /// records and offsets are readable with read_committed.
  bool no_transaction_is_open() { return waiting().empty(); }

  std::string waiting() {
    std::string text;
    for (const ProbedNode& node : running()) {
      if (node.partitions == nullptr) continue;
      node.partitions->for_each([&](const auto& one) {
        if (!one->leads() || one->last_stable() >= one->log().high_watermark()) return;
        text += fmt::format(" {} waits at {} of {}", one->id(), one->last_stable(),
                            one->log().high_watermark());
      });
    }
    return text;
  }

  bool read_back() {
    bool done = false;
    std::vector<TopicPartition> copied;
    for (const Role& role : roles_) {
      copied.insert(copied.end(), role.inputs.begin(), role.inputs.end());
    }
    start_client(world_, "final-reader", [&](world::Process& process) {
      return read_everything(process.shard(), process.network(), stage_, plan_.partitions(), copied,
                             done);
    });
    return cluster_.run_until([&] { return done; }, 5min);
  }

  RunResult summary() {
    RunResult result{.violations = cluster_.violations(),
                     .trace_hash = world_.trace_hash(),
                     .virtual_time = world_.now() - began_,
                     .polled = history_.polled.size(),
                     .faults = nemesis_.count() + deaths_,
                     .plan = plan_.words()};
    if (disks_) disks_->add_to(result);
    if (tiers_) tiers_->add_to(result);
    if (exhausts_epochs_) result.plan += " last epochs";
    if (kills_coordinators_) result.plan += " killed coordinators";
    if (backup_) backup_->add_to(result);
    for (const Violation& one : probe_.violations()) result.violations.push_back(one);
    for (const TransactionAttempt& attempt : history_.attempts) {
      if (attempt.fate == Fate::committed) result.acknowledged += attempt.writes.size();
    }
    return result;
  }

  RunResult stuck(std::string_view what) {
    RunResult result = summary();
    if (!result.violations.empty()) return result;
    result.violations = {
        {"I29", fmt::format("{} did not finish ({} clients run){}{}", what, stage_.running.size(),
                            waiting(), probe_.unsettled())}};
    return result;
  }

  RunOptions options_;
  TransactionHistory history_;
  world::World world_;
  ClusterPlan plan_;
  std::vector<Role> roles_;
  bool exhausts_epochs_ = false;     // producers begin near the end of their epochs
  bool kills_coordinators_ = false;  // coordinators are killed just after their writes
  QuorumCluster cluster_;
  ReplicaProbe probe_;
  ClusterNemesis nemesis_;
  std::optional<DiskNemesis> disks_;
  std::optional<TieredScene> tiers_;
  std::optional<BackupScene> backup_;
  TransactionStage stage_;
  std::map<std::string, int> owners_;  // the last on each host
  int next_owner_ = 1;
  std::size_t deaths_ = 0;    // of clients
  std::uint64_t healed_ = 0;  // the step; 0: not yet
  Instant began_{};
  Instant next_look_{};
};

}  // namespace

RunResult simulate_transactions(const RunOptions& options) {
  return TransactionRun(options, draw_cluster_plan).go();
}

RunResult simulate_transactions_with_faulty_disk(const RunOptions& options) {
  return TransactionRun(options, draw_faulty_disk_plan).go();
}

}  // namespace cairn::simulation
