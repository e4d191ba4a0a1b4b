// SPDX-License-Identifier: Apache-2.0
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/record/control.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/survey/record_reader.hpp>

namespace cairn::survey {

namespace {

/// With wants_outcomes it reads committed, because only then does the broker list what was aborted.
runtime::Task<Result<std::vector<FetchedLog>>> fetch_once(client::Cluster& cluster, BrokerId leader,
                                                          std::map<TopicPartition, Offset> from,
                                                          FetchLimits limits, Instant deadline) {
  constexpr std::int16_t last_version_with_names = 12;
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(limits.wait.count());
  request.min_bytes = limits.is_probe ? 0 : 1;
  request.isolation_level = limits.wants_outcomes ? 1 : 0;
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
                      .frame = response.frame,
                      .stable = Offset(data.last_stable_offset)});
      if (!data.aborted_transactions) continue;
      for (const auto& one : *data.aborted_transactions)
        logs.back().aborted.emplace(ProducerId(one.producer_id), Offset(one.first_offset));
    }
  }
  co_return logs;
}

/// Of batches of one producer that no fetched marker ends. `ended`: its last marker before them.
Outcome outcome_without_marker(const FetchedLog& log, ProducerId producer, Offset ended,
                               Offset first, Offset fetched_end) {
  if (first < log.stable) {
    const auto [from, to] = log.aborted.equal_range(producer);
    const auto covers = [&](const auto& one) { return one.second > ended && one.second <= first; };
    return std::any_of(from, to, covers) ? Outcome::aborted : Outcome::committed;
  }
  return first == log.stable || fetched_end >= log.end ? Outcome::open : Outcome::unknown;
}

}  // namespace

runtime::Task<Result<std::vector<FetchedLog>>> fetch_logs(client::Cluster& cluster, BrokerId leader,
                                                          std::map<TopicPartition, Offset> from,
                                                          FetchLimits limits, Instant deadline) {
  CO_TRY(auto logs, co_await fetch_once(cluster, leader, std::move(from), limits, deadline));
  std::map<TopicPartition, Offset> unstable;
  std::erase_if(logs, [&](const FetchedLog& log) {
    const bool is_unstable = limits.wants_outcomes && log.error == ErrorCode::none &&
                             log.from >= log.stable && log.from < log.end;
    if (is_unstable) unstable[log.partition] = log.from;
    return is_unstable;
  });
  if (unstable.empty()) co_return logs;
  limits.wants_outcomes = false;
  const Instant later = cluster.call_deadline();
  CO_TRY(auto more, co_await fetch_once(cluster, leader, std::move(unstable), limits, later));
  for (FetchedLog& log : more) {
    // Without the list of aborted transactions, nothing that was unstable counts as committed.
    if (log.stable > log.from) log.stable = no_offset;
    logs.push_back(std::move(log));
  }
  co_return logs;
}

std::string_view to_string(Outcome outcome) {
  constexpr std::string_view names[] = {"", "committed", "aborted", "open", "unknown"};
  return names[static_cast<std::size_t>(outcome)];
}

TransactionOutcomes::TransactionOutcomes(const FetchedLog& log) {
  struct Pending {
    Offset ended = no_offset, first = no_offset;
    std::vector<Offset> batches = {};
  };
  if (record::legacy_size_from_front(log.batches)) return;
  std::map<ProducerId, Pending> pending;
  Offset fetched_end = log.from;
  record::BatchIterator batches(log.batches);
  while (const auto batch = batches.next()) {
    fetched_end = batch->next_offset();
    by_batch_[batch->last_offset()] = Outcome::none;
    if (!batch->is_transactional()) continue;
    Pending& own = pending[batch->producer_id()];
    if (!batch->is_control()) {
      if (own.batches.empty()) own.first = batch->base_offset();
      own.batches.push_back(batch->last_offset());
    } else if (const auto marker = record::parse_marker_batch(*batch)) {
      const bool commits = marker->type == record::ControlType::commit;
      for (const Offset last : own.batches)
        by_batch_[last] = commits ? Outcome::committed : Outcome::aborted;
      own = {.ended = batch->last_offset()};
    }
  }
  for (const auto& [producer, own] : pending) {
    const Outcome outcome =
        outcome_without_marker(log, producer, own.ended, own.first, fetched_end);
    for (const Offset last : own.batches) by_batch_[last] = outcome;
  }
}

Outcome TransactionOutcomes::of(Offset offset) const {
  const auto found = by_batch_.lower_bound(offset);
  return found == by_batch_.end() ? Outcome::none : found->second;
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
    if (!batch->is_control() && batch->next_offset() > scanned.next) {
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
