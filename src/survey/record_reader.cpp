// SPDX-License-Identifier: Apache-2.0
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/survey/record_reader.hpp>

namespace cairn::survey {

runtime::Task<Result<std::vector<FetchedLog>>> fetch_logs(client::Cluster& cluster, BrokerId leader,
                                                          std::map<TopicPartition, Offset> from,
                                                          FetchLimits limits, Instant deadline) {
  constexpr std::int16_t last_version_with_names = 12;
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(limits.wait.count());
  request.min_bytes = 1;
  request.max_bytes = limits.total_bytes;
  for (const auto& [partition, offset] : from) {
    if (request.topics.empty() || request.topics.back().topic != partition.topic) {
      request.topics.emplace_back().topic = partition.topic;
    }
    request.topics.back().partitions.push_back({.partition = partition.partition.value(),
                                                .fetch_offset = offset.value(),
                                                .partition_max_bytes = limits.partition_bytes});
  }
  CO_TRY(const auto peer, co_await cluster.reach(leader, limits.channel, deadline));
  CO_TRY(const auto response,
         co_await peer->ask(std::move(request), last_version_with_names, deadline));
  if (response.response.error_code != ErrorCode::none)
    co_return fail(response.response.error_code, "the fetch failed");
  std::vector<FetchedLog> logs;
  for (const auto& topic : response.response.responses) {
    for (const auto& data : topic.partitions) {
      const auto requested = from.find({topic.topic, PartitionIndex(data.partition_index)});
      if (requested == from.end()) continue;
      logs.push_back({.partition = requested->first,
                      .from = requested->second,
                      .error = data.error_code,
                      .start = Offset(data.log_start_offset),
                      .end = Offset(data.high_watermark),
                      .batches = data.records ? data.records->view() : BytesView(),
                      .frame = response.frame});
    }
  }
  co_return logs;
}

Scanned scan(const FetchedLog& log, std::size_t& budget,
             const std::function<bool(const record::RecordView&)>& visit) {
  constexpr record::DecompressionLimit limit{.max_output = std::size_t{16} << 20};
  const Bytes converted =
      record::legacy_size_from_front(log.batches) ? record::up_convert_all(log.batches) : Bytes();
  record::BatchIterator batches(converted.empty() ? log.batches : BytesView(converted));
  Scanned scanned{.next = log.from};
  while (budget > 0) {
    const auto batch = batches.next();
    if (!batch) break;
    if (!batch->is_control()) {
      auto reader = record::RecordReader::open(*batch, limit);
      budget -= std::min(budget, reader ? reader->bytes().size() : limit.max_output);
      while (const auto record = reader ? reader->next() : std::nullopt) {
        if (record->offset < scanned.next) continue;
        scanned.next = record->offset + 1;
        if (!visit(*record)) return scanned;
      }
      if (const Result<> status = reader ? reader->status() : std::unexpected(reader.error());
          !status) {
        scanned.problem =
            fmt::format("skipped offsets {} to {} of {}: {}", scanned.next, batch->last_offset(),
                        log.partition, status.error().message());
      }
    }
    scanned.next = std::max(scanned.next, batch->next_offset());
  }
  return scanned;
}

}  // namespace cairn::survey
