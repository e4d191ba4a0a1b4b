// SPDX-License-Identifier: Apache-2.0
#include "group_run.hpp"

#include <fmt/format.h>

#include <cairn/base/log.hpp>

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

constexpr Duration recovery_limit = 60s;  // I29
constexpr Duration between_probes = 20ms;
/// Leaves more than half of the default session timeout for the recovery.
constexpr Duration longest_faults_without_expiry = 15s;

std::string member_host(std::size_t slot) { return fmt::format("member-{}", slot); }

std::vector<std::string> group_client_hosts() {
  std::vector<std::string> hosts{"producer"};
  for (std::size_t slot = 0; slot < GroupRun::member_count; ++slot) {
    hosts.push_back(member_host(slot));
  }
  return hosts;
}

runtime::Task<> store_outcome(runtime::Task<bool> client,
                              std::shared_ptr<std::optional<bool>> outcome) {
  *outcome = co_await std::move(client);
}

}  // namespace

std::vector<TopicPartition> GroupPlan::work() const {
  std::vector<TopicPartition> all = cluster.partitions();
  std::erase_if(all, [](const TopicPartition& one) { return one.topic != group_topic; });
  return all;
}

GroupPlan draw_group_plan(Random& random, std::string_view type, std::int32_t partitions) {
  GroupPlan plan{.cluster = draw_cluster_plan(random), .partitions = partitions};
  ClusterPlan& cluster = plan.cluster;
  cluster.topics = {{group_topic,
                     {.partitions = partitions,
                      .replication_factor = cluster.replication_factor,
                      .configs = {}}}};
  cluster.growing.clear();
  cluster.producers = {true};
  cluster.consumers = GroupRun::member_count;
  if (cluster.unflushed) cluster.settings["log.flush.interval.messages"] = "9223372036854775807";
  plan.sessions_may_expire = random.chance(0.8);
  plan.session_timeout = plan.sessions_may_expire ? 1s * random.between(3, 8) : 45s;
  // Longer than any pause of a member, so a pause alone can only expire the session.
  plan.rebalance_timeout = plan.sessions_may_expire ? 2 * plan.session_timeout + 15s : 60s;
  if (!plan.sessions_may_expire) return plan;
  for (const char* bound : {"", "min."}) {
    cluster.settings[fmt::format("group.{}.{}session.timeout.ms", type, bound)] =
        fmt::to_string(plan.session_timeout / 1ms);
    cluster.settings[fmt::format("group.{}.{}heartbeat.interval.ms", type, bound)] = "1000";
  }
  return plan;
}

GroupRun::GroupRun(const RunOptions& options, const std::function<GroupPlan(Random&)>& draw_plan)
    : options_(options),
      world_(options.seed),
      plan_(draw_plan(world_.random())),
      cluster_(world_, plan_.cluster.roles, plan_.cluster.settings),
      stage_{.history = history_, .bootstrap = cluster_.brokers(), .metadata_age = 10s},
      nemesis_(world_, cluster_, plan_.cluster, group_client_hosts()) {
  cluster_.on_loss([this](int node) { on_node_loss(node); });
  cluster_.on_turn([this] { note_stale_coordinators(); });
}

RunResult GroupRun::go() {
  const Instant began = world_.now();
  const std::string unfinished = run();
  const bool is_complete = unfinished.empty() && is_sound();
  RunResult result{.violations = cluster_.violations(),
                   .polled = history_.polled.size(),
                   .faults = nemesis_.count() + member_deaths_,
                   .plan = fmt::format("{}; session timeout {} s{}", plan_.cluster.words(),
                                       plan_.session_timeout / 1s, plan_.words)};
  for (const Send& send : history_.sends) result.acknowledged += send.outcome == Outcome::ok;
  add_results(result, is_complete);
  for (Violation& one : violations_) result.violations.push_back(std::move(one));
  if (is_complete) {
    for (Violation& one : judge(history_)) result.violations.push_back(std::move(one));
  } else if (result.violations.empty()) {
    result.violations.push_back({"I29", unfinished});
  }
  result.trace_hash = world_.trace_hash();
  result.virtual_time = world_.now() - began;
  return result;
}

