// SPDX-License-Identifier: Apache-2.0
// ListOffsets (key 2), versions 1-11. A timestamp of a record, or one of Kafka's marks: -1 latest,
// -2 earliest, -3 the largest timestamp (KIP-734), -4 earliest local (KIP-405), -5 latest tiered
// (KIP-1005), -6 earliest pending upload (KIP-1023). Searches in remote storage run side by side,
// within the request's timeout (KIP-1075).
#include <algorithm>
#include <set>

#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/partition/tiered_logs.hpp>

#include "apis.hpp"

namespace cairn::broker {
namespace {

using namespace protocol;
using partition::Partition;
using storage::ReadBound;
using storage::TimestampHit;
using Asked = ListOffsetsRequest::ListOffsetsPartition;
using OffsetAnswer = ListOffsetsResponse::ListOffsetsPartitionResponse;

constexpr std::int16_t first_version_with_epoch = 4;
constexpr std::int16_t first_version_with_not_available = 5;

enum Mark : std::int64_t {
  latest = -1,
  earliest = -2,
  max_timestamp = -3,
  earliest_local = -4,
  latest_tiered = -5,
  earliest_pending_upload = -6,
};

std::int16_t first_version_of(std::int64_t timestamp) {
  switch (timestamp) {
    case max_timestamp:
      return 7;
    case earliest_local:
      return 8;
    case latest_tiered:
      return 9;
    case earliest_pending_upload:
      return 11;
    default:
      return timestamp < earliest_pending_upload ? INT16_MAX : 1;
  }
}

/// Such a request may go to any replica.
bool is_debugging(const ListOffsetsRequest& request) {
  return request.replica_id == partition::debugging_replica_id;
}

/// The end of the log is also known to a follower.
Result<Offset> end_of(const Partition& partition, ReadBound bound) {
  if (bound == ReadBound::log_end) return partition.records().log_end();
  return partition.latest_offset(bound);
}

ReadBound bound_of(const ListOffsetsRequest& request) {
  if (request.replica_id >= 0 || is_debugging(request)) return ReadBound::log_end;
  return request.isolation_level == 1 ? ReadBound::last_stable : ReadBound::high_watermark;
}

TimestampHit hit_at(const partition::PartitionRecords& records, Offset offset) {
  if (offset == no_offset) return {};
  return {.offset = offset, .leader_epoch = records.epoch_of(offset)};
}

/// `uploaded_end` is no_offset if no upload is known.
Offset first_pending_upload(const partition::PartitionRecords& records, Offset uploaded_end) {
  if (!records.is_tiered()) return no_offset;
  if (uploaded_end != no_offset) return std::max(uploaded_end, records.log_start());
  return records.log_start() == records.local_start() ? records.log_start() : no_offset;
}

Instant remote_deadline(const Broker& broker, const ListOffsetsRequest& request) {
  if (request.timeout_ms > 0) return broker.now() + std::chrono::milliseconds(request.timeout_ms);
  const partition::TieredLogs* const tiered = broker.partitions.tiered_logs();
  return broker.now() + (tiered != nullptr ? tiered->limits().list_offsets_timeout : Duration());
}

/// Finds one offset; a hit without an offset means that there is none.
runtime::Task<Result<TimestampHit>> look_up(std::shared_ptr<Partition> partition,
                                            std::int64_t timestamp, ReadBound bound,
                                            Instant deadline) {
  if (bound != ReadBound::log_end) {
    CO_TRY(partition->check_restored(ErrorCode::offset_not_available));
  }
  const partition::PartitionRecords records = partition->records();
  switch (timestamp) {
    case latest: {
      CO_TRY(const Offset offset, end_of(*partition, bound));
      co_return TimestampHit{.offset = offset, .leader_epoch = partition->leader_epoch()};
    }
    case earliest:
      co_return hit_at(records, records.log_start());
    case earliest_local:
      co_return hit_at(records, records.local_start());
    case latest_tiered: {
      const Offset end = co_await records.uploaded_end(deadline);
      co_return hit_at(records, end == no_offset ? no_offset : end - 1);
    }
    case earliest_pending_upload: {
      const Offset end = co_await records.uploaded_end(deadline);
      co_return hit_at(records, first_pending_upload(records, end));
    }
    default:
      break;
  }
  const Result<Offset> latest_before = end_of(*partition, bound);
  auto search = timestamp == max_timestamp
                    ? records.offset_of_max_timestamp()
                    : records.offset_for_timestamp(timestamp, bound, deadline);
  const auto found = co_await std::move(search);
  if (!found)
    co_return std::unexpected(partition::read_error_for_client(*partition, found.error()));
  const std::optional<TimestampHit>& hit = *found;
  if (hit && hit->offset < records.bound_of(bound)) co_return *hit;
  // Nothing is certain while "latest" has no answer: a consumer could go back (L11).
  CO_TRY(latest_before);
  co_return TimestampHit{};
}

runtime::Task<OffsetAnswer> answer_one(Broker& broker, std::int16_t version, std::string topic,
                                       Asked asked, const ListOffsetsRequest& request) {
  OffsetAnswer answer{.partition_index = asked.partition_index};
  const PartitionIndex index(asked.partition_index);
  const auto partition = broker.partitions.find(topic, index);
  if (!partition) {
    answer.error_code = broker.partitions.why_missing(topic, index);
    co_return answer;
  }
  if (version < first_version_of(asked.timestamp)) {
    answer.error_code = ErrorCode::unsupported_version;
    co_return answer;
  }
  const Epoch epoch(asked.current_leader_epoch);
  const Result<> usable =
      is_debugging(request) ? partition->check_replica(epoch) : partition->check_leader(epoch);
  if (!usable) {
    answer.error_code = usable.error().code;
    co_return answer;
  }
  const auto hit = co_await look_up(partition, asked.timestamp, bound_of(request),
                                    remote_deadline(broker, request));
  if (!hit) {
    answer.error_code = hit.error().code;
    if (answer.error_code == ErrorCode::offset_not_available &&
        version < first_version_with_not_available) {
      answer.error_code = ErrorCode::leader_not_available;
    }
    co_return answer;
  }
  answer.timestamp = hit->timestamp;
  answer.offset = hit->offset.value();
  if (version >= first_version_with_epoch) answer.leader_epoch = hit->leader_epoch.value();
  co_return answer;
}

runtime::Task<> store_answer(runtime::Task<OffsetAnswer> search, OffsetAnswer& answer) {
  answer = co_await std::move(search);
}

/// Sorts instead of building a set, because clients repeat large requests while logs are loading.
std::set<TopicPartition> named_twice(const ListOffsetsRequest& request) {
  std::vector<std::pair<std::int32_t, std::string_view>> named;
  for (const auto& topic : request.topics) {
    for (const Asked& asked : topic.partitions)
      named.emplace_back(asked.partition_index, topic.name);
  }
  std::ranges::sort(named);
  std::set<TopicPartition> twice;
  for (std::size_t i = 1; i < named.size(); ++i) {
    if (named[i] != named[i - 1]) continue;
    twice.insert({std::string(named[i].second), PartitionIndex(named[i].first)});
  }
  return twice;
}

}  // namespace

runtime::Task<ListOffsetsResponse> handle(Broker& broker, const RequestContext& context,
                                          ListOffsetsRequest request) {
  ListOffsetsResponse response;
  const std::set<TopicPartition> twice = named_twice(request);
  std::vector<runtime::Task<>> remote_searches;
  response.topics.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    answered.partitions.reserve(topic.partitions.size());  // the searches refer to the elements
    for (const Asked& asked : topic.partitions) {
      const PartitionIndex index(asked.partition_index);
      OffsetAnswer& answer = answered.partitions.emplace_back(OffsetAnswer{
          .partition_index = asked.partition_index, .error_code = ErrorCode::invalid_request});
      if (!twice.empty() && twice.contains({topic.name, index})) continue;
      auto search = answer_one(broker, context.version, topic.name, asked, request);
      const auto partition = broker.partitions.find(topic.name, index);
      if (partition != nullptr && partition->records().is_tiered()) {
        remote_searches.push_back(store_answer(std::move(search), answer));
      } else {
        answer = co_await std::move(search);
      }
    }
  }
  if (!remote_searches.empty()) co_await do_all(broker.shard.context(), std::move(remote_searches));
  co_return response;
}

}  // namespace cairn::broker
