// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/metadata/broker_presence.hpp>

namespace cairn::metadata {
namespace {

/// A broker that keeps failing waits twice as long for its leaders each time, from its third return
/// within this time, and at most as long as Kafka's check of the preferred leaders would take.
constexpr Duration recent_returns = std::chrono::minutes(10);
constexpr Duration longest_settle = std::chrono::minutes(5);
constexpr std::size_t most_returns = 10;
constexpr Duration search_interval = std::chrono::seconds(10);

}  // namespace

bool BrokerPresence::observe(const Image& image, Instant now) {
  const bool changed = !image.brokers.same_as(observed_.brokers);
  const bool was_half_down = is_half_down();
  has_outage_eased_ = false;
  for (const auto& [id, broker] : image.brokers) {
    Seen& seen = seen_.try_emplace(id, Seen{broker.active(), broker.epoch, now}).first->second;
    if (seen.is_active == broker.active() && (seen.epoch == broker.epoch || !seen.is_active))
      continue;
    has_outage_eased_ |= was_half_down && !seen.is_active && unavailable_.contains(id);
    seen.is_active = broker.active();
    seen.epoch = broker.epoch;
    seen.since = now;
    if (!seen.is_active) continue;
    while (!seen.returns.empty() &&
           (seen.returns.front() + recent_returns < now || seen.returns.size() == most_returns)) {
      seen.returns.pop_front();
    }
    seen.returns.push_back(now);
  }
  bool has_absent = false;
  for (auto& [id, seen] : seen_) {
    if (image.broker(id) == nullptr && std::exchange(seen.is_active, false)) seen.since = now;
    if (has_outage_eased_ && !seen.is_active) seen.since = now;
    has_absent |= !seen.is_active;
  }
  // A new partition may have a replica on an absent broker that had none left.
  const bool may_have_changed = (has_absent || !unavailable_.empty()) && now >= next_search_ &&
                                !image.topics.same_as(observed_.topics);
  if (changed || may_have_changed) find_unavailable(image, now);
  return changed;
}

bool BrokerPresence::is_half_down() const {
  int running = 0, down = 0;
  for (const auto& [id, seen] : seen_) {
    running += seen.is_active ? 1 : 0;
    down += !seen.is_active && unavailable_.contains(id) ? 1 : 0;
  }
  return down >= running;
}

void BrokerPresence::find_unavailable(const Image& image, Instant now) {
  observed_.brokers = image.brokers;
  observed_.topics = image.topics;
  next_search_ = now + search_interval;
  unavailable_.clear();
  for (const auto& [topic_id, topic] : image.topics) {
    for (const auto& [index, partition] : topic->partitions) {
      for (const BrokerId id : partition.replicas) {
        if (partition.in_isr(id) && partition.leader != no_broker) continue;
        const Broker* broker = image.broker(id);
        if (broker == nullptr || !broker->active() ||
            !broker->has_directory(partition.directory_of(id))) {
          unavailable_.insert(id);
        }
      }
    }
  }
  for (const BrokerId id : unavailable_) seen_.try_emplace(id, Seen{.since = now});
  std::erase_if(seen_, [&](const auto& one) {
    return image.broker(one.first) == nullptr && !unavailable_.contains(one.first);
  });
  for (auto& [id, seen] : seen_) {
    const bool is_offline = seen.is_active && unavailable_.contains(id);
    seen.offline_since =
        is_offline ? std::optional(seen.offline_since.value_or(now)) : std::nullopt;
  }
}

std::vector<BrokerId> BrokerPresence::brokers() const {
  std::vector<BrokerId> ids;
  for (const auto& [id, seen] : seen_) ids.push_back(id);
  return ids;
}

balance::BrokerState BrokerPresence::state_of(BrokerId id, const balance::Settings& settings,
                                              Instant now) const {
  using enum balance::BrokerState;
  const auto found = seen_.find(id);
  if (found == seen_.end()) return down;
  const Seen& seen = found->second;
  if (!seen.is_active) return now >= seen.since + settings.repair_delay ? lost : down;
  return now >= seen.since + settle_time(id, settings) ? live : starting;
}

Duration BrokerPresence::settle_time(BrokerId id, const balance::Settings& settings) const {
  Duration settle = settings.settle;
  for (std::size_t i = 2; i < seen_.at(id).returns.size() && settle < longest_settle; ++i) {
    settle = std::min(2 * settle, longest_settle);
  }
  return settle;
}

bool BrokerPresence::has_lost_directory(BrokerId id, const balance::Settings& settings,
                                        Instant now) const {
  const std::optional<Instant>& since = seen_.at(id).offline_since;
  return since && now >= *since + settings.repair_delay;
}

}  // namespace cairn::metadata