// ---- phases ----

std::string GroupRun::run() {
  const auto clients_ended = [this] { return stage_.running == 0; };
  cluster_.start_all();
  if (!cluster_.run_until([this] { return cluster_.all_ready(); }, 2min)) {
    return "the nodes did not start";
  }
  if (!plan_.cluster.elr) nemesis_.give_up_elr();
  start_client(world_, "admin", [this](world::Process& process) {
    return create_topics(process.shard(), process.network(), stage_, plan_.cluster.topics);
  });
  if (!cluster_.run_until(clients_ended, 2min) || stage_.failures > 0 || !prepare() ||
      !cluster_.run_until([this] { return cluster_.all_agree(); }, recovery_limit)) {
    return "the topics and the group were not set up";
  }
  if (plan_.has_producer) start_producer();
  inject_faults();
  if (std::string why = recover(); !why.empty()) return why;
  start_client(world_, "reader", [this](world::Process& process) {
    return read_all(process.shard(), process.network(), stage_, plan_.work(), committing_group());
  });
  const bool is_read = cluster_.run_until(clients_ended, 5min) && stage_.failures == 0;
  return is_read ? "" : "the final read failed";
}

void GroupRun::start_producer() {
  ProducerPlan plan{.targets = plan_.work(), .pause = 1ms * world_.random().between(100, 500)};
  plan.options.delivery_timeout = plan.options.max_block = 30s;
  start_client(world_, "producer", [&](world::Process& process) {
    return produce(process.shard(), process.network(), stage_, plan);
  });
}

