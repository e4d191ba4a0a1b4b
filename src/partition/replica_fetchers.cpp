// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/metadata/disk_conditions.hpp>

#include "replica_fetcher.hpp"

namespace cairn::partition {

using replication::ReplicaKey;
using runtime::Task;

namespace {

constexpr std::string_view max_lag_metric = "kafka_server_replicafetchermanager_maxlag";
constexpr std::string_view failed_metric =
    "kafka_server_replicafetchermanager_failedpartitionscount";

Labels of_all_replicas() { return {{"clientId", "Replica"}}; }

/// Directories beyond the width of the mask share their bits.
std::uint32_t directory_bit(const metadata::Broker& broker, const DirectoryId& directory) {
  const auto index = std::ranges::find(broker.log_dirs, directory) - broker.log_dirs.begin();
  return std::uint32_t{1} << (index % 32);
}

}  // namespace

ReplicaFetchers::ReplicaFetchers(runtime::Shard& shard, runtime::Network& network,
                                 const config::ServerConfig& config, runtime::SharedRate& throttle)
    : shard_(shard),
      network_(network),
      config_(config),
      image_(std::make_shared<const metadata::Image>()),
      throttle_(throttle),
      steady_count_(config.replica.fetchers),
      bytes_in_(shard.metrics().counter("kafka_server_brokertopicmetrics_replicationbytesin_total",
                                        "Bytes of batches received from leaders.")),
      requests_(shard.metrics().counter("kafka_server_fetcherstats_requests_total",
                                        "Fetch requests sent to leaders.")),
      flush_reports_(shard.metrics().counter(
          "cairn_follower_flush_reports_total",
          "Requests that told a leader of a flush. Followers send them only on a slow device.")),
      tasks_(shard.context()) {
  shard_.metrics().observe(
      max_lag_metric,
      "Maximum lag of a follower replica on this broker behind the leader's high watermark, in "
      "records.",
      of_all_replicas(), [this] { return static_cast<double>(max_lag()); }, MetricKind::greatest);
  shard_.metrics().observe(
      failed_metric,
      "Follower replicas on this broker that stopped replicating because their log failed.",
      of_all_replicas(), [this] { return static_cast<double>(failed_.size()); });
}

ReplicaFetchers::~ReplicaFetchers() { shard_.metrics().remove(of_all_replicas()); }

void ReplicaFetchers::adopt(std::shared_ptr<const metadata::Image> image) {
  const std::shared_ptr<const metadata::Image> before = std::exchange(image_, std::move(image));
  for (const auto& [id, fetcher] : fetchers_) {
    const metadata::Broker* was = before->broker(id.leader);
    const metadata::Broker* is = image_->broker(id.leader);
    if (was == is) continue;
    const bool same = was != nullptr && is != nullptr && was->epoch == is->epoch &&
                      was->endpoints == is->endpoints;
    if (!same) fetcher->reconnect();
  }
  separate_unhealthy_directories();
}

/// The present fetchers may be blocked on a directory, so all partitions move to other ones.
void ReplicaFetchers::separate_unhealthy_directories() {
  const metadata::Broker* self = image_->broker(config_.node_id);
  std::uint32_t unhealthy = 0;
  if (self != nullptr && self->log_dirs.size() > 1) {
    for (const auto& [directory, condition] : metadata::disk_conditions(*self)) {
      if (condition.state != log::DiskState::healthy) unhealthy |= directory_bit(*self, directory);
    }
  }
  if (std::exchange(unhealthy_directories_, unhealthy) == unhealthy) return;
  const auto followed = followed_;
  for (const auto& [key, one] : followed) {
    forget(key);
    follow(one->partition, one->leader, one->state.leader_epoch());
  }
}

/// Negative for an unhealthy directory. The healthy ones share a bank for each set of unhealthy
/// ones.
std::int64_t ReplicaFetchers::bank_of(const ReplicaKey& key) const {
  const metadata::Partition* state = image_->partition(key.topic, key.partition);
  if (unhealthy_directories_ == 0 || state == nullptr) return 0;
  const std::uint32_t own =
      directory_bit(*image_->broker(config_.node_id), state->directory_of(config_.node_id));
  return (unhealthy_directories_ & own) != 0 ? -std::int64_t{own} : unhealthy_directories_;
}

void ReplicaFetchers::follow(std::shared_ptr<Partition> partition, BrokerId leader, Epoch epoch) {
  const ReplicaKey key = partition->key();
  const auto known = followed_.find(key);
  if (known != followed_.end() && known->second->leader == leader &&
      known->second->state.leader_epoch() == epoch) {
    return;
  }
  forget(key);
  if (tasks_.stopping() || paused_.contains(key)) return;
  if (!partition->log().healthy()) {
    failed_.insert(key);
    return;
  }
  auto one = std::make_shared<Followed>(
      Followed{.partition = std::move(partition),
               .key = key,
               .leader = leader,
               .state = {epoch, {.limit = config_.replica.fetch_backoff}},
               .bank = bank_of(key)});
  followed_.emplace(key, one);
  fetcher_of(*one).add(one);
}

void ReplicaFetchers::note_durable(const ReplicaKey& key) {
  const auto found = followed_.find(key);
  if (found != followed_.end()) fetcher_of(*found->second).note_durable(found->second);
}

void ReplicaFetchers::pause(const ReplicaKey& key) {
  forget(key);
  paused_.insert(key);
}

void ReplicaFetchers::forget(const ReplicaKey& key) {
  failed_.erase(key);
  const auto found = followed_.find(key);
  if (found == followed_.end()) return;
  const std::shared_ptr<Followed> one = found->second;
  followed_.erase(found);
  one->dropped = true;
  fetcher_of(*one).remove(key);
}

/// Whoever has a steady fetcher joins anew, and so comes to the one that is now its own.
void ReplicaFetchers::resize(std::int32_t fetchers) {
  if (fetchers == steady_count_) return;
  for (const auto& [key, one] : followed_) move_to_joining(one);
  steady_count_ = fetchers;
}

void ReplicaFetchers::set_throttled_rate(std::int64_t bytes_per_second) {
  throttle_.set_rate({.per_second = static_cast<double>(bytes_per_second)}, shard_.clock().now());
  look_again();
}

void ReplicaFetchers::look_again() {
  for (const auto& [id, fetcher] : fetchers_) fetcher->wake();
}

Task<> ReplicaFetchers::stop() {
  while (!followed_.empty()) {
    const ReplicaKey key = followed_.begin()->first;
    forget(key);
  }
  for (const auto& [id, fetcher] : fetchers_) fetcher->disconnect();
  tasks_.cancel();
  co_await tasks_.join();
  for (const auto& [id, fetcher] : fetchers_) co_await fetcher->close();
}

std::int64_t ReplicaFetchers::max_lag() const {
  std::int64_t most = 0;
  for (const auto& [key, one] : followed_) {
    most = std::max(most, one->state.lag(one->partition->log().log_end()));
  }
  return most;
}

std::optional<ReplicaFetchers::Lag> ReplicaFetchers::lag_of(const ReplicaKey& key) const {
  const auto found = followed_.find(key);
  if (found == followed_.end()) return std::nullopt;
  const Followed& one = *found->second;
  return Lag{.records = one.state.lag(one.partition->log().log_end()),
             .leader = one.leader,
             .fetcher = steady_of(one).number};
}

std::vector<status::FailingFetch> ReplicaFetchers::failing_fetches() const {
  constexpr std::size_t most_listed = 1'000;
  const Instant now = shard_.clock().now();
  std::vector<status::FailingFetch> failing;
  const auto add = [&](BrokerId leader, TopicPartition partition, const FetchFailure& failure) {
    failing.push_back({.leader = leader,
                       .partition = std::move(partition),
                       .failing_ms = (now - failure.since) / std::chrono::milliseconds(1),
                       .error = failure.error});
  };
  for (const auto& [id, fetcher] : fetchers_) {
    if (const auto failure = fetcher->failure()) add(id.leader, {}, *failure);
  }
  // A partition beyond the limit must not pass for working, so it stands for all of its leader.
  std::map<BrokerId, const FetchFailure*> unlisted;
  for (const auto& [key, one] : followed_) {
    if (!one->rejection) continue;
    if (failing.size() < most_listed) {
      add(one->leader, one->partition->id(), *one->rejection);
      continue;
    }
    const FetchFailure*& oldest = unlisted[one->leader];
    if (oldest == nullptr || one->rejection->since < oldest->since) oldest = &*one->rejection;
  }
  for (const auto& [leader, failure] : unlisted) add(leader, {}, *failure);
  return failing;
}

ReplicaFetcher& ReplicaFetchers::fetcher(FetcherId id) {
  std::unique_ptr<ReplicaFetcher>& fetcher = fetchers_[id];
  if (!fetcher) {
    const FetchLane lane = id.number == joining ? FetchLane::joining : FetchLane::steady;
    fetcher = std::make_unique<ReplicaFetcher>(*this, id.leader, lane, id.bank);
    tasks_.spawn(fetcher->run());
  }
  return *fetcher;
}

/// Of num.replica.fetchers, always the same for a partition.
ReplicaFetchers::FetcherId ReplicaFetchers::steady_of(const Followed& one) const {
  const auto count = static_cast<std::size_t>(std::max(steady_count_, 1));
  const std::size_t hash =
      std::hash<Uuid>{}(one.key.topic) * 31 + static_cast<std::size_t>(one.key.partition.value());
  return {one.leader, static_cast<std::int32_t>(hash % count), one.bank};
}

ReplicaFetcher& ReplicaFetchers::fetcher_of(const Followed& one) {
  return fetcher(one.joins ? FetcherId{one.leader, joining, one.bank} : steady_of(one));
}

void ReplicaFetchers::hand_over(ReplicaFetcher& to) {
  const auto from = fetchers_.find({to.leader(), joining, to.bank()});
  if (from == fetchers_.end()) return;
  for (const std::shared_ptr<Followed>& one : from->second->take_caught_up(to)) {
    one->joins = false;
    to.add(one);
  }
}

void ReplicaFetchers::move_to_joining(const std::shared_ptr<Followed>& one) {
  if (one->joins || one->dropped) return;
  fetcher(steady_of(*one)).remove(one->key);
  one->joins = true;
  fetcher_of(*one).add(one);
}

/// Its log cannot be used any more: nothing is asked until it is followed anew.
void ReplicaFetchers::fail(const std::shared_ptr<Followed>& one) {
  if (one->dropped) return;
  logging::error("replication stopped because the log failed partition={}", one->partition->id());
  forget(one->key);
  failed_.insert(one->key);
}

void ReplicaFetchers::on_reach(BrokerId id, bool reached) {
  const Instant now = shard_.clock().now();
  const bool changed =
      reached ? unreachable_.erase(id) > 0 : unreachable_.try_emplace(id, now).second;
  if (changed && tell_reach_) tell_reach_(id, reached ? std::nullopt : std::optional(now));
}

void ReplicaFetchers::note_reach(BrokerId id, std::optional<Instant> unreachable_since) {
  if (unreachable_since) {
    unreachable_.try_emplace(id, *unreachable_since);
  } else {
    unreachable_.erase(id);
  }
}

void ReplicaFetchers::watch(runtime::Event& directory_failed) {
  tasks_.spawn(drop_failed(directory_failed));
}

/// An idle partition has no answer to fail with, and its leader would go on counting it.
Task<> ReplicaFetchers::drop_failed(runtime::Event& directory_failed) {
  while (co_await directory_failed.wait()) {
    const auto followed = followed_;
    for (const auto& [key, one] : followed) {
      if (!one->partition->log().healthy()) fail(one);
    }
  }
}

}  // namespace cairn::partition
