// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/tiered_logs.hpp>

#include "remote_log.hpp"

namespace cairn::partition {

TieredLogs::TieredLogs(runtime::Shard& shard, remote::RemoteTier& tier, std::string url)
    : shard_(shard), tier_(tier), store_{.url = std::move(url)}, tasks_(shard.context()) {
  shard_.metrics().observe(
      "cairn_remote_storage_failing", "1 while this broker cannot use its remote storage, else 0.",
      {}, [this] { return store_.error.empty() ? 0.0 : 1.0; }, MetricKind::greatest);
  shard_.metrics().observe(
      "cairn_remote_storage_read_only",
      "1 while another copy of the cluster owns this broker's remote storage, else 0.", {},
      [this] { return store_.other_owner.empty() ? 0.0 : 1.0; }, MetricKind::greatest);
  shard_.metrics().observe(
      "cairn_remote_metadata_missing_partitions",
      "Number of partitions that this broker leads and whose remote records are not all listed.",
      {}, [this] { return static_cast<double>(count_unlisted()); });
}

template <class Visit>
void TieredLogs::for_each(Visit visit) const {
  for (const auto& [key, tracked] : partitions_) {
    const std::shared_ptr<Partition> partition = tracked.lock();
    if (partition != nullptr && partition->check_replica()) visit(*partition);
  }
}

std::size_t TieredLogs::count_unlisted() const {
  std::size_t count = 0;
  for_each([&count](const Partition& one) {
    if (one.leads() && !one.remote()->upkeep.inventory().unlisted.empty()) ++count;
  });
  return count;
}

void TieredLogs::note_store(status::RemoteStore store) {
  const bool is_claimed = !store_.other_owner.empty() && store.other_owner.empty();
  store_ = std::move(store);
  if (is_claimed) for_each([](const Partition& one) { one.remote()->upkeep.prompt(); });
}

void TieredLogs::add_samples(std::vector<Sample>& samples) const {
  RemoteMetrics::ByTopic gauges;
  for_each([&gauges](const Partition& partition) {
    if (!partition.leads()) return;
    const remote::Inventory& inventory = partition.remote()->upkeep.inventory();
    const tiering::RemoteUsage backlog = partition.remote()->upkeep.backlog();
    RemoteFigures& sum = gauges[partition.id().topic];
    sum.backlog_bytes += static_cast<double>(backlog.bytes);
    sum.backlog_segments += static_cast<double>(backlog.segments);
    sum.obsolete_bytes += static_cast<double>(inventory.obsolete.bytes);
    sum.obsolete_segments += static_cast<double>(inventory.obsolete.segments);
    sum.remote_bytes += static_cast<double>(inventory.usage.bytes);
    sum.known_segments += static_cast<double>(inventory.known_segments);
  });
  metrics_.add_samples(std::move(gauges), samples);
}

void TieredLogs::track(const std::shared_ptr<Partition>& partition) {
  const config::TopicTiering& tiering = partition->options().tiering;
  if (!tiering.is_enabled && !tiering.deletes_on_disable) return;
  if (partition->remote() == nullptr)
    partition->attach(std::make_unique<RemoteLog>(*this, *partition));
  partitions_[partition->key()] = partition;
  partition->remote()->upkeep.prompt();
  if (!std::exchange(runs_rounds_, true)) tasks_.spawn(run_rounds());
}

runtime::Task<> TieredLogs::run_rounds() {
  while (!partitions_.empty()) {
    if (!co_await shard_.clock().sleep_for(limits_.task_interval)) break;
    std::erase_if(partitions_, [](const auto& one) { return one.second.expired(); });
    std::set<std::string> topics;
    for_each([&topics](const Partition& one) {
      topics.insert(one.id().topic);
      one.remote()->upkeep.start_round();
    });
    metrics_.keep_only(topics);
  }
  runs_rounds_ = false;
}

runtime::Task<> TieredLogs::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

void TieredLogs::describe_node(status::Report& report) const {
  constexpr std::size_t most_failures = 100;
  status::RemoteStore store = store_;
  std::size_t failures = 0, unlisted = 0;  // only the latter always fail the health check
  for_each([&](const Partition& partition) {
    status::TieredPartition one = describe(partition);
    store.remote_bytes += one.remote_bytes;
    store.backlog_segments += one.backlog_segments;
    store.backlog_bytes += one.backlog_bytes;
    if (one.error.empty() && one.unlisted_from == no_offset) return;
    std::size_t& count = one.unlisted_from == no_offset ? failures : unlisted;
    if (++count <= most_failures) report.tiered_partitions.push_back(std::move(one));
  });
  report.remote_stores.push_back(std::move(store));
}

std::int64_t TieredLogs::oldest_remote_timestamp(const Partition& partition) {
  return partition.remote()->upkeep.inventory().log_start.timestamp;
}

status::TieredPartition TieredLogs::describe(const Partition& partition) const {
  const RemoteLog& remote = *partition.remote();
  status::TieredPartition one{.partition = partition.id(),
                              .log_start = partition.log().earliest(),
                              .local_start = partition.log().log_start(),
                              .uploaded_end = remote.upkeep.inventory().uploaded_end,
                              .local_bytes = static_cast<std::int64_t>(partition.log().size())};
  if (partition.leads()) {
    const tiering::RemoteUsage usage = remote.upkeep.inventory().usage,
                               backlog = remote.upkeep.backlog();
    one.is_counted = remote.upkeep.has_inventory();
    one.remote_segments = usage.segments;
    one.remote_bytes = usage.bytes;
    one.backlog_segments = backlog.segments;
    one.backlog_bytes = backlog.bytes;
    one.unlisted_from = remote.upkeep.inventory().unlisted.from;
    one.unlisted_to = remote.upkeep.inventory().unlisted.to;
    const RemoteUpkeep::Rebuild& rebuild = remote.upkeep.last_rebuild();
    one.rebuild_order = rebuild.order;
    one.restored_segments = static_cast<std::int64_t>(rebuild.restored.value_or(0));
    if (!rebuild.restored) one.rebuild_error = rebuild.restored.error().message();
  }
  const std::array failures{&remote.reads.failure(), &remote.restart.failure(),
                            &remote.upkeep.failure(), &remote.resumption.failure()};
  for (const RemoteFailure* failure : failures) {
    if (!store_.error.empty() || !failure->is_current(shard_.clock().wall())) continue;
    one.error = failure->message();
    one.failing_since = to_timestamp(failure->since());
    one.failing_ms = std::max<std::int64_t>(one.failing_ms, failure->duration().count());
  }
  return one;
}

}  // namespace cairn::partition
