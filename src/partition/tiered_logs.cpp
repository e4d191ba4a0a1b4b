// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/tiered_logs.hpp>

#include "remote_log.hpp"

namespace cairn::partition {
namespace {

RemoteCounters counters_of(Metrics& metrics, const char* requests, const char* errors,
                           std::string_view what) {
  return {metrics.counter(requests, fmt::format("Number of {}.", what)),
          metrics.counter(errors, fmt::format("Number of {} that failed.", what))};
}

}  // namespace

TieredLogs::TieredLogs(runtime::Shard& shard, remote::RemoteTier& tier, std::string url)
    : copies(
          counters_of(shard.metrics(), "kafka_server_brokertopicmetrics_remotecopyrequests_total",
                      "kafka_server_brokertopicmetrics_remotecopyerrors_total", "segment uploads")),
      fetches(counters_of(
          shard.metrics(), "kafka_server_brokertopicmetrics_remotefetchrequests_total",
          "kafka_server_brokertopicmetrics_remotefetcherrors_total", "reads from remote storage")),
      deletions(counters_of(shard.metrics(),
                            "kafka_server_brokertopicmetrics_remotedeleterequests_total",
                            "kafka_server_brokertopicmetrics_remotedeleteerrors_total",
                            "deletions of remote segments")),
      restarts(counters_of(shard.metrics(),
                           "kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total",
                           "kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total",
                           "downloads of a follower's initial state")),
      copied_bytes(shard.metrics().counter("kafka_server_brokertopicmetrics_remotecopybytes_total",
                                           "Bytes of segments that were uploaded.")),
      fetched_bytes(
          shard.metrics().counter("kafka_server_brokertopicmetrics_remotefetchbytes_total",
                                  "Bytes of records that were read from remote storage.")),
      shard_(shard),
      tier_(tier),
      store_{.url = std::move(url)},
      tasks_(shard.context()) {
  expose();
}

template <class Visit>
void TieredLogs::for_each(Visit visit) const {
  for (const auto& [key, tracked] : partitions_) {
    const std::shared_ptr<Partition> partition = tracked.lock();
    if (partition != nullptr && partition->check_replica()) visit(*partition);
  }
}

void TieredLogs::expose() {
  const auto add = [this](const char* name, const char* help, auto figure) {
    shard_.metrics().observe(name, help, {}, [this, figure] {
      std::int64_t sum = 0;
      for_each(
          [&](const Partition& one) { sum += one.leads() ? figure(one.remote()->upkeep) : 0; });
      return static_cast<double>(sum);
    });
  };
  add("kafka_server_brokertopicmetrics_remotecopylagbytes",
      "Bytes of closed segments that are not uploaded yet.",
      [](const RemoteUpkeep& one) { return one.backlog().bytes; });
  add("kafka_server_brokertopicmetrics_remotecopylagsegments",
      "Number of closed segments that are not uploaded yet.",
      [](const RemoteUpkeep& one) { return one.backlog().segments; });
  add("kafka_server_brokertopicmetrics_remotedeletelagbytes",
      "Bytes of remote segments that wait for their deletion.",
      [](const RemoteUpkeep& one) { return one.inventory().obsolete.bytes; });
  add("kafka_server_brokertopicmetrics_remotedeletelagsegments",
      "Number of remote segments that wait for their deletion.",
      [](const RemoteUpkeep& one) { return one.inventory().obsolete.segments; });
  add("kafka_server_brokertopicmetrics_remotelogsizebytes",
      "Bytes in remote storage, of the partitions that this broker leads.",
      [](const RemoteUpkeep& one) { return one.inventory().usage.bytes; });
  add("kafka_server_brokertopicmetrics_remotelogmetadatacount",
      "Number of remote segments in any state, of the partitions that this broker leads.",
      [](const RemoteUpkeep& one) { return one.inventory().known_segments; });
  shard_.metrics().observe(
      "cairn_remote_storage_failing", "1 while this broker cannot use its remote storage, else 0.",
      {}, [this] { return store_.error.empty() ? 0.0 : 1.0; }, MetricKind::greatest);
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
    for_each([](const Partition& one) { one.remote()->upkeep.start_round(); });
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
  std::size_t failures = 0;
  for_each([&](const Partition& partition) {
    status::TieredPartition one = describe(partition);
    store.remote_bytes += one.remote_bytes;
    store.backlog_segments += one.backlog_segments;
    store.backlog_bytes += one.backlog_bytes;
    if (!one.error.empty() && ++failures <= most_failures)
      report.tiered_partitions.push_back(std::move(one));
  });
  report.remote_stores.push_back(std::move(store));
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
    one.remote_segments = usage.segments;
    one.remote_bytes = usage.bytes;
    one.backlog_segments = backlog.segments;
    one.backlog_bytes = backlog.bytes;
  }
  const std::array failures{&remote.reads.failure(), &remote.restart.failure(),
                            &remote.upkeep.failure()};
  for (const RemoteFailure* failure : failures) {
    if (!store_.error.empty() || !failure->is_current(shard_.clock().wall())) continue;
    one.error = failure->message();
    one.failing_since = to_timestamp(failure->since());
  }
  return one;
}

}  // namespace cairn::partition
