// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/metadata/balancer.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/reassignments.hpp>

namespace cairn::metadata {
namespace {

using balance::BrokerState;
using balance::Reason;

/// A plan goes ahead without a broker that sends no report for this long.
constexpr Duration longest_wait_for_report = std::chrono::seconds(30);
constexpr Duration oldest_report = std::chrono::minutes(10);
/// A plan is repeated after this time, or after the second one if it found nothing to do. A large
/// cluster adds the third for each replica, which keeps planning below 1 % of a core.
constexpr Duration replan_interval = std::chrono::seconds(2),
                   stalled_interval = std::chrono::seconds(10);
constexpr Duration interval_per_replica = std::chrono::microseconds(300);
/// A move survives a restart of its target.
constexpr int settle_times_to_cancel = 3;
constexpr std::size_t most_elections = 1'000;

bool has_healthy_replica(const Image& image, const Partition& partition, BrokerId id) {
  return image.is_active(id) && image.broker(id)->has_directory(partition.directory_of(id)) &&
         disk_condition(image, partition, id).state == log::DiskState::healthy;
}

std::optional<balance::PartitionState> state_of(const Image& image, const TopicPartition& id) {
  const Topic* topic = image.topic(id.topic);
  const Partition* partition = topic == nullptr ? nullptr : topic->partition(id.partition);
  if (partition == nullptr) return std::nullopt;
  return balance::PartitionState{partition->replicas, is_reassigning(*partition),
                                 partition->leader != no_broker,
                                 partition->isr.size() == partition->replicas.size()};
}

std::string summarize(const balance::Plan& plan) {
  return fmt::format("planned {} with {} to copy; the first is {}, because {}",
                     counted(std::ssize(plan.moves), "move"),
                     human_bytes(static_cast<double>(plan.bytes_to_copy())),
                     plan.moves.front().partition, describe(plan.moves.front()));
}

}  // namespace

BalancerOrders Balancer::step(const Input& input) {
  BalancerOrders orders;
  has_leaders_to_restore_ |= presence_.observe(input.image, input.now);
  read_reports(input, orders);
  const std::vector<balance::Step> running = review_moves(input, orders);
  restore_leaders(input, orders);
  orders.restarts_repair_delay = presence_.has_outage_eased();
  // After an outage, the plan must wait for the state in which no broker counts as lost.
  if (input.status.mode != balance::Mode::on || orders.restarts_repair_delay) {
    queue_ = {};
    planned_for_ = {};
    return orders;
  }
  review_members(input, orders);
  if (needs_plan(input)) make_plan(input, running.empty() && orders.cancellations.empty(), orders);
  orders.steps =
      queue_.next([&](const TopicPartition& id) { return state_of(input.image, id); }, running);
  for (const balance::Step& step : orders.steps) {
    const balance::PartitionKey key(input.image.topic(step.partition.topic)->id,
                                    step.partition.partition);
    if (step.transfer.to == no_broker) continue;
    running_bytes_[key] = step.bytes;
    if (input.status.state.has_round()) moved_.insert(key);
  }
  has_leaders_to_restore_ |= !running.empty() || !orders.steps.empty();
  orders.obstacles = reported_obstacles_.size();
  return orders;
}

void Balancer::review_members(const Input& input, BalancerOrders& orders) const {
  const balance::Settings& settings = input.status.settings;
  for (const BrokerId id : input.status.state.emptied()) {
    if (input.image.is_active(id) && input.now >= presence_.since(id) + settings.repair_delay)
      orders.recovered.push_back(id);
  }
  for (const BrokerId id : presence_.brokers()) {
    const BrokerState state = presence_.state_of(id, settings, input.now);
    if (state == BrokerState::lost && presence_.has_unavailable_replicas(id))
      orders.lost.push_back(id);
    if (state == BrokerState::live && awaits_report(input, id)) orders.unreported.insert(id);
    if (state == BrokerState::starting) {
      orders.settling[id] =
          std::chrono::floor<std::chrono::milliseconds>(presence_.settle_time(id, settings));
    }
  }
}

void Balancer::read_reports(const Input& input, BalancerOrders& orders) {
  std::map<BrokerId, Disks> before = std::exchange(disks_, {});
  for (const auto& [id, report] : input.reports) {
    const Broker* broker = input.image.broker(id);
    if (broker == nullptr || broker->epoch != report->epoch ||
        report->received + oldest_report < input.now)
      continue;
    Disks& disks = disks_[id] = std::move(before[id]);
    if (std::exchange(disks.report, report) != report) {
      const protocol::DescribeLogDirsResponse response = report->decode_log_dirs();
      balance::ClusterBuilder builder({.brokers = {{.id = id}}});
      builder.add_directories(id, response, report->directories);
      disks.directories = std::move(builder).finish({}).brokers.front().directories;
      disks.paths.clear();
      for (const auto& result : response.results) disks.paths.insert(result.log_dir);
    }
  }
  const auto brokers_whose_disks = [&](auto is) {
    std::set<BrokerId> found;
    const int limit = input.status.settings.max_disk_percent;
    for (const auto& [id, disks] : disks_) {
      if (std::ranges::all_of(disks.directories, [&](const auto& one) { return is(one, limit); }))
        found.insert(id);
    }
    return found;
  };
  // If every disk is past the limit, a broker that has not reported yet must not get all replicas.
  std::set<BrokerId> past_limit = brokers_whose_disks(balance::is_past_limit);
  orders.crowded = brokers_whose_disks(balance::is_crowded);
  if (past_limit.size() < disks_.size()) orders.crowded.merge(past_limit);
  for (const balance::Drain& drain : input.status.settings.drains) {
    const auto disks = disks_.find(drain.broker);
    if (drain.directory.empty() || disks == disks_.end() || disks->second.paths.empty()) continue;
    if (!disks->second.paths.contains(drain.directory)) orders.finished_drains.push_back(drain);
  }
}

/// A broker that sends no report receives nothing, because its disks may be full.
balance::Broker Balancer::broker_of(const Input& input, BrokerId id) const {
  const Broker* registered = input.image.broker(id);
  return {.id = id,
          .rack = registered == nullptr ? "" : registered->rack.value_or(""),
          .state = presence_.state_of(id, input.status.settings, input.now),
          .accepts = registered != nullptr && disks_.contains(id),
          .may_lead = registered != nullptr && has_healthy_disk(*registered),
          .has_lost_directory = presence_.has_lost_directory(id, input.status.settings, input.now),
          .awaits_report = awaits_report(input, id)};
}

/// Returns the moves that go on and can make progress.
std::vector<balance::Step> Balancer::review_moves(const Input& input, BalancerOrders& orders) {
  const auto& moves = input.status.state.moves;
  const auto has_ended = [&moves](const auto& one) { return !moves.contains(one.first); };
  std::erase_if(running_bytes_, has_ended);
  std::erase_if(target_unusable_since_, has_ended);
  std::vector<balance::Step> running;
  for (const auto& [key, move] : moves) {
    if (!is_running(input.image, key, move)) continue;
    const TopicPartition name{input.image.topic(key.first)->name, key.second};
    // Without a leader, a cancellation could remove the only replica that may be elected.
    if (input.image.partition(key.first, key.second)->leader == no_broker) continue;
    if (const std::string_view why = why_cancel(input, key, move); !why.empty()) {
      orders.cancellations.push_back(key);
      orders.notices.push_back(
          fmt::format("cancelling the move of {} to broker {}: {}", name, move.to, why));
      moved_.erase(key);
      continue;
    }
    const auto bytes = running_bytes_.find(key);
    running.push_back(
        {.partition = name,
         .transfer = {.from = move.from, .to = move.to, .reason = move.reason},
         .bytes = bytes == running_bytes_.end() ? balance::MoveQueue::small_bytes : bytes->second});
  }
  if (!orders.cancellations.empty()) {
    queue_ = {};
    next_plan_ = input.now + replan_interval;
  }
  return running;
}

std::string_view Balancer::why_cancel(const Input& input, const balance::PartitionKey& key,
                                      const balance::OwnMove& move) {
  const balance::Settings& settings = input.status.settings;
  const Partition& partition = *input.image.partition(key.first, key.second);
  if (input.status.mode != balance::Mode::on) return "the balancer is not on";
  if (settings.drains_broker(move.to)) return "that broker is being drained";
  if (move.reason == Reason::loss && partition.in_isr(move.from))
    return "the lost replica is in sync again";
  if (move.reason == Reason::drain &&
      std::ranges::count(settings.drains, move.from, &balance::Drain::broker) == 0) {
    return "the drain was cancelled";
  }
  if (move.reason > Reason::loss && settings.excludes(input.image.topic(key.first)->name))
    return "the topic is excluded";
  if (const auto disks = disks_.find(move.to); disks != disks_.end()) {
    for (const balance::Directory& directory : disks->second.directories) {
      if (directory.id == partition.directory_of(move.to) &&
          is_full(directory, settings.max_disk_percent)) {
        return "its disk is nearly full";
      }
    }
  }
  if (has_healthy_replica(input.image, partition, move.to)) {
    target_unusable_since_.erase(key);
    return {};
  }
  const Instant since = target_unusable_since_.try_emplace(key, input.now).first->second;
  return input.now >= since + settle_times_to_cancel * settings.settle
             ? "that broker or its disk is unavailable"
             : "";
}

/// A round needs current sizes, and any plan needs to know every disk that could take a replica.
bool Balancer::has_reports(const Input& input) const {
  const Instant began = round_began_.value_or(input.now);
  return std::ranges::all_of(input.status.agents, [&](BrokerId id) {
    if (!input.image.is_active(id)) return true;
    const auto disks = disks_.find(id);
    const bool is_current = disks != disks_.end() && (!input.status.state.has_round() ||
                                                      disks->second.report->received >= began);
    return is_current ||
           input.now >= std::max(began, presence_.since(id)) + longest_wait_for_report;
  });
}

/// Without its report, it is unknown whether a broker that has joined can take a share.
bool Balancer::awaits_report(const Input& input, BrokerId id) const {
  return input.status.state.receivers.ids.contains(id) && input.status.agents.contains(id) &&
         input.image.is_active(id) && !disks_.contains(id) && !MUTANT("W6");
}

bool Balancer::needs_plan(const Input& input) {
  const balance::Status& status = input.status;
  Situation situation{.settings = status.settings, .receivers = status.state.receivers};
  bool has_event = status.state.has_round() || !status.settings.drains.empty();
  for (const BrokerId id : presence_.brokers()) {
    const balance::Broker broker = broker_of(input, id);
    situation.brokers[id] = {broker.state, broker.accepts && broker.may_lead,
                             broker.has_lost_directory};
    const bool is_lost = broker.state == BrokerState::lost || status.state.lost.contains(id);
    const auto member = status.state.members.find(id);
    has_event |= member != status.state.members.end() && member->second == 0 &&
                 broker.state == BrokerState::live && !broker.rack.empty();
    has_event |= (is_lost || broker.has_lost_directory) && presence_.has_unavailable_replicas(id);
  }
  bool is_newly_full = false;
  for (const auto& [id, disks] : disks_) {
    for (const balance::Directory& directory : disks.directories) {
      if (!is_full(directory, status.settings.max_disk_percent)) continue;
      has_event = true;
      is_newly_full |= planned_full_.insert(directory.id).second;
    }
  }
  if (situation.receivers != planned_for_.receivers || !round_began_) {
    round_began_ = input.now;
    moved_.clear();
  }
  if (situation != planned_for_ || is_newly_full) {
    planned_for_ = std::move(situation);
    queue_ = {};
    next_plan_ = input.now;
  }
  if (!has_event && queue_.empty()) {
    planned_full_.clear();
    reported_obstacles_.clear();
  }
  return has_event && queue_.empty() && input.now >= next_plan_ && has_reports(input);
}

balance::Cluster Balancer::build_cluster(const Input& input) const {
  balance::Cluster cluster{.topics = topics_to_balance(input.image)};
  for (const BrokerId id : presence_.brokers()) cluster.brokers.push_back(broker_of(input, id));
  for (balance::Topic& topic : cluster.topics) {
    for (balance::Partition& partition : topic.partitions) {
      if (moved_.contains({topic.id, partition.index}))
        partition.hold = std::max(partition.hold, balance::Hold::moved);
    }
  }
  balance::ClusterBuilder builder(std::move(cluster));
  for (const auto& [id, disks] : disks_)
    builder.add_directories(id, disks.report->decode_log_dirs(), disks.report->directories);
  cluster = std::move(builder).finish(input.status);
  add_directory_facts(input.image, cluster);
  return cluster;
}

void Balancer::make_plan(const Input& input, bool is_idle, BalancerOrders& orders) {
  balance::Plan plan = balance::plan(build_cluster(input), input.status.current_goals());
  std::set<std::string> obstacles;
  for (const balance::Obstacle& obstacle : plan.obstacles) {
    if (obstacle.is_temporary() || !is_urgent(obstacle.goal)) continue;
    const std::string subject = fmt::format("{} {} {}", to_string(obstacle.goal),
                                            to_string(obstacle.cause), obstacle.broker);
    if (!reported_obstacles_.contains(subject)) orders.warnings.push_back(describe(obstacle));
    obstacles.insert(subject);
  }
  reported_obstacles_ = std::move(obstacles);
  if (!plan.moves.empty()) orders.notices.push_back(summarize(plan));
  const bool moves_directories = std::ranges::any_of(disks_, [&](const auto& one) {
    return input.image.is_active(one.first) && one.second.report->moves_directories;
  });
  const bool is_waiting =
      std::ranges::any_of(plan.obstacles, [](const balance::Obstacle& obstacle) {
        return obstacle.is_temporary() && !is_urgent(obstacle.goal);
      });
  const bool has_work = !plan.moves.empty() || !is_idle || moves_directories;
  if (input.status.state.has_round() && !has_work && !is_waiting) {
    orders.completed_round = input.status.state.receivers;
    orders.notices.emplace_back("the cluster is as even as it can be");
  }
  std::int64_t replicas = 0;
  for (const balance::BrokerLoad& load : plan.before) replicas += load.replicas;
  next_plan_ = input.now + (has_work || plan.is_waiting()
                                ? replan_interval + replicas * interval_per_replica / 10
                                : stalled_interval + replicas * interval_per_replica);
  queue_ = balance::MoveQueue(std::move(plan.moves));
}

/// Kafka's periodic check runs in every mode. It skips a broker that has only just returned, whose
/// address clients may not know yet. While the balancer is on, a settled broker does not wait for
/// it.
void Balancer::restore_leaders(const Input& input, BalancerOrders& orders) {
  if (!input.leader_check_interval) return;
  const Instant after_interval = input.now + *input.leader_check_interval;
  next_leader_check_ = next_leader_check_.value_or(after_interval);
  const bool is_check_due = input.now >= *next_leader_check_;
  if (!is_check_due && (!has_leaders_to_restore_ || input.status.mode != balance::Mode::on)) return;
  has_leaders_to_restore_ = false;
  const Duration least_uptime =
      std::min(input.status.settings.settle, *input.leader_check_interval);
  for (const auto& [id, topic] : input.image.topics) {
    for (const auto& [index, partition] : topic->partitions) {
      const BrokerId preferred = partition.replicas.front();
      if (partition.leader == preferred || partition.leader == no_broker ||
          is_reassigning(partition))
        continue;
      if (!has_healthy_replica(input.image, partition, preferred) ||
          input.status.settings.drains_broker(preferred))
        continue;
      has_leaders_to_restore_ = true;
      const bool is_ready =
          (is_check_due && presence_.since(preferred) + least_uptime <= input.now) ||
          presence_.state_of(preferred, input.status.settings, input.now) == BrokerState::live;
      if (is_ready && partition.in_isr(preferred)) orders.elections.push_back({topic->name, index});
      if (orders.elections.size() == most_elections) return;
    }
  }
  if (is_check_due) next_leader_check_ = after_interval;
}

}  // namespace cairn::metadata
