// SPDX-License-Identifier: Apache-2.0
// DescribeLogDirs (key 35), versions 1-5: each log directory with its partitions, their sizes,
// copies on the move and how far they lag (KIP-113), the space of its volume (KIP-827), and whether
// it is cordoned (KIP-1066). An offline directory is named with KAFKA_STORAGE_ERROR.
#include <algorithm>
#include <map>
#include <set>

#include <cairn/balance/volume_tags.hpp>
#include <cairn/broker/log_dirs.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/partition/partition_table.hpp>

#include "apis.hpp"

namespace cairn::broker {
namespace {

using Directory = protocol::DescribeLogDirsResponse::DescribeLogDirsResult;

/// Nothing: all partitions.
std::optional<std::set<TopicPartition>> wanted(const protocol::DescribeLogDirsRequest& request) {
  if (!request.topics) return std::nullopt;
  std::set<TopicPartition> all;
  for (const auto& topic : *request.topics) {
    for (const std::int32_t index : topic.partitions) {
      all.insert({topic.topic, PartitionIndex(index)});
    }
  }
  return all;
}

/// One directory's replicas, gathered by topic.
class Replicas {
 public:
  Replicas(Directory& into, const std::optional<std::set<TopicPartition>>& only)
      : into_(into), only_(only) {}

  void add(const storage::PartitionLog& log, std::int64_t lag, bool is_copy) {
    const TopicPartition& id = log.partition();
    if (only_ && !only_->contains(id)) return;
    const auto [at, fresh] = place_.emplace(id.topic, into_.topics.size());
    if (fresh) into_.topics.emplace_back().name = id.topic;
    into_.topics[at->second].partitions.push_back(
        {.partition_index = id.partition.value(),
         .partition_size = static_cast<std::int64_t>(log.size()),
         .offset_lag = lag,
         .is_future_key = is_copy});
  }

 private:
  Directory& into_;
  const std::optional<std::set<TopicPartition>>& only_;
  std::map<std::string, std::size_t> place_;
};

/// Other requests run between slices, because tens of thousands of logs take tens of milliseconds.
runtime::Task<Directory> describe(storage::DirectoryReport& report,
                                  const std::optional<std::set<TopicPartition>>& only) {
  constexpr std::size_t logs_per_slice = 256;
  Directory directory{.log_dir = report.path};
  if (!report.online) {
    directory.error_code = ErrorCode::kafka_storage_error;
    co_return directory;
  }
  directory.total_bytes = static_cast<std::int64_t>(report.total_bytes);
  directory.usable_bytes = static_cast<std::int64_t>(report.usable_bytes);
  Replicas replicas(directory, only);
  for (std::size_t i = 0; i < report.logs.size(); ++i) {
    if (i % logs_per_slice == logs_per_slice - 1) co_await runtime::let_others();
    const auto log = std::move(report.logs[i]);
    // Behind the high watermark, as a follower that was told of it and has not fetched yet.
    replicas.add(*log, std::max<std::int64_t>(log->high_watermark() - log->log_end(), 0), false);
  }
  for (const auto& [copy, of] : report.copies) {
    replicas.add(*copy, of->log_end() - copy->log_end(), true);
  }
  co_return directory;
}

}  // namespace

runtime::Task<protocol::DescribeLogDirsResponse> handle(Broker& broker, const RequestContext&,
                                                        protocol::DescribeLogDirsRequest request) {
  protocol::DescribeLogDirsResponse response;
  const auto only = wanted(request);
  auto reports = co_await broker.partitions.directories().describe();
  const bool tells_cordoned = metadata::supports_cordoning(broker.image()->metadata_version());
  for (storage::DirectoryReport& report : reports) {
    response.results.push_back(co_await describe(report, only));
    response.results.back().is_cordoned = report.online && report.cordoned && tells_cordoned;
    if (balance::wants_volumes(request))
      balance::set_volume(response.results.back(), report.volume);
  }
  co_return response;
}

runtime::Task<protocol::DescribeLogDirsResponse> describe_all_log_dirs(Broker& broker) {
  const RequestContext context;
  protocol::DescribeLogDirsResponse all;
  for (Broker* const side : broker.shards) {
    auto describe_shard = [side, &context] {
      return handle(*side, context, balance::request_with_volumes());
    };
    auto part = co_await runtime::call_on(broker.shard, side->shard, describe_shard);
    if (side == broker.shards.front()) {
      all = std::move(part);
    } else {
      merge(all, std::move(part));
    }
  }
  co_return all;
}

}  // namespace cairn::broker
