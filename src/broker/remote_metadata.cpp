// SPDX-License-Identifier: Apache-2.0
#include <cairn/broker/remote_metadata.hpp>

#include "handlers/internal_topics.hpp"
#include "leader_calls.hpp"

namespace cairn::broker {
namespace {

constexpr std::chrono::milliseconds remote_metadata_timeout(5'000);

/// The result of the one partition that the request has named.
template <class Topics, class Partitions>
auto sole_result(Topics& topics, Partitions partitions)
    -> Result<std::ranges::range_value_t<decltype(topics[0].*partitions)>> {
  if (topics.empty() || (topics[0].*partitions).empty())
    return fail(ErrorCode::network_exception, "the response has no result");
  auto& result = (topics[0].*partitions)[0];
  if (result.error_code != ErrorCode::none) return fail(result.error_code);
  return std::move(result);
}

}  // namespace

template <class Request>
runtime::Task<Result<typename Request::Response>> RemoteMetadata::call(PartitionIndex partition,
                                                                       Request request) {
  auto send = [&] {
    return call_leader(broker_, {std::string(config::remote_metadata_topic), partition},
                       std::move(request), broker_.now() + 2 * remote_metadata_timeout);
  };
  co_return co_await runtime::call_on(caller_, broker_.shard, send);
}

runtime::Task<> RemoteMetadata::create() {
  return runtime::call_on(caller_, broker_.shard, [this] {
    return create_as_broker(broker_,
                            {remote_metadata_creation(config_, broker_.image()->brokers.size())});
  });
}

runtime::Task<Result<Offset>> RemoteMetadata::append(TopicId topic, PartitionIndex partition,
                                                     Bytes batch) {
  protocol::ProduceRequest request{.acks = -1, .timeout_ms = remote_metadata_timeout.count()};
  request.topic_data.push_back(
      {.name = std::string(config::remote_metadata_topic), .topic_id = topic});
  request.topic_data.back().partition_data.push_back(
      {.index = partition.value(), .records = protocol::Records::owning(std::move(batch))});
  CO_TRY(auto response, co_await call(partition, std::move(request)));
  using Topic = decltype(response.responses)::value_type;
  CO_TRY(const auto result, sole_result(response.responses, &Topic::partition_responses));
  co_return Offset(result.base_offset);
}

runtime::Task<Result<remote::MetadataSlice>> RemoteMetadata::read(TopicId topic,
                                                                  PartitionIndex partition,
                                                                  Offset from) {
  constexpr std::int32_t max_bytes = 1 << 20;
  protocol::FetchRequest request;
  request.max_bytes = max_bytes;
  auto& wanted = request.topics.emplace_back();
  wanted.topic = config::remote_metadata_topic;
  wanted.topic_id = topic;
  wanted.partitions.push_back({.partition = partition.value(),
                               .fetch_offset = from.value(),
                               .partition_max_bytes = max_bytes});
  CO_TRY(auto response, co_await call(partition, std::move(request)));
  if (response.error_code != ErrorCode::none) co_return fail(response.error_code);
  using Topic = decltype(response.responses)::value_type;
  CO_TRY(const auto result, sole_result(response.responses, &Topic::partitions));
  co_return remote::MetadataSlice{result.records.value_or(protocol::Records()),
                                  Offset(result.high_watermark)};
}

runtime::Task<Result<Offset>> RemoteMetadata::log_start(PartitionIndex partition) {
  constexpr std::int64_t earliest_timestamp = -2;
  return list_offset(partition, earliest_timestamp);
}

runtime::Task<Result<Offset>> RemoteMetadata::committed_end(PartitionIndex partition) {
  constexpr std::int64_t latest_timestamp = -1;
  return list_offset(partition, latest_timestamp);
}

runtime::Task<Result<Offset>> RemoteMetadata::list_offset(PartitionIndex partition,
                                                          std::int64_t timestamp) {
  protocol::ListOffsetsRequest request{.replica_id = -1};
  request.topics.push_back({.name = std::string(config::remote_metadata_topic)});
  request.topics.back().partitions.push_back(
      {.partition_index = partition.value(), .timestamp = timestamp});
  CO_TRY(auto response, co_await call(partition, std::move(request)));
  using Topic = decltype(response.topics)::value_type;
  CO_TRY(const auto result, sole_result(response.topics, &Topic::partitions));
  co_return Offset(result.offset);
}

}  // namespace cairn::broker
