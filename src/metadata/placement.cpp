// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/balance/plan.hpp>
#include <cairn/metadata/placement.hpp>

namespace cairn::metadata {
namespace {

std::vector<balance::Broker> brokers_to_place_on(std::vector<UsableBroker> usable,
                                                 const BrokerLoads& loads) {
  const bool has_room = std::ranges::any_of(usable, [&](const UsableBroker& one) {
    return !one.fenced && !loads.crowded.contains(one.id);
  });
  std::vector<balance::Broker> brokers;
  for (UsableBroker& one : usable) {
    const auto found = loads.counts.find(one.id);
    const BrokerLoads::Counts counts =
        found == loads.counts.end() ? BrokerLoads::Counts() : found->second;
    brokers.push_back(
        {.id = one.id,
         .rack = std::move(one.rack).value_or(""),
         .state = one.fenced ? balance::BrokerState::down : balance::BrokerState::live,
         .is_last_resort = one.fenced || (has_room && loads.crowded.contains(one.id)),
         .other_replicas = counts.replicas,
         .other_leaders = counts.leaders});
  }
  return brokers;
}

/// New topics tend to be the busy ones, so a broker that is far behind, such as a new one, must not
/// get them all. Its deficit counts only often enough for it to get about twice its `share`.
void limit_catching_up(std::vector<balance::Broker>& brokers, std::int64_t balance::Broker::* count,
                       double share, Random& random) {
  constexpr std::int64_t far_behind = 8;
  std::vector<std::int64_t> counts(brokers.size());
  std::ranges::transform(brokers, counts.begin(), count);
  std::ranges::nth_element(counts, counts.begin() + std::ssize(counts) / 2);
  const std::int64_t median = counts[counts.size() / 2];
  for (balance::Broker& broker : brokers) {
    if (broker.*count + far_behind < median && !random.chance(2 * share)) broker.*count = median;
  }
}

/// A request may create thousands of small topics, so each is planned on the few brokers of each
/// rack that it could use.
void keep_least_loaded(std::vector<balance::Broker>& brokers, std::size_t per_rack,
                       Random& random) {
  std::ranges::shuffle(brokers, random);
  std::ranges::sort(brokers, {}, [](const balance::Broker& one) {
    return std::tuple(one.state, one.is_last_resort, one.other_replicas);
  });
  std::map<std::string, std::size_t> kept;
  std::erase_if(brokers, [&](const balance::Broker& one) { return ++kept[one.rack] > per_rack; });
}

void add_existing(const Topic& growing, balance::Cluster& cluster) {
  BrokerLoads own;
  for (const auto& [index, partition] : growing.partitions) {
    balance::Partition held{.index = index, .hold = balance::Hold::excluded};
    for (const BrokerId id : partition.replicas) held.replicas.push_back({.broker = id});
    cluster.topics.front().partitions.push_back(std::move(held));
    own.add(partition.replicas);
  }
  for (balance::Broker& broker : cluster.brokers) {
    broker.other_replicas =
        std::max<std::int64_t>(broker.other_replicas - own.counts[broker.id].replicas, 0);
    broker.other_leaders =
        std::max<std::int64_t>(broker.other_leaders - own.counts[broker.id].leaders, 0);
  }
}

/// New partitions are interchangeable. As in Kafka, neighbors get different leaders, so a client
/// that uses a range of the partitions uses all brokers.
std::vector<Assignment> with_leaders_in_turn(std::vector<Assignment> assignments) {
  std::map<BrokerId, std::pair<std::size_t, std::size_t>>
      turns;  // its round, and its place in each
  std::map<std::pair<std::size_t, std::size_t>, Assignment> ordered;
  for (Assignment& replicas : assignments) {
    auto& turn = turns.try_emplace(replicas.at(0), 0, turns.size()).first->second;
    ordered.emplace(turn, std::move(replicas));
    ++turn.first;
  }
  assignments.clear();
  for (auto& [turn, replicas] : ordered) assignments.push_back(std::move(replicas));
  return assignments;
}

}  // namespace

void BrokerLoads::add(const Assignment& replicas, int times) {
  for (const BrokerId id : replicas) counts[id].replicas += times;
  if (!replicas.empty()) counts[replicas.front()].leaders += times;
}

void BrokerLoads::update(const Image& before, const Image& after) {
  using Topics = decltype(Image::topics);
  using Partitions = decltype(Topic::partitions);
  const Partitions none;
  Topics::difference(
      before.topics, after.topics, [&](const Topics::Entry* was, const Topics::Entry* is) {
        Partitions::difference(was == nullptr ? none : was->second->partitions,
                               is == nullptr ? none : is->second->partitions,
                               [this](const Partitions::Entry* old, const Partitions::Entry* now) {
                                 if (old != nullptr) add(old->second.replicas, -1);
                                 if (now != nullptr) add(now->second.replicas);
                               });
      });
}

Result<std::vector<Assignment>> place(std::vector<UsableBroker> brokers, std::int32_t count,
                                      std::int16_t replication_factor, Random& random,
                                      const BrokerLoads& loads, const Topic* growing) {
  const auto factor = static_cast<std::size_t>(replication_factor);
  if (replication_factor <= 0 || factor > brokers.size()) {
    return fail(ErrorCode::invalid_replication_factor,
                "too few brokers for the replication factor");
  }
  if (std::ranges::all_of(brokers, &UsableBroker::fenced)) {
    return fail(ErrorCode::invalid_replication_factor, "all brokers are fenced");
  }
  balance::Cluster cluster{.brokers = brokers_to_place_on(std::move(brokers), loads),
                           .topics = {{}}};
  if (growing == nullptr) {
    const double share = count / static_cast<double>(cluster.brokers.size());
    limit_catching_up(cluster.brokers, &balance::Broker::other_leaders, share, random);
    limit_catching_up(cluster.brokers, &balance::Broker::other_replicas, share * replication_factor,
                      random);
    keep_least_loaded(cluster.brokers, static_cast<std::size_t>(count) * factor, random);
  } else {
    add_existing(*growing, cluster);
  }
  const std::int32_t first = growing == nullptr ? 0 : growing->partition_count();
  for (std::int32_t i = 0; i < count; ++i)
    cluster.topics.front().partitions.push_back({.index = PartitionIndex(first + i)});
  balance::Plan plan = balance::plan(cluster, {.replication_factor = factor, .seed = random()});
  std::vector<Assignment> assignments(static_cast<std::size_t>(count));
  for (balance::Move& move : plan.moves) {
    assignments.at(static_cast<std::size_t>(move.partition.partition.value() - first)) =
        std::move(move.to);
  }
  return with_leaders_in_turn(std::move(assignments));
}

}  // namespace cairn::metadata
