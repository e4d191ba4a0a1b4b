// SPDX-License-Identifier: Apache-2.0
#include "undated_records.hpp"

#include "records/stall_watch.hpp"

namespace cairn::cli {

using runtime::Task;

namespace {

struct Window {
  OffsetRange range = {};
  bool has_dated = false;
  std::optional<Offset> first_undated = {};  // after the last dated record

  void add(const record::RecordView& record) {
    if (record.offset >= range.to) return;
    has_dated |= record.timestamp >= 0;
    if (record.timestamp >= 0) first_undated.reset();
    if (record.timestamp < 0 && !first_undated) first_undated = record.offset;
  }
};

Task<Result<>> read_windows(client::Consumer& consumer, std::map<TopicPartition, Window>& windows) {
  client::Partitions left;
  for (const auto& [partition, window] : windows) left.push_back(partition);
  CO_TRY(consumer.assign(left));
  for (const auto& [partition, window] : windows) {
    consumer.seek(partition, window.range.from);
    consumer.resume(partition);
  }
  for (StallWatch stall(consumer, ""); !left.empty();) {
    CO_TRY(const auto polled, co_await consumer.poll(std::chrono::milliseconds(200)));
    if (co_await runtime::cancelled()) co_return fail(ErrorCode::request_timed_out, "cancelled");
    for (const client::PolledRecords& part : polled) {
      Window& window = windows.at(part.partition);
      for (const record::RecordView& record : part.records) window.add(record);
    }
    std::erase_if(left, [&](const TopicPartition& partition) {
      const bool is_read = consumer.position(partition) >= windows.at(partition).range.to;
      if (is_read) consumer.pause(partition);
      return is_read;
    });
    if (!polled.empty()) continue;
    CO_TRY(co_await stall.check(/*is_behind=*/true));
  }
  co_return Result<>();
}

}  // namespace

Task<Result<std::map<TopicPartition, Offset>>> find_undated_ends(
    client::Consumer& consumer, std::map<TopicPartition, OffsetRange> ranges) {
  constexpr std::int64_t growth = 8;
  std::map<TopicPartition, Offset> found;
  for (std::int64_t size = growth; !ranges.empty();
       size = std::min(size, INT64_MAX / growth) * growth) {
    std::map<TopicPartition, Window> windows;
    for (const auto& [partition, range] : ranges)
      windows[partition].range = {range.to - std::min(size, range.to - range.from), range.to};
    CO_TRY(co_await read_windows(consumer, windows));
    for (const auto& [partition, window] : windows) {
      if (window.first_undated) found[partition] = *window.first_undated;
      OffsetRange& rest = ranges.at(partition);
      rest.to = window.range.from;
      if (window.has_dated || rest.to == rest.from) ranges.erase(partition);
    }
  }
  co_return found;
}

}  // namespace cairn::cli
