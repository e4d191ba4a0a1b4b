// SPDX-License-Identifier: Apache-2.0
// Follows the leaders of this broker's replicas. For each leader's broker there are
// num.replica.fetchers steady fetchers and one for those who join: a partition starts there, and
// moves to its steady fetcher once it has all that was committed. So whoever catches up, however
// much it is, holds nobody up that is in sync. An idle fetcher has no timer and asks nothing.
// On a broker with several log directories, an unhealthy one has fetchers of its own, because a
// fetcher waits for the writes of all its partitions. Owner: Replication.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include <cairn/base/metrics.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/runtime/shared_rates.hpp>
#include <cairn/status/report.hpp>

namespace cairn::partition {

class Partition;
class ReplicaFetcher;
struct Followed;

class ReplicaFetchers {
 public:
  ReplicaFetchers(runtime::Shard& shard, runtime::Network& network,
                  const config::ServerConfig& config, runtime::SharedRate& throttle);
  ReplicaFetchers(const ReplicaFetchers&) = delete;
  ReplicaFetchers& operator=(const ReplicaFetchers&) = delete;
  ~ReplicaFetchers();

  /// Addresses, versions and broker epochs to be used from now on.
  void adopt(std::shared_ptr<const metadata::Image> image);
  /// Fetches from `leader` in this leader epoch, in place of what was followed before; not into a
  /// log that cannot be used, or the leader would take its end for that of a replica that lives.
  void follow(std::shared_ptr<Partition> partition, BrokerId leader, Epoch epoch);
  void forget(const replication::ReplicaKey& key);
  /// More of the partition's log has become durable since an early fetch.
  void note_durable(const replication::ReplicaKey& key);
  /// Forgets the partition, and ignores follow() for it until resume().
  void pause(const replication::ReplicaKey& key);
  void resume(const replication::ReplicaKey& key) { paused_.erase(key); }
  /// How many steady fetchers there are for each leader's broker from now on.
  void resize(std::int32_t fetchers);
  /// Bytes a second that throttled replicas take together while they catch up.
  void set_throttled_rate(std::int64_t bytes_per_second);
  /// Which replicas are throttled, or how much, has changed.
  void look_again();
  /// What makes moved log starts durable, before the leader is told of them: it answers
  /// DeleteRecords by that (I27).
  void save_log_starts_with(std::function<runtime::Task<>()> save) { save_log_starts_ = save; }
  /// Ends, whenever `directory_failed` is set, all following whose logs cannot be used any more.
  void watch(runtime::Event& directory_failed);
  runtime::Task<> stop();

  std::size_t size() const { return followed_.size(); }
  /// How far a follower here is behind what its leader has committed, and who of
  /// num.replica.fetchers sees to it. Nothing if it follows no leader.
  struct Lag {
    std::int64_t records;
    BrokerId leader;
    std::int32_t fetcher;
  };
  std::optional<Lag> lag_of(const replication::ReplicaKey& key) const;
  /// The most of them all.
  std::int64_t max_lag() const;
  /// Only of partitions that are followed now, and only until a fetch succeeds.
  std::vector<status::FailingFetch> failing_fetches() const;
  /// Leaders' brokers whose connection has broken, or cannot be made, since when.
  const std::map<BrokerId, Instant>& unreachable() const { return unreachable_; }
  /// Gets each change of that: since when, or nothing once the broker has answered.
  using Reach = std::function<void(BrokerId, std::optional<Instant>)>;
  void tell_reach(Reach tell) { tell_reach_ = std::move(tell); }
  /// What the fetchers of another shard have found out.
  void note_reach(BrokerId id, std::optional<Instant> unreachable_since);

 private:
  friend class FlushReports;
  friend class ReplicaFetcher;
  struct FetcherId {
    BrokerId leader;
    std::int32_t number = 0;  // -1: for those who join
    std::int64_t bank = 0;    // see bank_of()
    auto operator<=>(const FetcherId&) const = default;
  };
  static constexpr std::int32_t joining = -1;

  ReplicaFetcher& fetcher(FetcherId id);
  std::int64_t bank_of(const replication::ReplicaKey& key) const;
  void separate_unhealthy_directories();
  FetcherId steady_of(const Followed& one) const;
  ReplicaFetcher& fetcher_of(const Followed& one);
  /// Takes from those who join whoever belongs to this fetcher and has caught up.
  void hand_over(ReplicaFetcher& to);
  void move_to_joining(const std::shared_ptr<Followed>& one);
  void fail(const std::shared_ptr<Followed>& one);
  void on_reach(BrokerId id, bool reached);
  runtime::Task<> drop_failed(runtime::Event& directory_failed);

  runtime::Shard& shard_;
  runtime::Network& network_;
  const config::ServerConfig& config_;
  std::shared_ptr<const metadata::Image> image_;
  std::map<replication::ReplicaKey, std::shared_ptr<Followed>> followed_;
  std::map<FetcherId, std::unique_ptr<ReplicaFetcher>> fetchers_;
  runtime::SharedRate& throttle_;  // the node's
  std::function<runtime::Task<>()> save_log_starts_;
  std::int32_t steady_count_;
  std::set<replication::ReplicaKey> failed_;  // would be followed, had they a log
  std::set<replication::ReplicaKey> paused_;
  std::uint32_t unhealthy_directories_ = 0;  // a bit for each, in the order of the registration
  std::map<BrokerId, Instant> unreachable_;
  Reach tell_reach_;
  Counter& bytes_in_;
  Counter& requests_;
  Counter& flush_reports_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
