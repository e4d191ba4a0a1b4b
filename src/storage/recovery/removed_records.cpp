// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/removed_records.hpp>

#include "loss_marker.hpp"

namespace cairn::storage {

namespace {

std::string removal_marker_name(RemovedRange range) {
  return fmt::format("{:020}-{:020}.removed", range.first.value(), range.next.value());
}

/// Compaction also leaves empty batches, but they keep their timestamp.
std::optional<Offset> find_placeholder(BytesView batches) {
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    if (batch->record_count() == 0 && !batch->has_producer() &&
        batch->max_timestamp() == no_timestamp) {
      return batch->base_offset();
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<RemovedRange> parse_removal_marker(std::string_view name) {
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto first = parse_marker(name.substr(0, dash), "");
  const auto next = parse_marker(name.substr(dash + 1), ".removed");
  if (!first || !next) return std::nullopt;
  return RemovedRange{*first, *next};
}

runtime::Task<Result<>> write_removal_marker(runtime::Disk& disk, std::string directory,
                                             RemovedRange range) {
  std::string name = directory + "/" + removal_marker_name(range);
  CO_TRY(co_await runtime::write_file(disk, std::move(name), Bytes(), runtime::Durability::synced));
  co_return co_await disk.sync_directory(std::move(directory));
}

runtime::Task<Result<>> copy_removal_markers(const PartitionLog& original, PartitionLog& copy) {
  const std::set<RemovedRange> ranges = original.damage().removed().ranges;
  for (const RemovedRange& range : ranges) {
    CO_TRY(co_await write_removal_marker(copy.environment().disk, copy.files().directory(), range));
  }
  co_return Result<>();
}

runtime::Task<Result<>> forget_removal(PartitionLog& log, RemovedRange range) {
  std::string name = log.files().path(removal_marker_name(range));
  const Result<> removed = co_await log.environment().disk.remove(std::move(name));
  if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  log.damage().removed().ranges.erase(range);
  co_return Result<>();
}

runtime::Task<Result<>> save_discarded_if_incomplete(PartitionLog& log, BytesView batches) {
  const std::optional<Offset> offset = find_placeholder(batches);
  if (!offset || !log.on_disk() || MUTANT("FIX4")) co_return Result<>();
  runtime::Disk& disk = log.environment().disk;
  CO_TRY(const auto saved, co_await save_discarded_files(disk, log.files().directory()));
  if (saved.empty()) co_return Result<>();
  logging::error(
      "`cairn log repair` has removed offset {} from the leader, saved the records that the "
      "rebuild discarded: partition={} files={}",
      *offset, log.partition(), fmt::format("{}", fmt::join(saved, ",")));
  co_return co_await disk.sync_directory(log.files().directory());
}

}  // namespace cairn::storage
