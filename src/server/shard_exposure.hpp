// SPDX-License-Identifier: Apache-2.0
// A data shard's metrics, read on that shard for each scrape, and the text of the per-partition and
// per-topic metrics. Nothing is cached. Values. Owner: the HTTP response.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <cairn/http/metrics.hpp>
#include <cairn/partition/replica_fetchers.hpp>

#include "data_side.hpp"

namespace cairn::server {

struct ReplicaCounts {
  double partitions = 0, leaders = 0, under_replicated = 0, under_min_isr = 0, at_min_isr = 0,
         offline = 0, reassigning = 0, producers = 0;
};

struct PartitionFigures {
  TopicPartition id;
  Offset log_start, log_end;
  std::uint64_t size = 0;
  std::size_t segments = 0;
  std::int64_t undecided = 0;  // committed records above the last stable offset
  /// Of a follower.
  std::optional<partition::ReplicaFetchers::Lag> lag;
};

struct TopicFigures {
  double messages_in = 0, bytes_in = 0, bytes_out = 0;
};

struct ShardFigures {
  std::vector<Sample> samples;
  runtime::ProcessUsage usage;                 // as its thread sees it
  std::map<std::string, TopicFigures> topics;  // those with traffic

  void add_topics(const ShardFigures& other);
};

/// Runs on the shard of `side`. `usage` may be empty.
ShardFigures figures_of(const DataSide& side, const std::function<runtime::ProcessUsage()>& usage);
runtime::Task<> add_partitions(const DataSide& side, ReplicaCounts& counts,
                               std::vector<PartitionFigures>& all);

/// In order of topic and partition.
runtime::Task<> write_partitions(http::MetricsText& text, const ReplicaCounts& counts,
                                 std::vector<PartitionFigures> all);
/// Writes the counters of broker::Traffic for each topic that had traffic.
void write_topics(http::MetricsText& text, std::string_view family,
                  const std::map<std::string, TopicFigures>& topics);

}  // namespace cairn::server
