// SPDX-License-Identifier: Apache-2.0
#include "shard_exposure.hpp"

#include <algorithm>

#include <cairn/partition/replication.hpp>
#include <cairn/partition/tiered_logs.hpp>

namespace cairn::server {

using http::MetricsText;
using partition::Partition;
using partition::TopicTraffic;
using runtime::Task;

namespace {

constexpr std::size_t partitions_before_yield = 500;  // requests are served in between

void write_gauge(MetricsText& text, std::string_view name, std::string_view help, double value) {
  text.family(name, MetricKind::gauge, help);
  text.sample(Labels{}, value);
}

void count(const Partition& partition, ReplicaCounts& counts) {
  if (!partition.log().healthy()) ++counts.offline;
  counts.producers += static_cast<double>(partition.log().producers().size());
  const replication::LeaderState* state = partition.leader_state();
  if (state == nullptr) return;
  const std::size_t replicas = state->leadership().replicas.size();
  const std::size_t min_isr = state->required_isr(partition.min_isr());
  ++counts.leaders;
  // Replicas that a reassignment is adding do not count as missing.
  counts.under_replicated += state->isr_size() + state->leadership().adding < replicas ? 1 : 0;
  counts.reassigning += state->leadership().reassigning ? 1 : 0;
  counts.under_min_isr += state->isr_size() < min_isr ? 1 : 0;
  counts.at_min_isr += state->isr_size() == min_isr ? 1 : 0;
}

void write_replicas(MetricsText& text, const ReplicaCounts& counts) {
  write_gauge(text, "kafka_server_replicamanager_partitioncount",
              "Number of partitions with a replica on this broker.", counts.partitions);
  write_gauge(text, "kafka_server_replicamanager_leadercount",
              "Number of partitions that this broker leads.", counts.leaders);
  write_gauge(text, "kafka_server_replicamanager_underreplicatedpartitions",
              "Number of partitions led by this broker with fewer in-sync replicas than replicas, "
              "excluding replicas being added by a reassignment.",
              counts.under_replicated);
  write_gauge(text, "kafka_server_replicamanager_underminisrpartitioncount",
              "Number of partitions led by this broker with fewer in-sync replicas than "
              "min.insync.replicas; acks=all writes are rejected.",
              counts.under_min_isr);
  write_gauge(
      text, "kafka_server_replicamanager_atminisrpartitioncount",
      "Number of partitions led by this broker with exactly min.insync.replicas in-sync replicas.",
      counts.at_min_isr);
  write_gauge(text, "kafka_server_replicamanager_reassigningpartitions",
              "Number of partitions led by this broker that are being reassigned.",
              counts.reassigning);
  write_gauge(text, "kafka_server_replicamanager_offlinereplicacount",
              "Number of offline replicas on this broker.", counts.offline);
  write_gauge(
      text, "kafka_server_replicamanager_produceridcount",
      "Number of idempotent and transactional producer IDs tracked, counted once per partition.",
      counts.producers);
}

using All = std::vector<PartitionFigures>;

Task<> write_family(MetricsText& text, const All& all, std::string_view name, std::string_view help,
                    double (*value)(const PartitionFigures&)) {
  text.family(name, MetricKind::gauge, help);
  std::size_t written = 0;
  for (const PartitionFigures& one : all) {
    if (++written % partitions_before_yield == 0) co_await runtime::let_others();
    const std::string index = fmt::format("{}", one.id.partition);
    text.sample({{"topic", one.id.topic}, {"partition", index}}, value(one));
  }
}

Task<> write_logs(MetricsText& text, const All& all) {
  co_await write_family(
      text, all, "kafka_log_log_logstartoffset", "Log start offset.",
      [](const PartitionFigures& p) { return static_cast<double>(p.log_start.value()); });
  co_await write_family(
      text, all, "kafka_log_log_logendoffset", "Log end offset: the offset of the next record.",
      [](const PartitionFigures& p) { return static_cast<double>(p.log_end.value()); });
  co_await write_family(text, all, "kafka_log_log_size",
                        "Total size of the log's segments, in bytes.",
                        [](const PartitionFigures& p) { return static_cast<double>(p.size); });
  co_await write_family(text, all, "kafka_log_log_numlogsegments", "Number of segments in the log.",
                        [](const PartitionFigures& p) { return static_cast<double>(p.segments); });
}

/// Only for partitions with a nonzero lag.
void write_undecided(MetricsText& text, const All& all) {
  text.family("kafka_cluster_partition_laststableoffsetlag", MetricKind::gauge,
              "Offsets between the last stable offset and the high watermark of a partition led by "
              "this broker; read_committed consumers cannot read them yet.");
  for (const PartitionFigures& one : all) {
    if (one.undecided == 0) continue;
    const std::string index = fmt::format("{}", one.id.partition);
    text.sample({{"topic", one.id.topic}, {"partition", index}},
                static_cast<double>(one.undecided));
  }
}

void write_lags(MetricsText& text, const All& all) {
  text.family("kafka_server_fetcherlagmetrics_consumerlag", MetricKind::gauge,
              "Number of offsets by which a follower on this broker lags behind the leader's high "
              "watermark.");
  for (const PartitionFigures& one : all) {
    if (!one.lag) continue;
    const std::string fetcher =
        fmt::format("ReplicaFetcherThread-{}-{}", one.lag->fetcher, one.lag->leader);
    const std::string index = fmt::format("{}", one.id.partition);
    text.sample({{"clientId", fetcher}, {"topic", one.id.topic}, {"partition", index}},
                static_cast<double>(one.lag->records));
  }
}

}  // namespace

void ShardFigures::add_topics(const ShardFigures& other) {
  for (const auto& [topic, figures] : other.topics) {
    TopicFigures& sum = topics[topic];
    sum.messages_in += figures.messages_in;
    sum.bytes_in += figures.bytes_in;
    sum.bytes_out += figures.bytes_out;
  }
}

ShardFigures figures_of(const DataSide& side, const std::function<runtime::ProcessUsage()>& usage) {
  ShardFigures figures{.samples = side.shard().metrics().samples(), .usage = {}, .topics = {}};
  if (usage) figures.usage = usage();
  if (const auto* tiered = side.partitions.tiered_logs()) tiered->add_samples(figures.samples);
  side.partitions.for_each_topic([&](const std::string& topic, const TopicTraffic& traffic) {
    if (!traffic.any()) return;
    figures.topics[topic] = {.messages_in = traffic.messages_in.value,
                             .bytes_in = traffic.bytes_in.value,
                             .bytes_out = traffic.bytes_out.value};
  });
  return figures;
}

Task<> add_partitions(const DataSide& side, ReplicaCounts& counts,
                      std::vector<PartitionFigures>& all) {
  counts.partitions += static_cast<double>(side.partitions.size());
  counts.offline += static_cast<double>(side.partitions.broken_count());
  std::vector<std::shared_ptr<Partition>> partitions;
  partitions.reserve(side.partitions.size());
  side.partitions.for_each([&](const auto& partition) { partitions.push_back(partition); });
  const partition::Replication* replication = side.partitions.replication();
  std::size_t looked_at = 0;
  for (const auto& one : partitions) {
    if (++looked_at % partitions_before_yield == 0) co_await runtime::let_others();
    count(*one, counts);
    const auto undecided = one->leads() ? one->high_watermark() - one->last_stable() : 0;
    all.push_back({.id = one->id(),
                   .log_start = one->records().log_start(),
                   .log_end = one->log().log_end(),
                   .size = one->log().size(),
                   .segments = one->log().segment_count(),
                   .undecided = std::max<std::int64_t>(undecided, 0),
                   .lag = replication ? replication->fetchers().lag_of(one->key()) : std::nullopt});
  }
}

Task<> write_partitions(MetricsText& text, const ReplicaCounts& counts, All all) {
  write_replicas(text, counts);
  std::ranges::sort(all, {}, &PartitionFigures::id);
  co_await write_logs(text, all);
  write_undecided(text, all);
  write_lags(text, all);
}

void write_topics(MetricsText& text, std::string_view family,
                  const std::map<std::string, TopicFigures>& topics) {
  const auto add = [&](double TopicFigures::* figure) {
    for (const auto& [topic, figures] : topics) text.sample({{"topic", topic}}, figures.*figure);
  };
  if (family == "kafka_server_brokertopicmetrics_messagesin_total") add(&TopicFigures::messages_in);
  if (family == "kafka_server_brokertopicmetrics_bytesin_total") add(&TopicFigures::bytes_in);
  if (family == "kafka_server_brokertopicmetrics_bytesout_total") add(&TopicFigures::bytes_out);
}

}  // namespace cairn::server
