// SPDX-License-Identifier: Apache-2.0
// One actor for each partition of an internal topic that this broker leads, the lookup of an actor
// by group ID or transactional ID, and one timer for all actors. Owner: the coordinator of that
// topic, on its shard; stop() it before the partitions.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <cairn/base/metrics.hpp>
#include <cairn/coordinator/actor.hpp>
#include <cairn/machine/placement.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::coordinator {

template <machine::StateMachine Machine>
class LedActors {
 public:
  using Actor = coordinator::Actor<Machine>;
  using ActorPtr = std::shared_ptr<Actor>;
  using Worker = typename Actor::Worker;
  struct Led {
    ActorPtr actor;
    std::shared_ptr<partition::Partition> partition;
  };

  /// `common` without partition, epoch, deadline_moved and read_time.
  LedActors(runtime::Shard& shard, std::string_view topic, ActorOptions common)
      : shard_(shard), topic_(topic), common_(std::move(common)), tasks_(shard.context()) {}

  /// Starts the deadline timer. Call it once, before the broker leads a partition.
  void start() { tasks_.spawn(watch_deadlines()); }
  /// Fails all pending requests with NOT_COORDINATOR and joins every task.
  runtime::Task<> stop() {
    stopping_ = true;
    for (auto& [index, led] : std::exchange(led_, {})) retire(std::move(led.actor));
    tasks_.cancel();
    co_await tasks_.join();
  }

  bool is_of_topic(const partition::Partition& partition) const {
    return partition.id().topic == topic_;
  }
  /// Starts loading an actor with this machine. If the broker was the leader already, its actor
  /// stays.
  void lead(const std::shared_ptr<partition::Partition>& partition, Epoch epoch, Machine machine,
            Worker do_work = {}) {
    const PartitionIndex index = partition->id().partition;
    if (stopping_) return;
    if (const auto found = led_.find(index); found != led_.end()) {
      // A leader in between has left no records in this log, so the state is still valid.
      return found->second.actor->raise_epoch(epoch);
    }
    ActorOptions options = common_;
    options.partition = partition->id();
    options.epoch = epoch;
    options.deadline_moved = [this](Instant earliest) {
      if (earliest < next_wake_) deadline_moved_.set();
    };
    storage::Environment& environment = partition->records().local_log().environment();
    options.read_time = [&environment](const runtime::Clock& clock) {
      const log::RetentionClock::Reading time = environment.read_retention_clock();
      return Now{clock.now(), time.stamp, time.expiry};
    };
    auto actor = std::make_shared<Actor>(shard_, log_of(partition, epoch), std::move(machine),
                                         std::move(options), std::move(do_work));
    actor->start();
    led_.emplace(index, Led{std::move(actor), partition});
  }
  void resign(const partition::Partition& partition) {
    const auto found = led_.find(partition.id().partition);
    if (found == led_.end()) return;
    retire(std::move(found->second.actor));
    led_.erase(found);
  }

  const std::map<PartitionIndex, Led>& all() const { return led_; }
  /// The actor of the ID's partition, by the topic's partition count in `image`. NOT_COORDINATOR.
  Result<Led> of(std::string_view id, const metadata::Image* image) const {
    const metadata::Topic* topic = image ? image->topic(topic_) : nullptr;
    if (stopping_ || !topic || topic->partition_count() == 0) {
      return fail(ErrorCode::not_coordinator, "the coordinator's internal topic is unavailable");
    }
    const auto found = led_.find(machine::partition_for(id, topic->partition_count()));
    if (found != led_.end()) return found->second;
    return fail(ErrorCode::not_coordinator, "another broker is the coordinator");
  }

  /// `prefix` begins the names of Kafka's metrics for this coordinator.
  void expose_load_times(Metrics& metrics, const std::string& prefix) const {
    metrics.observe(
        prefix + "_partition_load_time_max",
        "Longest time to load a coordinator partition on this broker, in ms.", {},
        [this] {
          const auto times = load_times();
          return times.empty() ? 0 : std::ranges::max(times);
        },
        MetricKind::greatest);
    metrics.observe(
        prefix + "_partition_load_time_avg",
        "Average time to load a coordinator partition on this broker, in ms.", {},
        [this] {
          const auto times = load_times();
          const double sum = std::accumulate(times.begin(), times.end(), 0.0);
          return times.empty() ? 0 : sum / static_cast<double>(times.size());
        },
        MetricKind::greatest);
  }

  /// Describes a partition that cannot be loaded; empty if there is none.
  std::string load_failure() const {
    for (const auto& [index, led] : led_) {
      if (const auto& why = led.actor->load_failure()) {
        return fmt::format("{}-{} cannot be loaded: {}", topic_, index, why->why);
      }
    }
    return {};
  }

 private:
  void retire(ActorPtr actor) {
    actor->stop();
    tasks_.spawn(join(std::move(actor)));
  }
  static runtime::Task<> join(ActorPtr actor) { co_await actor->join(); }

  std::vector<double> load_times() const {
    std::vector<double> times;
    for (const auto& [index, led] : led_) {
      const auto time = led.actor->load_time();
      if (time) times.push_back(std::chrono::duration<double, std::milli>(*time).count());
    }
    return times;
  }

  runtime::Task<> watch_deadlines() {
    while (!stopping_) {
      const Instant now = shard_.clock().now();
      next_wake_ = Instant::max();
      for (const auto& [index, led] : led_) {
        const auto deadline = led.actor->next_deadline();
        if (!deadline) continue;
        // tick() queues the due work. The actor reports its next deadline afterwards.
        if (*deadline <= now) {
          led.actor->tick();
        } else {
          next_wake_ = std::min(next_wake_, *deadline);
        }
      }
      if (next_wake_ == Instant::max()) {
        if (!co_await deadline_moved_.wait()) co_return;
      } else {
        co_await deadline_moved_.wait_until(shard_.clock(), next_wake_);
        if (co_await runtime::cancelled()) co_return;
      }
    }
  }

  runtime::Shard& shard_;
  std::string topic_;
  ActorOptions common_;
  std::map<PartitionIndex, Led> led_;
  Instant next_wake_ = Instant::max();
  runtime::Event deadline_moved_;
  bool stopping_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::coordinator
