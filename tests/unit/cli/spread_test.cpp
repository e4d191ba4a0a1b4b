// SPDX-License-Identifier: Apache-2.0
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>

#include "src/cli/cluster/assignments.hpp"

namespace cairn::cli {
namespace {

using Replicas = std::vector<BrokerId>;

std::optional<std::vector<Replicas>> spread(std::vector<SpreadTarget> on,
                                            const std::vector<Replicas>& current,
                                            std::optional<std::size_t> factor) {
  Plan before;
  for (const Replicas& replicas : current)
    before[{"t", PartitionIndex(static_cast<int>(before.size()))}] = replicas;
  const auto after = plan_spread(before, std::move(on), factor);
  if (!after) return std::nullopt;
  std::vector<Replicas> placed;
  for (const auto& [id, replicas] : *after) placed.push_back(replicas);
  return placed;
}

Replicas on_brokers(std::initializer_list<int> ids) {
  Replicas out;
  for (const int id : ids) out.emplace_back(id);
  return out;
}

std::vector<SpreadTarget> targets(int count) {
  std::vector<SpreadTarget> out;
  for (int id = 1; id <= count; id++) out.push_back({BrokerId(id), std::nullopt});
  return out;
}

std::map<BrokerId, int> replicas_each(const std::vector<Replicas>& placed) {
  std::map<BrokerId, int> out;
  for (const auto& replicas : placed) {
    for (const auto id : replicas) out[id]++;
  }
  return out;
}

std::map<BrokerId, int> leaders_each(const std::vector<Replicas>& placed) {
  std::map<BrokerId, int> out;
  for (const auto& replicas : placed) out[replicas.front()]++;
  return out;
}

int moved(const std::vector<Replicas>& from, const std::vector<Replicas>& to) {
  int count = 0;
  for (std::size_t i = 0; i < from.size(); i++) {
    for (const auto id : to[i]) count += std::ranges::find(from[i], id) == from[i].end();
  }
  return count;
}

TEST(Spread, keeps_the_replica_count_of_each_partition) {
  const std::vector<Replicas> current = {on_brokers({1}), on_brokers({1, 2, 3}),
                                         on_brokers({1, 2})};
  const auto placed = spread(targets(4), current, std::nullopt).value();
  for (std::size_t i = 0; i < current.size(); ++i) EXPECT_EQ(placed[i].size(), current[i].size());
}

TEST(Spread, leaves_an_even_topic_as_it_is) {
  const std::vector<Replicas> current = {on_brokers({1, 2, 3}), on_brokers({2, 3, 1}),
                                         on_brokers({3, 1, 2})};
  EXPECT_EQ(spread(targets(3), current, 3).value(), current);
}

TEST(Spread, moves_to_a_new_broker_only_its_share) {
  std::vector<Replicas> current;
  for (int i = 0; i < 4; i++) {
    current.insert(current.end(),
                   {on_brokers({1, 2, 3}), on_brokers({2, 3, 1}), on_brokers({3, 1, 2})});
  }
  const auto placed = spread(targets(4), current, 3).value();
  for (const auto& [id, count] : replicas_each(placed)) EXPECT_EQ(count, 9) << id.value();
  for (const auto& [id, count] : leaders_each(placed)) EXPECT_EQ(count, 3) << id.value();
  EXPECT_EQ(moved(current, placed), 9);
}

TEST(Spread, empties_a_broker_that_is_no_target) {
  const std::vector<Replicas> current = {on_brokers({4, 1}), on_brokers({1, 4}),
                                         on_brokers({2, 3})};
  const auto placed = spread(targets(3), current, 2).value();
  for (const auto& replicas : placed) {
    EXPECT_THAT(replicas, ::testing::Not(::testing::Contains(BrokerId(4))));
  }
  EXPECT_EQ(moved(current, placed), 2);
}

TEST(Spread, changes_the_replication_factor) {
  const std::vector<Replicas> current = {on_brokers({1}), on_brokers({1}), on_brokers({1})};
  const auto wider = spread(targets(3), current, 3).value();
  for (const auto& [id, count] : leaders_each(wider)) EXPECT_EQ(count, 1) << id.value();
  const auto narrower = spread(targets(3), wider, 1).value();
  for (const auto& [id, count] : replicas_each(narrower)) EXPECT_EQ(count, 1) << id.value();
}

TEST(Spread, puts_replicas_on_as_many_racks_as_there_are) {
  const std::vector<SpreadTarget> racked = {
      {BrokerId(1), "a"}, {BrokerId(2), "a"}, {BrokerId(3), "b"}, {BrokerId(4), "b"}};
  const std::vector<Replicas> current(8, on_brokers({1, 2}));
  const auto placed = spread(racked, current, 2).value();
  for (const auto& replicas : placed) {
    EXPECT_NE(replicas[0] <= BrokerId(2), replicas[1] <= BrokerId(2));
  }
  for (const auto& [id, count] : replicas_each(placed)) EXPECT_EQ(count, 4) << id.value();
  for (const auto& [id, count] : leaders_each(placed)) EXPECT_EQ(count, 2) << id.value();
}

TEST(Spread, does_not_gather_small_topics_on_few_brokers) {
  for (const int broker : {1, 9}) {
    Plan before;
    for (int topic = 0; topic < 6; topic++)
      before[{std::to_string(topic), PartitionIndex(0)}] = on_brokers({broker});
    const Plan after = plan_spread(before, targets(3), 1).value();
    std::vector<Replicas> all;
    for (const auto& [id, replicas] : after) all.push_back(replicas);
    for (const auto& [id, count] : replicas_each(all)) EXPECT_EQ(count, 2) << id.value();
  }
}

TEST(Spread, refuses_fewer_brokers_than_replicas) {
  EXPECT_FALSE(spread(targets(2), {on_brokers({1})}, 3));
  EXPECT_FALSE(spread({}, {on_brokers({1})}, 1));
}

TEST(Spread, is_even_whatever_it_begins_with) {
  Random random(7);
  for (int round = 0; round < 300; round++) {
    const int count = static_cast<int>(random.between(1, 8));
    const auto factor = static_cast<std::size_t>(random.between(1, count));
    std::vector<Replicas> current(static_cast<std::size_t>(random.between(1, 30)));
    for (auto& replicas : current) {
      const auto size = random.between(1, 4);
      std::set<BrokerId> ids;
      for (int i = 0; i < size; i++) ids.emplace(static_cast<std::int32_t>(random.between(1, 10)));
      replicas.assign(ids.begin(), ids.end());
    }
    const auto placed = spread(targets(count), current, factor).value();
    const auto each = replicas_each(placed);
    const auto leaders = leaders_each(placed);
    int least = 1000;
    int most = 0;
    int fewest = 1000;
    int greatest = 0;
    for (int id = 1; id <= count; id++) {
      const int replicas = each.contains(BrokerId(id)) ? each.at(BrokerId(id)) : 0;
      const int leads = leaders.contains(BrokerId(id)) ? leaders.at(BrokerId(id)) : 0;
      least = std::min(least, replicas);
      most = std::max(most, replicas);
      fewest = std::min(fewest, leads);
      greatest = std::max(greatest, leads);
    }
    EXPECT_LE(most - least, 1) << round;
    EXPECT_LE(greatest - fewest, 1) << round;
    for (const auto& replicas : placed) {
      EXPECT_EQ(std::set<BrokerId>(replicas.begin(), replicas.end()).size(), factor) << round;
    }
  }
}

}  // namespace
}  // namespace cairn::cli
