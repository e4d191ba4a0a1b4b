// SPDX-License-Identifier: Apache-2.0
// Turns the balancer's orders into records. The image may have changed since they were given.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/metadata/balancer.hpp>
#include <cairn/metadata/partitions.hpp>
#include <cairn/metadata/reassignments.hpp>

#include "new_records.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// Without this, a broker with several directories chooses the one with the fewest logs.
void choose_directory(const Image& image, const balance::Transfer& transfer, Record& record) {
  auto& change = std::get<protocol::PartitionChangeRecord>(record.body);
  const Broker* broker = image.broker(transfer.to);
  if (broker == nullptr || !change.directories || !change.replicas) return;
  const auto has = [&](const std::vector<DirectoryId>& ids) {
    return std::ranges::count(ids, transfer.directory) > 0;
  };
  if (!has(broker->log_dirs) || (broker->cordoned_log_dirs && has(*broker->cordoned_log_dirs)))
    return;
  const auto position =
      std::ranges::find(*change.replicas, transfer.to.value()) - change.replicas->begin();
  change.directories->at(static_cast<std::size_t>(position)) = transfer.directory;
}

/// A broker that gives up replicas gets a new share when it is whole again.
void note_departure(const Image& image, const balance::Settings& settings,
                    const balance::Transfer& transfer, balance::State& state) {
  if (transfer.reason == balance::Reason::drain && settings.drains_broker(transfer.from)) {
    state.members.erase(transfer.from);
  }
  if (transfer.reason != balance::Reason::loss || image.broker(transfer.from) == nullptr) return;
  const bool is_active = image.is_active(transfer.from);
  state.members[transfer.from] = is_active ? image.broker(transfer.from)->log_dirs.size() : 0;
  if (!is_active) state.lost.insert(transfer.from);
}

std::optional<Record> start_step(const Image& image, const config::ServerConfig& server,
                                 const balance::Settings& settings, const balance::Step& step,
                                 balance::State& state) {
  const Topic* topic = image.topic(step.partition.topic);
  const Partition* partition =
      topic == nullptr ? nullptr : topic->partition(step.partition.partition);
  if (partition == nullptr || partition->replicas != step.from || is_reassigning(*partition))
    return std::nullopt;
  const balance::Transfer& transfer = step.transfer;
  const balance::PartitionKey key(topic->id, step.partition.partition);
  if (!is_urgent(transfer.reason) && state.is_manual(key)) return std::nullopt;
  if (transfer.to != no_broker && !image.is_active(transfer.to)) return std::nullopt;
  const bool has_returned =
      transfer.reason == balance::Reason::loss && image.is_active(transfer.from) &&
      image.broker(transfer.from)->has_directory(partition->directory_of(transfer.from));
  if (has_returned) return std::nullopt;
  std::optional<Record> record = reassign_partition(image, server, *topic, key.second, step.to);
  if (!record || transfer.to == no_broker) return record;
  choose_directory(image, transfer, *record);
  state.moves[key] = {transfer.from, transfer.to, transfer.reason};
  note_departure(image, settings, transfer, state);
  return record;
}

void update_members(const Image& image, const BalancerOrders& orders, balance::State& state) {
  if (orders.completed_round == state.receivers) {
    // A broker that was lost before it got its share gets it after its return.
    for (const BrokerId id : state.receivers.ids) {
      if (!image.is_active(id)) state.members[id] = 0;
    }
    state.end_round();
  }
  state.lost.insert(orders.lost.begin(), orders.lost.end());
  const std::set<BrokerId> emptied = state.emptied();
  std::erase_if(state.lost, [&](BrokerId id) {
    return image.broker(id) == nullptr || image.is_active(id) ||
           (orders.restarts_repair_delay && !emptied.contains(id));
  });
  for (const BrokerId id : orders.recovered) state.members.erase(id);
}

Record end_drains(const Image& image, const balance::Settings& settings,
                  const std::vector<balance::Drain>& finished, balance::State& state) {
  std::vector<std::string> remaining;
  for (const balance::Drain& drain : settings.drains) {
    const Broker* broker = image.broker(drain.broker);
    if (broker == nullptr || std::ranges::count(finished, drain) == 0) {
      remaining.push_back(drain.text());
    } else {
      state.members[drain.broker] = broker->log_dirs.size();
    }
  }
  return config_record({ResourceType::broker, ""}, balance::drain_key,
                       fmt::format("{}", fmt::join(remaining, ",")));
}

}  // namespace

bool is_running(const Image& image, const balance::PartitionKey& key,
                const balance::OwnMove& move) {
  const Partition* partition = image.partition(key.first, key.second);
  return partition != nullptr && partition->adding_replicas == std::vector{move.to};
}

std::vector<Record> carry_out(const Image& image, const config::ServerConfig& server,
                              const balance::Status& status, const BalancerOrders& orders) {
  balance::State state = status.state;
  std::vector<Record> changes;
  std::erase_if(state.moves,
                [&](const auto& one) { return !is_running(image, one.first, one.second); });
  for (const balance::PartitionKey& key : orders.cancellations) {
    const auto move = state.moves.find(key);
    if (move == state.moves.end()) continue;
    const Partition& partition = *image.partition(key.first, key.second);
    if (partition.leader == no_broker || partition.in_isr(move->second.to)) continue;
    if (auto record =
            reassign_partition(image, server, *image.topic(key.first), key.second, std::nullopt)) {
      changes.push_back(*std::move(record));
      state.moves.erase(move);
    }
  }
  if (status.mode == balance::Mode::on) {
    update_members(image, orders, state);
    if (!orders.finished_drains.empty())
      changes.push_back(end_drains(image, status.settings, orders.finished_drains, state));
    note_events(image, status.settings, state);
    if (state.has_round()) {
      state.settling = orders.settling;
      state.unreported = orders.unreported;
    }
    for (const balance::Step& step : orders.steps) {
      // The list of moves is one configuration value, which holds at most 32,767 bytes.
      if (state.moves.size() >= 2 * balance::MoveQueue::most_running) break;
      if (auto record = start_step(image, server, status.settings, step, state))
        changes.push_back(*std::move(record));
    }
  }
  // The state comes first, so that no broker sees a move without its pace.
  std::vector<Record> records = state_records(image, state);
  std::ranges::move(changes, std::back_inserter(records));
  return records;
}

std::vector<Record> elect_preferred(const Image& image, const config::ServerConfig& server,
                                    const std::vector<TopicPartition>& partitions) {
  protocol::ElectLeadersRequest request;
  auto& topics = request.topic_partitions.emplace();
  for (const TopicPartition& id : partitions) {
    if (topics.empty() || topics.back().topic != id.topic) topics.push_back({.topic = id.topic});
    topics.back().partitions.push_back(id.partition.value());
  }
  return elect_leaders(image, server, request).records;
}

}  // namespace cairn::metadata
