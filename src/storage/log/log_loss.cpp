// SPDX-License-Identifier: Apache-2.0
// Truncations of committed records, which keep the removed bytes. Only the segment that holds the
// offset is copied. The truncation renames later segments instead of deleting them, so after a
// crash at any point each byte is still in the log or in a kept file.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/storage/log_verification.hpp>
#include <cairn/storage/removed_records.hpp>

#include "log_truncation.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/rebuild_marker.hpp"
#include "recovery/set_aside.hpp"
#include "segment_inspection.hpp"

namespace cairn::storage {

namespace {

/// Where a truncation to `offset` cuts the segment.
runtime::Task<Result<std::uint64_t>> cut_position(PartitionLog& log,
                                                  std::shared_ptr<Segment> segment, Offset offset) {
  SegmentInspection check(log, std::move(segment));
  CO_TRY(const SegmentInspection::Outcome outcome, co_await check.run(offset, 1));
  const auto range = log.damage().range_at(offset);
  co_return range ? range->from : outcome.first_valid.at;
}

void keep_segments_from(const LogFiles& files, std::size_t first, const char* suffix) {
  for (std::size_t i = first; i < files.segments().size(); ++i) {
    files.segments()[i]->damage.kept_as = suffix;
  }
}

/// Copies the tail of the segment that holds `offset`. Returns the copy's path, which is empty if
/// there is no tail. REQUIRES: the writer's turn.
runtime::Task<Result<std::string>> copy_tail_at(PartitionLog& log, Offset offset,
                                                const char* suffix) {
  runtime::Disk& disk = log.environment().disk;
  const std::shared_ptr<Segment> segment = log.files().segments()[log.files().index_of(offset)];
  CO_TRY(const std::uint64_t position, co_await cut_position(log, segment, offset));
  if (position >= segment->size) co_return std::string();
  CO_TRY(co_await log.health().check_room(disk, segment->size - position));
  const std::string file = segment->path(log.files().directory(), log::FileKind::segment);
  CO_TRY(std::string kept,
         co_await free_name(disk, fmt::format("{}{}-at-{}", file, suffix, position)));
  CO_TRY(co_await keep_tail(disk, file, position, kept));
  co_return kept;
}

std::unexpected<Error> poison_unless_full(PartitionLog& log, const Error& error,
                                          std::string_view what) {
  const bool is_broken =
      error.code == ErrorCode::kafka_storage_error && !runtime::is_no_space(error) && log.healthy();
  return is_broken ? log.poison(error, what) : std::unexpected(error);
}

/// After an unclean election of this replica, the discarded files may be the only copy.
runtime::Task<Result<>> save_unreplaced(PartitionLog& log, Offset loss) {
  CO_TRY(const auto saved,
         co_await save_discarded_files(log.environment().disk, log.files().directory()));
  if (saved.empty()) co_return Result<>();
  logging::error(
      "a rebuild did not restore offsets {} to {}, saved the discarded records: partition={} "
      "files={}",
      log.log_end(), loss - 1, log.partition(), fmt::format("{}", fmt::join(saved, ",")));
  co_return Result<>();
}

/// Runs `restart` under a rebuild marker, so that a crash leaves all segments or none.
runtime::Task<Result<>> restart_atomically(PartitionLog& log, runtime::Task<Result<>> restart) {
  runtime::Disk& disk = log.environment().disk;
  const Offset start = log.earliest();
  Result<> done = co_await write_rebuild_marker(disk, log.files().directory(), start);
  if (done) done = co_await std::move(restart);
  if (!log.healthy()) co_return done ? log.usable() : done;  // the next start completes it
  const Result<> removed = co_await remove_rebuild_marker(disk, log.files().directory(), start);
  if (!removed) co_return log.poison(removed.error(), "removing the rebuild marker");
  co_return done;
}

/// Removes the files that a truncation of corrupt records wrote before it ran out of space.
runtime::Task<> undo_discard(PartitionLog& log, std::string copy, Offset loss) {
  runtime::Disk& disk = log.environment().disk;
  if (!copy.empty()) (void)co_await disk.remove(std::move(copy));
  if (log.damage().loss() == loss) co_return;
  (void)co_await disk.remove(log.files().path(loss_marker_name(loss)));
}

/// The loss marker covers the ranges that were discarded.
runtime::Task<Result<>> forget_discarded_removals(PartitionLog& log) {
  const std::set<RemovedRange> ranges = log.damage().removed().ranges;
  for (const RemovedRange& range : ranges) {
    if (std::max(range.first, log.log_start()) < log.log_end()) continue;
    CO_TRY(co_await forget_removal(log, range));
  }
  co_return Result<>();
}

runtime::Task<Result<>> remove_loss_from_disk(PartitionLog& log) {
  if (!log.on_disk()) co_return Result<>();
  if (const Offset loss = required(log.damage().loss()); log.log_end() < loss) {
    CO_TRY(co_await save_unreplaced(log, loss));
  }
  co_return co_await remove_loss_files(log.environment().disk, log.files().directory());
}

}  // namespace

runtime::Task<Result<>> check_room_to_discard(PartitionLog& log, Offset offset) {
  std::uint64_t bytes = log.size();
  if (offset > log.log_start()) {
    const std::size_t index = log.files().index_of(offset);
    for (std::size_t i = 0; i < index; ++i) bytes -= log.files().segments()[i]->size;
    CO_TRY(const std::uint64_t position,
           co_await cut_position(log, log.files().segments()[index], offset));
    bytes -= std::min(bytes, position);
  }
  Result<> room = co_await log.health().check_room(log.environment().disk, bytes);
  if (!room)
    room.error().detail =
        ErrorDetail(fmt::format("a rebuild needs {} bytes of free space above the reserve", bytes));
  co_return room;
}

runtime::Task<Result<>> PartitionLog::clear_loss() {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (!damage().loss()) co_return Result<>();
  const Result<> removed = co_await remove_loss_from_disk(*this);
  if (!removed) co_return poison_unless_full(*this, removed.error(), "removing the loss marker");
  damage().set_loss(std::nullopt);
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::discard_from(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (!on_disk_) co_return Result<>();
  runtime::Disk& disk = environment_.disk;
  const std::optional<Offset> earlier = damage().loss();
  const Offset loss = std::max(high_watermark_, earlier.value_or(high_watermark_));
  const bool restarts = offset <= log_start_;
  Result<> done = co_await check_room_to_discard(*this, offset);
  if (done) done = co_await write_loss_marker(disk, files_.directory(), loss);
  Result<std::string> copy;
  if (done && !restarts) copy = co_await copy_tail_at(*this, offset, discarded_suffix);
  if (!copy) done = std::unexpected(copy.error());
  if (done) {
    damage().set_loss(loss);
    keep_segments_from(files_, restarts ? 0 : files_.index_of(offset) + 1, discarded_suffix);
    const std::uint64_t generation = generation_;
    Truncation truncation(*this);
    runtime::Task<Result<>> cut = restarts ? truncation.fully(earliest()) : truncation.to(offset);
    if (restarts) cut = restart_atomically(*this, std::move(cut));
    done = co_await std::move(cut);
    if (done) co_return co_await forget_discarded_removals(*this);
    // Once the truncation has begun, the marker and the copy must stay.
    if ((restarts || generation != generation_) && !healthy()) co_return done;
    keep_segments_from(files_, 0, nullptr);
    damage().set_loss(earlier);
  }
  if (runtime::is_no_space(done.error())) co_await undo_discard(*this, copy.value_or(""), loss);
  co_return poison_unless_full(*this, done.error(), "discarding corrupt records");
}

runtime::Task<Result<std::string>> PartitionLog::save_from(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (offset >= log_end_) co_return std::string();
  Result<std::string> copy = co_await copy_tail_at(*this, offset, saved_suffix);
  if (!copy) co_return poison_unless_full(*this, copy.error(), "saving truncated records");
  const std::size_t later = files_.index_of(offset) + 1;
  keep_segments_from(files_, later, saved_suffix);
  if (!copy->empty() || later == segment_count()) co_return copy;
  std::string name = files_.segments()[later]->path(files_.directory(), log::FileKind::segment);
  co_return co_await free_name(environment_.disk, name + saved_suffix);
}

}  // namespace cairn::storage
