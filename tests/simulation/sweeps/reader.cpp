// SPDX-License-Identifier: Apache-2.0
#include "reader.hpp"

#include <cairn/record/control.hpp>
#include <cairn/survey/record_reader.hpp>

namespace cairn::sweeps {
namespace {

using runtime::Task;

/// Returns the offset that follows the last batch.
Offset take_records(survey::FetchedLog fetched, Readout& readout) {
  Offset next = fetched.from;
  for (record::BatchIterator batches(fetched.batches); const auto batch = batches.next();) {
    next = std::max(next, batch->next_offset());
    const auto [from, to] = fetched.aborted.equal_range(batch->producer_id());
    const auto aborted =
        std::find_if(from, to, [&](const auto& one) { return one.second <= batch->last_offset(); });
    if (batch->is_control()) {
      const auto marker = record::parse_marker_batch(*batch);
      const bool aborts = marker && marker->type == record::ControlType::abort;
      if (aborts && aborted != to) fetched.aborted.erase(aborted);
      continue;
    }
    Isolated state = Isolated::committed;
    if (batch->is_transactional() && aborted != to) state = Isolated::aborted;
    if (batch->base_offset() >= fetched.stable) state = Isolated::unstable;
    const auto take = [&](const record::RecordView& one) {
      if (one.offset < fetched.from) return;
      readout.records.push_back({fetched.partition, one.offset,
                                 std::string(as_text(one.key.value_or(BytesView()))),
                                 std::string(as_text(one.value.value_or(BytesView()))), state});
    };
    if (!batch->crc_matches() || !record::for_each_record(*batch, {}, take)) {
      readout.records.push_back({fetched.partition, batch->base_offset(), "a corrupt batch", ""});
    }
  }
  return next;
}

Task<Result<Offset>> list_offset(client::Admin& admin, TopicPartition partition,
                                 std::int64_t timestamp) {
  std::map<TopicPartition, std::int64_t> request{{partition, timestamp}};
  CO_TRY(const auto offsets, co_await admin.list_offsets(std::move(request)));
  CO_TRY(const auto found, offsets.at(partition));
  co_return found.offset;
}

Task<Result<Offset>> fetch_from(client::Cluster& cluster, TopicPartition partition, Offset offset,
                                Readout& readout) {
  const survey::FetchLimits limits{.wait = std::chrono::seconds(1), .wants_outcomes = true};
  std::map<TopicPartition, Offset> from{{partition, offset}};
  const BrokerId leader = cluster.metadata().leader(partition);
  CO_TRY(auto logs, co_await survey::fetch_logs(cluster, leader, std::move(from), limits,
                                                cluster.call_deadline()));
  if (logs.empty()) co_return fail(ErrorCode::unknown_server_error);
  if (logs.front().error != ErrorCode::none) co_return fail(logs.front().error);
  const Offset next = take_records(std::move(logs.front()), readout);
  if (next == offset) co_return fail(ErrorCode::request_timed_out);
  co_return next;
}

Task<Result<>> read_to_end(client::Admin& admin, TopicPartition partition, Readout& readout) {
  constexpr std::int64_t latest = -1, earliest = -2;
  client::Cluster& cluster = admin.cluster();
  CO_TRY(co_await cluster.await_topic(partition.topic, cluster.call_deadline()));
  CO_TRY(Offset offset, co_await list_offset(admin, partition, earliest));
  CO_TRY(const Offset end, co_await list_offset(admin, partition, latest));
  while (offset < end) {
    const Result<Offset> next = co_await fetch_from(cluster, partition, offset, readout);
    offset = next.value_or(offset + 1);
    if (next) continue;
    readout.errors[partition] = next.error().code;
    cluster.mark_stale();
  }
  co_return Result<>();
}

}  // namespace

Task<> read_partition(client::Admin& admin, TopicPartition partition, Readout& readout) {
  const Result<> read = co_await read_to_end(admin, partition, readout);
  if (!read) readout.errors[partition] = read.error().code;
}

}  // namespace cairn::sweeps
