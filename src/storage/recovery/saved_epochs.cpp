// SPDX-License-Identifier: Apache-2.0
#include "saved_epochs.hpp"

#include <algorithm>

#include <cairn/log/checkpoint.hpp>

#include "log/segment.hpp"
#include "log/segment_walk.hpp"

namespace cairn::storage {

namespace {

/// The epoch and the base offset of the first whole batch that ends after `start`.
runtime::Task<Result<std::optional<log::EpochEntry>>> first_batch_from(Environment& environment,
                                                                       const LogFiles& files,
                                                                       Offset start) {
  for (std::size_t i = files.index_of(start); i < files.segments().size(); ++i) {
    const std::shared_ptr<Segment> segment = files.segments()[i];
    if (segment->size == 0) continue;
    CO_TRY(const std::uint64_t position,
           co_await segment->position_for_offset(files.directory(), start));
    CO_TRY(auto file, co_await segment->file(files.directory()));
    SegmentWalk walk(environment, std::move(file), segment->base_offset, position, segment->size);
    CO_TRY(auto batch, co_await walk.next_whole());
    while (batch && batch->next_offset() <= start) {
      CO_TRY(batch, co_await walk.next_whole());
    }
    if (batch) co_return log::EpochEntry{batch->leader_epoch(), batch->base_offset()};
  }
  co_return std::nullopt;
}

}  // namespace

runtime::Task<Result<std::optional<log::EpochCache>>> read_epoch_checkpoint(
    runtime::Disk& disk, const LogFiles& files, const FileNames& names) {
  if (!names.contains(log::file_names::leader_epochs)) co_return std::nullopt;
  std::string name = files.path(log::file_names::leader_epochs);
  CO_TRY(const Bytes content, co_await runtime::read_file(disk, std::move(name)));
  const auto entries = log::decode_epoch_checkpoint(content);
  if (!entries) co_return std::nullopt;
  co_return log::EpochCache(*entries);
}

runtime::Task<Result<bool>> epochs_cover_start(Environment& environment, const LogFiles& files,
                                               const log::EpochCache& epochs, Offset log_start) {
  const auto first = epochs.earliest();
  const Offset start = std::max(log_start, files.first_base());
  if (!first || first->start_offset <= start) co_return true;
  // If the cleaner has removed the first batches, the epochs may begin above the log start.
  CO_TRY(const auto batch, co_await first_batch_from(environment, files, start));
  co_return (!batch || batch->epoch == no_epoch || batch->start_offset >= first->start_offset);
}

runtime::Task<Result<bool>> has_raised_entry(Environment& environment, const LogFiles& files,
                                             const log::EpochCache& epochs, Offset offset,
                                             Epoch epoch) {
  const auto entries = epochs.entries();
  const auto after = std::ranges::upper_bound(entries, offset, {}, &log::EpochEntry::start_offset);
  if (after == entries.begin()) co_return false;
  const auto entry = std::prev(after);
  // Epochs never fall, so a batch below the entry before is itself corrupt.
  const Epoch least = entry == entries.begin() ? Epoch(0) : std::prev(entry)->epoch;
  if (epoch >= entry->epoch || epoch < least) co_return false;
  CO_TRY(const auto first, co_await first_batch_from(environment, files, entry->start_offset));
  co_return (first && first->epoch < entry->epoch);
}

}  // namespace cairn::storage
