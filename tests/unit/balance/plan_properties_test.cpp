// SPDX-License-Identifier: Apache-2.0
// Random clusters, from fixed seeds. CAIRN_SEEDS sets how many.
#include <gtest/gtest.h>

#include <cairn/balance/move_queue.hpp>
#include <cairn/base/random.hpp>
#include <cairn/base/text.hpp>

#include "clusters.hpp"

namespace cairn::balance::testing {
namespace {

std::uint64_t seed_count() {
  const char* given = std::getenv("CAIRN_SEEDS");
  return text::number<std::uint64_t>(given == nullptr ? "" : given).value_or(600);
}

/// The last broker is empty. Disks differ, and some are nearly full.
Cluster random_cluster(Random& random) {
  Cluster cluster;
  const auto count = static_cast<int>(random.between(2, 9));
  const auto racks = random.between(1, 4);
  const std::int64_t disk = random.chance(0.3) ? 40 * gib : 1'000 * gib;
  for (int i = 0; i < count; ++i) {
    add_broker(cluster, std::to_string(i % racks), disk * random.between(1, 2));
    if (random.chance(0.2))
      cluster.brokers.back().directories.push_back({.path = "/b", .total_bytes = disk});
  }
  for (auto topic = random.between(1, 8); topic > 0; --topic) {
    const auto factor = static_cast<std::size_t>(random.between(1, std::min(3, count - 1)));
    const std::int64_t largest = random.chance(0.2) ? 0 : random.between(1, 4'000) * mib;
    for (auto partitions = random.between(1, 12); partitions > 0; --partitions) {
      std::vector<int> ids;
      for (int id = 1; id < count; ++id) ids.push_back(id);
      std::ranges::shuffle(ids, random);
      ids.resize(factor);
      add_partition(cluster, std::to_string(topic), ids, largest / random.between(1, 10));
    }
  }
  return cluster;
}

void add_faults(Random& random, Cluster& cluster) {
  if (random.chance(0.3)) cluster.brokers.front().is_drained = true;
  if (random.chance(0.3)) broker(cluster, 2).state = BrokerState::lost;
}

std::size_t live_racks(Cluster& cluster, const std::vector<BrokerId>& replicas) {
  std::set<std::string> racks;
  for (const BrokerId id : replicas) {
    if (broker(cluster, id.value()).state != BrokerState::lost)
      racks.insert(broker(cluster, id.value()).rack);
  }
  return racks.size();
}

std::vector<BrokerId> brokers_of(const Partition& partition) {
  std::vector<BrokerId> ids;
  for (const Replica& replica : partition.replicas) ids.push_back(replica.broker);
  return ids;
}

/// Runs plans step by step, as the controller does, and checks each step.
class Execution {
 public:
  explicit Execution(Cluster start) : cluster(std::move(start)) {}

  /// Starts at most `most` batches of steps. Returns whether the plan had any move.
  bool run(const Goals& goals, Hold hold_after_move, std::size_t most = SIZE_MAX) {
    const Plan made = plan(cluster, goals);
    for (std::size_t i = 0; i < made.before.size(); ++i) {
      EXPECT_LE(made.after[i].disk_percent, std::max(made.before[i].disk_percent.value(), 80.0));
    }
    MoveQueue queue(made.moves);
    const auto find = [this](const TopicPartition& id) {
      return PartitionState{brokers_of(partition_of(cluster, id))};
    };
    for (; !queue.empty() && most > 0; --most) {
      for (const Step& step : queue.next(find, {})) take(step, hold_after_move);
    }
    if (most > 0)
      apply(cluster, Plan{.moves = {},
                          .directory_moves = made.directory_moves,
                          .obstacles = {},
                          .before = {},
                          .after = {}});
    return !made.empty();
  }

  Cluster cluster;
  std::size_t reversals = 0;

 private:
  void take(const Step& step, Hold hold) {
    EXPECT_EQ(std::set(step.to.begin(), step.to.end()).size(), step.from.size());
    EXPECT_GE(live_racks(cluster, step.to), live_racks(cluster, step.from));
    apply(cluster, Move{.partition = step.partition, .to = step.to, .transfers = {step.transfer}});
    if (step.transfer.to == no_broker) return;
    const Broker& target = broker(cluster, step.transfer.to.value());
    EXPECT_TRUE(!target.is_drained && target.state == BrokerState::live);
    reversals += left_.count({step.partition, step.transfer.to});
    left_.emplace(step.partition, step.transfer.from);
    partition_of(cluster, step.partition).hold = hold;
  }

  std::set<std::pair<TopicPartition, BrokerId>> left_;
};

TEST(PlanProperties, a_round_converges_and_reverses_no_move) {
  for (std::uint64_t seed = 0; seed < seed_count() && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Execution execution(random_cluster(random));
    add_faults(random, execution.cluster);
    int plans = 0;
    while (plans < 10 && execution.run(even_all, Hold::moved)) ++plans;
    EXPECT_LT(plans, 10);
    EXPECT_EQ(execution.reversals, 0u);
  }
}

TEST(PlanProperties, a_join_reverses_no_move_although_each_batch_has_a_new_controller) {
  for (std::uint64_t seed = 0; seed < seed_count() && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Execution execution(random_cluster(random));
    const Goals goals{.receivers = {.ids = {execution.cluster.brokers.back().id}},
                      .max_disk_percent = 100};
    int plans = 0;
    while (plans < 200 && execution.run(goals, Hold::none, 1)) ++plans;
    EXPECT_LT(plans, 200);
    EXPECT_EQ(execution.reversals, 0u);
  }
}

TEST(PlanProperties, with_enough_room_one_plan_leaves_nothing_for_the_next) {
  for (std::uint64_t seed = 0; seed < seed_count() && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Execution execution(random_cluster(random));
    for (Broker& one : execution.cluster.brokers)
      one.directories = {{.path = "/a", .total_bytes = 1'000 * gib}};
    add_faults(random, execution.cluster);
    Goals goals = even_all;
    goals.tolerates = true;
    execution.run(goals, Hold::none);
    EXPECT_FALSE(execution.run(goals, Hold::none));
  }
}

TEST(PlanProperties, without_racks_the_counts_differ_by_at_most_one) {
  for (std::uint64_t seed = 0; seed < seed_count() && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Cluster cluster = random_cluster(random);
    for (Broker& one : cluster.brokers) one = {.id = one.id, .directories = {{.path = "/a"}}};
    const Plan made = plan(cluster, even_all);
    const auto [least, most] = std::ranges::minmax(column(made.after, &BrokerLoad::replicas));
    EXPECT_LE(most - least, 1);
    apply(cluster, made);
    for (const Topic& topic : cluster.topics) {
      const auto counts =
          column(plan({cluster.brokers, {topic}}, {}).before, &BrokerLoad::replicas);
      EXPECT_LE(std::ranges::max(counts) - std::ranges::min(counts), 1);
    }
  }
}

}  // namespace
}  // namespace cairn::balance::testing
