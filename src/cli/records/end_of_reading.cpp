// SPDX-License-Identifier: Apache-2.0
#include "end_of_reading.hpp"

#include <algorithm>

#include "positions.hpp"

namespace cairn::cli {

runtime::Task<Result<>> EndOfReading::note(client::Partitions partitions) {
  CO_TRY(const auto ends, co_await consumer_.end_offsets(std::move(partitions)));
  std::map<TopicPartition, std::int64_t> times;
  for (const auto& [partition, end] : ends) highest_end_ = std::max(highest_end_, end.offset);
  CO_TRY(check_is_no_time(until_, highest_end_, "--until"));
  for (const auto& [partition, end] : ends) {
    Offset& own = ends_[partition] = end.offset;
    if (until_.kind == Kind::beginning) own = Offset(0);
    if (until_.kind == Kind::offset) own = std::min(own, Offset(until_.number));
    if (until_.kind == Kind::before_end) own = own - until_.number;
    if (until_.kind == Kind::time) times[partition] = until_.number;
  }
  if (times.empty()) co_return Result<>{};
  CO_TRY(const auto found, co_await consumer_.offsets_for_times(std::move(times)));
  for (const auto& [partition, place] : found) {
    if (place.offset != no_offset) ends_[partition] = std::min(ends_[partition], place.offset);
  }
  co_return Result<>{};
}

runtime::Task<Result<>> EndOfReading::look(bool poll_was_quiet) {
  const auto assignment = consumer_.assignment();
  const bool idle = poll_was_quiet && assignment.empty() && consumer_.settled();
  idle_polls_ = idle ? idle_polls_ + 1 : 0;
  std::erase_if(ends_, [&](const auto& entry) { return !assignment.contains(entry.first); });
  client::Partitions fresh;
  for (const auto& partition : assignment) {
    if (!ends_.contains(partition)) fresh.push_back(partition);
  }
  if (fresh.empty()) co_return Result<>{};
  co_return co_await note(std::move(fresh));
}

void EndOfReading::trim(client::PolledRecords& polled) {
  const auto end = ends_.find(polled.partition);
  if (end == ends_.end()) return;
  const auto beyond = [&](const auto& record) { return record.offset >= end->second; };
  const auto first = std::ranges::find_if(polled.records, beyond);
  if (first == polled.records.end()) return;
  // A group may have begun beyond the end, and must not be moved back.
  consumer_.seek(polled.partition, first->offset);
  polled.records.erase(first, polled.records.end());
  consumer_.pause(polled.partition);
}

bool EndOfReading::reached() const {
  // While the group is being joined, having no partition says nothing.
  if (!consumer_.settled()) return false;
  const auto assignment = consumer_.assignment();
  constexpr int idle_enough = 5;  // a second or so: others have the partitions
  if (assignment.empty()) return idle_polls_ >= idle_enough;
  return std::ranges::all_of(assignment, [&](const TopicPartition& partition) {
    const auto position = consumer_.position(partition);
    const auto end = ends_.find(partition);
    return position && end != ends_.end() && *position >= end->second;
  });
}

}  // namespace cairn::cli
