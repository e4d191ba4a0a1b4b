// SPDX-License-Identifier: Apache-2.0
#include "cluster_plan.hpp"

#include <fmt/format.h>

namespace cairn::simulation {
namespace {

/// Three to five nodes: who decides and who stores may be the same or not.
std::vector<Roles> draw_roles(Random& random) {
  switch (random.below(10)) {
    case 0:
      return roles_of(0, 1, 3);
    case 1:
      return roles_of(0, 1, 4);
    case 2:
      return roles_of(0, 3, 2);
    case 3:
      return roles_of(3, 0, 1);
    case 4:
      return roles_of(3, 0, 2);
    case 5:
      return roles_of(5, 0, 0);
    default:
      return roles_of(3, 0, 0);
  }
}

/// A separate controller can elect a leader while only the faulty broker runs.
std::vector<Roles> draw_roles_with_three_brokers(Random& random) {
  const std::uint64_t drawn = random.below(20);
  if (drawn < 9) return roles_of(3, 0, 0);
  if (drawn < 16) return roles_of(0, 1, 3);
  if (drawn < 18) return roles_of(3, 0, 1);
  return drawn == 18 ? roles_of(0, 1, 4) : roles_of(0, 3, 3);
}

void draw_topics(Random& random, ClusterPlan& plan) {
  const auto plain = random.between(1, 2);
  const bool short_segments = random.chance(0.5);
  const bool fine_index = random.chance(0.3);
  for (std::int64_t i = 0; i < plain; ++i) {
    const std::string name = fmt::format("topic-{}", i);
    TopicPlan& topic = plan.topics[name];
    topic.partitions = static_cast<std::int32_t>(random.between(1, 3));
    if (short_segments) topic.configs["segment.ms"] = "5000";
    if (fine_index) topic.configs["index.interval.bytes"] = "1";
    if (random.chance(0.25)) plan.growing.push_back(name);
  }
  if (random.chance(0.3)) plan.topics["trimmed"] = draw_trimmed_topic(random);
  if (random.chance(0.3)) {
    plan.topics["passing"] = {.kind = TopicKind::passing,
                              .partitions = static_cast<std::int32_t>(random.between(1, 2)),
                              .configs = {}};
  }
  if (random.chance(0.25)) plan.topics["compacted"] = draw_compacted_topic(random);
  for (auto& [name, topic] : plan.topics) topic.replication_factor = plan.replication_factor;
}

void draw_settings(Random& random, ClusterPlan& plan) {
  auto& settings = plan.settings;
  const bool strict = plan.replication_factor > 2 || random.chance(0.5);
  const std::string factor = fmt::format("{}", plan.replication_factor);
  settings["default.replication.factor"] = factor;
  settings["offsets.topic.replication.factor"] = factor;
  settings["offsets.topic.num.partitions"] = "2";
  settings["connections.max.idle.ms"] = "10000";
  settings["min.insync.replicas"] = strict ? "2" : "1";
  if (random.chance(0.5)) settings["replica.lag.time.max.ms"] = "3000";
  if (random.chance(0.3)) settings["replica.fetch.max.bytes"] = "200";
  if (random.chance(0.3)) settings["num.replica.fetchers"] = "2";
  if (random.chance(0.3)) settings["max.incremental.fetch.session.cache.slots"] = "1";
  if (random.chance(0.5)) settings["offsets.load.buffer.size"] = "1";  // so that it takes long
  if (random.chance(0.3)) settings["leader.imbalance.check.interval.seconds"] = "5";
  if (random.chance(0.3)) {
    settings["metadata.log.max.record.bytes.between.snapshots"] = "2000";
    settings["metadata.max.retention.bytes"] = "4000";
  }
  if (random.chance(0.3)) {
    settings["log.flush.offset.checkpoint.interval.ms"] = "2000";
    settings["log.flush.start.offset.checkpoint.interval.ms"] = "3000";
    settings["log.initial.task.delay.ms"] = "1000";
  }
}

void draw_faults(Random& random, ClusterFaults& faults) {
  for (bool* fault : {&faults.kills, &faults.crashes, &faults.stops, &faults.pauses, &faults.cuts,
                      &faults.resets, &faults.slow}) {
    *fault = random.chance(0.5);
  }
  for (bool* fault :
       {&faults.all_at_once, &faults.one_way, &faults.splits, &faults.delays, &faults.torn_frames,
        &faults.half_open, &faults.full, &faults.errors, &faults.clock}) {
    *fault = random.chance(0.3);
  }
}

/// Kafka's own default, for the whole cluster or for its topics. Then min.insync.replicas - 1
/// brokers may stop uncleanly at a time: one. Whether its memory was lost Kafka does not ask, and
/// on a full or failing disk any stop is unclean.
void leave_flushes_to_the_system(Random& random, ClusterPlan& plan) {
  static constexpr const char* never = "9223372036854775807";
  plan.unflushed = true;
  plan.faults.all_at_once = plan.faults.full = plan.faults.errors = false;
  if (random.chance(0.5)) {
    plan.settings["log.flush.interval.messages"] = never;
  } else {
    for (auto& [name, topic] : plan.topics) topic.configs["flush.messages"] = never;
  }
}

ClusterPlan draw_plan_for(Random& random, std::vector<Roles> roles) {
  ClusterPlan plan;
  plan.roles = std::move(roles);
  plan.replication_factor = static_cast<std::int16_t>(std::min(3, plan.brokers()));
  draw_topics(random, plan);
  draw_settings(random, plan);
  const auto producers = random.between(1, 2);
  for (std::int64_t i = 0; i < producers; ++i) plan.producers.push_back(random.chance(0.7));
  plan.consumers = static_cast<int>(random.between(0, 2));
  plan.cooperative = random.chance(0.3);
  plan.elections = random.chance(0.3);
  plan.reassignments = random.chance(0.4);
  static constexpr int paces[] = {300, 1000, 3000};  // ms
  plan.longest_quiet = std::chrono::milliseconds(paces[random.below(std::size(paces))]);
  draw_faults(random, plan.faults);
  return plan;
}

void draw_losses(Random& random, ClusterPlan& plan) {
  plan.elr = random.chance(0.5);
  // What two have acknowledged outlives one disk. A voter would lose its vote with it.
  const bool may_lose = plan.elr && plan.settings.at("min.insync.replicas") == "2";
  plan.faults.lost_disks =
      may_lose && std::ranges::count(plan.roles, Roles::broker) > 0 && random.chance(0.7);
  if (may_lose && random.chance(0.4)) leave_flushes_to_the_system(random, plan);
}

void draw_faulty_disk(Random& random, ClusterPlan& plan) {
  const bool has_sole_controller = plan.size() - plan.brokers() == 1;
  plan.faulty_disk = static_cast<int>(random.between(has_sole_controller ? 2 : 1, plan.size()));
  plan.elr = random.chance(0.85);
  plan.faults.slow = plan.faults.full = plan.faults.errors = false;  // these hit any node
  plan.longest_quiet = std::min<Duration>(plan.longest_quiet, std::chrono::seconds(1));
  plan.consumers = std::max(plan.consumers, 1);
  if (random.chance(0.4)) {
    plan.topics["compacted"] = draw_compacted_topic(random);
    plan.topics["compacted"].replication_factor = plan.replication_factor;
  }
  // With a short limit, a bad disk would leave the ISRs without being detected.
  plan.settings.erase("replica.lag.time.max.ms");
  plan.settings["cairn.log.scrub.interval.ms"] = fmt::format("{}", random.between(2'000, 10'000));
  plan.settings["log.initial.task.delay.ms"] = "1000";
  plan.settings["log.cleaner.backoff.ms"] = "2000";
}

}  // namespace

ClusterPlan draw_cluster_plan(Random& random) {
  ClusterPlan plan = draw_plan_for(random, draw_roles(random));
  draw_losses(random, plan);
  return plan;
}

ClusterPlan draw_balancer_plan(Random& random) {
  const std::vector<Roles> layouts[] = {roles_of(3, 0, 1), roles_of(3, 0, 2), roles_of(0, 1, 4)};
  ClusterPlan plan = draw_plan_for(random, layouts[random.below(std::size(layouts))]);
  random.chance(0.25) ? draw_faulty_disk(random, plan) : draw_losses(random, plan);
  plan.balances = true;
  plan.has_late_broker = plan.faulty_disk == 0 && random.chance(0.7);
  plan.racks = random.chance(0.4) ? static_cast<int>(random.between(2, 3)) : 0;
  plan.topics.at("topic-0").partitions = static_cast<std::int32_t>(random.between(4, 8));
  auto& settings = plan.settings;
  settings["cairn.balancer.settle.ms"] = fmt::format("{}", random.between(100, 1'500));
  settings["cairn.balancer.repair.delay.ms"] = fmt::format("{}", random.between(1'000, 6'000));
  if (random.chance(0.5)) {  // so that faults strike during a copy
    settings["cairn.balancer.min.bytes.per.second"] = "2000";
    settings["cairn.balancer.max.bytes.per.second"] = "4000";
    settings["replica.fetch.max.bytes"] = "200";
  }
  return plan;
}

ClusterPlan draw_faulty_disk_plan(Random& random) {
  ClusterPlan plan = draw_plan_for(random, draw_roles_with_three_brokers(random));
  draw_faulty_disk(random, plan);
  return plan;
}

int ClusterPlan::brokers() const {
  return static_cast<int>(
      std::ranges::count_if(roles, [](Roles one) { return one != Roles::controller; }));
}

std::vector<TopicPartition> ClusterPlan::partitions() const {
  std::vector<TopicPartition> all;
  for (const auto& [name, topic] : topics) {
    for (std::int32_t i = 0; i < topic.partitions; ++i) all.push_back({name, PartitionIndex(i)});
  }
  return all;
}

std::vector<TopicPartition> ClusterPlan::partitions_of(TopicKind kind) const {
  std::vector<TopicPartition> all = partitions();
  std::erase_if(all, [&](const TopicPartition& of) { return topics.at(of.topic).kind != kind; });
  return all;
}

std::vector<TopicPartition> ClusterPlan::lasting_partitions() const {
  std::vector<TopicPartition> all = partitions();
  std::erase_if(all, [&](const TopicPartition& of) {
    return topics.at(of.topic).kind == TopicKind::passing;
  });
  return all;
}

std::string ClusterPlan::words() const {
  std::string text;
  for (const Roles role : roles) {
    text += role == Roles::combined ? "*" : role == Roles::controller ? "c" : "b";
  }
  text += fmt::format(" {} partitions, {} producers ({} idempotent), {} consumers;",
                      partitions().size(), producers.size(), std::ranges::count(producers, true),
                      consumers);
  for (const auto& [on, name] : {std::pair(faults.kills, " kills"),
                                 {faults.crashes, " power"},
                                 {faults.all_at_once, " all at once"},
                                 {faults.stops, " stops"},
                                 {faults.pauses, " pauses"},
                                 {faults.cuts, " cuts"},
                                 {faults.one_way, " one way"},
                                 {faults.splits, " splits"},
                                 {faults.delays, " delays"},
                                 {faults.resets, " resets"},
                                 {faults.torn_frames, " torn frames"},
                                 {faults.half_open, " half-open"},
                                 {faults.slow, " slow disk"},
                                 {faults.full, " full disk"},
                                 {faults.errors, " I/O errors"},
                                 {faults.clock, " clock steps"},
                                 {faults.lost_disks, " lost disks"},
                                 {!elr, " without ELR"},
                                 {unflushed, " without flushes"},
                                 {elections, " elections"},
                                 {reassignments, " reassignments"},
                                 {has_late_broker, " late broker"},
                                 {racks > 0, " racks"},
                                 {topics.contains("trimmed"), " trimming"},
                                 {topics.contains("passing"), " re-creation"},
                                 {topics.contains("compacted"), " compaction"},
                                 {!growing.empty(), " growth"}}) {
    if (on) text += name;
  }
  return text;
}

}  // namespace cairn::simulation