void GroupRun::inject_faults() {
  Random& random = world_.random();
  for (std::size_t slot = 0; slot < member_count; ++slot) {
    if (random.chance(0.7)) restart_member(slot);
  }
  // Otherwise many runs would spend their faults on a group that has not formed yet.
  cluster_.run_for(1ms * random.between(0, 4'000));
  const Duration length = plan_.sessions_may_expire
                              ? options_.faulty
                              : std::min(options_.faulty, longest_faults_without_expiry);
  const Instant end = world_.now() + length;
  // About one change of a member per second, at any pace of the nemesis.
  const double change_rate = std::min(1.0, to_seconds(plan_.cluster.longest_quiet) / 2);
  while (world_.now() < end && is_sound()) {
    if (random.chance(change_rate)) change_member(random.below(member_count));
    nemesis_.misbehave();
  }
  nemesis_.heal();
  is_healed_ = true;
  logging::debug("nemesis: healed");
}

std::string GroupRun::recover() {
  std::string why = wait_for([this] { return why_not_in_sync(); }, recovery_limit);
  if (!why.empty()) return why;
  for (std::size_t slot = 0; slot < member_count; ++slot) {
    if (!members_[slot].runs || members_[slot].closes) restart_member(slot);
  }
  // A dead member keeps its partitions for a session timeout. A classic member waits a rebalance
  // timeout for the JoinGroup response of a machine that has lost power.
  const Duration limit = recovery_limit + plan_.session_timeout + plan_.rebalance_timeout;
  why = wait_for([this] { return why_unstable(); }, limit);
  if (!why.empty()) return why;
  stage_.stop = true;
  return wait_for(
      [this] { return stage_.running > 0 ? "the producer did not stop" : why_unfinished(); },
      limit);
}

std::string GroupRun::wait_for(const std::function<std::string()>& why_not, Duration limit) {
  const Instant deadline = world_.now() + limit;
  while (true) {
    // A node that was stopping or had a disk error when the faults ended can end later.
    cluster_.start_missing();
    std::string why = why_not();
    if (why.empty() || world_.now() >= deadline || !is_sound()) return why;
    cluster_.run_for(100ms);
  }
}

std::string GroupRun::why_not_in_sync() {
  if (!cluster_.all_ready() || !cluster_.leader()) return "the nodes did not restart";
  for (const auto& [id, topic] : cluster_.newest_image()->topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (state.leader != no_broker && state.isr.size() == state.replicas.size()) continue;
      return fmt::format("{}-{} has no leader or an incomplete ISR", topic->name, index);
    }
  }
  return "";
}

// ---- members ----

void GroupRun::change_member(std::size_t slot) {
  Random& random = world_.random();
  Member& member = members_[slot];
  if (!member.runs || random.chance(0.25)) return restart_member(slot);
  if (random.chance(0.5)) {
    logging::debug("nemesis: member {} closes", member.id);
    member.closes = true;
  } else {
    stall(member);
  }
}

void GroupRun::stall(const Member& member) {
  nemesis_.stall_client(member_host(static_cast<std::size_t>(&member - members_.data())),
                        plan_.sessions_may_expire ? 2 * plan_.session_timeout : 4s);
}

void GroupRun::restart_member(std::size_t slot) {
  Member& member = members_[slot];
  const std::string host = member_host(slot);
  if (world_.process(host) != nullptr) {
    world_.random().chance(0.5) ? world_.kill(host) : world_.crash(host);
    member_deaths_ += member.runs ? 1 : 0;
    on_member_end(member.id);
  }
  member = {.id = ++last_member_id_, .runs = true};
  logging::debug("nemesis: member {} starts on {}", member.id, host);
  world::Process& process = world_.start(host);
  process.shard().tasks().spawn(run_member(process, member));
}

runtime::Task<> GroupRun::run_member(world::Process& process, Member& member) {
  co_await take_part(process, member);
  if (!co_await runtime::cancelled()) member.runs = false;
}

// ---- for subclasses ----

bool GroupRun::run_client(const std::string& host,
                          const std::function<runtime::Task<bool>(world::Process&)>& client) {
  const auto outcome = std::make_shared<std::optional<bool>>();
  start_client(world_, host,
               [&](world::Process& process) { return store_outcome(client(process), outcome); });
  cluster_.run_until([&] { return outcome->has_value(); }, 2min);
  return outcome->value_or(false);
}

client::ClientOptions GroupRun::options_of(const Member& member) const {
  client::ClientOptions options = client_options(stage_, fmt::format("member-{}", member.id));
  options.api_timeout = 5s;  // a commit must not outlast max.poll.interval.ms
  return options;
}

std::set<std::string> GroupRun::stale_leaders(const std::string& topic, PartitionIndex index) {
  std::set<std::string> hosts;
  const metadata::Topic* known = cluster_.newest_image()->topic(topic);
  for (int node = 1; known != nullptr && node <= cluster_.size(); ++node) {
    if (cluster_.roles(node) == Roles::controller) continue;
    const NodeReplicas replicas = cluster_.node(node).partitions();
    const auto replica = replicas ? replicas->find(topic, index) : nullptr;
    if (replica && replica->leads() &&
        replica->leader_epoch() < known->partition(index)->leader_epoch) {
      hosts.insert(QuorumCluster::host(node));
    }
  }
  return hosts;
}

void GroupRun::note_stale_coordinators() {
  if (world_.now() < next_probe_ || cluster_.newest_image() == nullptr) return;
  next_probe_ = world_.now() + between_probes;
  const metadata::Topic* topic = cluster_.newest_image()->topic("__consumer_offsets");
  if (topic == nullptr) return;
  for (const auto& [index, state] : topic->partitions) {
    for (const std::string& host : stale_leaders(topic->name, index)) {
      stale_coordinators_[host] = world_.now();
    }
  }
}

bool GroupRun::is_current_coordinator(std::string_view host, Instant since) const {
  const auto stale = stale_coordinators_.find(host);
  return stale == stale_coordinators_.end() || stale->second + between_probes < since;
}

void GroupRun::note_failure(const Member& member, std::string_view operation, const Error& error) {
  violations_.push_back({"I40", fmt::format("{} of member {} failed with {}: {}", operation,
                                            member.id, to_string(error.code), error.message())});
}

}  // namespace cairn::simulation
