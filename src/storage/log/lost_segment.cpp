// SPDX-License-Identifier: Apache-2.0
#include "lost_segment.hpp"

#include <cairn/base/log.hpp>

#include "recovery/loss_marker.hpp"
#include "segment.hpp"

namespace cairn::storage {

namespace {

constexpr std::string_view missing_suffix = ".missing";

/// A segment that has left the log has not vanished.
runtime::Task<Result<bool>> has_vanished(const PartitionLog& log, const Segment& segment) {
  std::string name = segment.path(log.files().directory(), log::FileKind::segment);
  CO_TRY(const runtime::FileStatus status, co_await log.environment().disk.stat(std::move(name)));
  co_return (!status.exists && !segment.deleted);
}

runtime::Task<Result<>> confirm_vanished(PartitionLog& log, const Segment& segment, bool& is_gone) {
  CO_TRY(is_gone, co_await has_vanished(log, segment));
  if (!is_gone || &segment != &log.files().active()) co_return Result<>();
  co_return log.poison({ErrorCode::kafka_storage_error, "the active segment's file is missing"},
                       "verification");
}

runtime::Task<Result<>> swap_in_placeholder(const PartitionLog& log, Segment& segment) {
  segment.deleted = true;
  return write_placeholder(log.environment().disk, log.files(), segment.base_offset);
}

}  // namespace

std::string missing_marker_name(Offset base) {
  return fmt::format("{:020}{}", base.value(), missing_suffix);
}

std::optional<Offset> parse_missing_marker(std::string_view name) {
  return parse_marker(name, missing_suffix);
}

/// The marker comes first, because an empty segment without one looks compacted.
runtime::Task<Result<>> write_placeholder(runtime::Disk& disk, const LogFiles& files, Offset base) {
  const std::vector<std::string> names{missing_marker_name(base),
                                       log::file_name(base, log::FileKind::segment)};
  for (const std::string& name : names) {
    CO_TRY(const auto file, co_await disk.open(files.path(name), runtime::OpenMode::create));
    CO_TRY(co_await file->sync());
    CO_TRY(co_await disk.sync_directory(files.directory()));
  }
  co_return Result<>();
}

std::shared_ptr<Segment> placeholder_segment(const LogFiles& files, Offset base) {
  std::shared_ptr<Segment> empty = files.fresh_segment(base);
  empty->entry_synced = empty->rolled = empty->damage.is_placeholder = true;
  empty->set_indexes(nullptr);  // its transaction index is read on first use
  return empty;
}

CorruptRange lost_range(Offset base, Offset next) {
  return {.segment = base, .first = base, .next = next, .is_lost_segment = true};
}

runtime::Task<Result<>> remove_missing_marker(runtime::Disk& disk, const LogFiles& files,
                                              const Segment& segment) {
  if (segment.size > 0) co_return Result<>();
  std::string name = files.path(missing_marker_name(segment.base_offset));
  const Result<> removed = co_await disk.remove(std::move(name));
  co_return removed || runtime::is_not_found(removed.error()) ? Result<>() : removed;
}

runtime::Task<Result<>> replace_if_vanished(PartitionLog& log, std::shared_ptr<Segment> segment) {
  if (segment->size == 0) co_return Result<>();
  CO_TRY(bool is_gone, co_await has_vanished(log, *segment));
  if (!is_gone) co_return Result<>();
  // A move to another log directory renames the files before it marks the segments.
  PartitionLog::Step confirm = [&] { return confirm_vanished(log, *segment, is_gone); };
  CO_TRY(co_await log.while_standing_still(confirm));
  if (!is_gone) co_return Result<>();
  const Offset base = segment->base_offset;
  const std::shared_ptr<Segment> empty = placeholder_segment(log.files(), base);
  empty->damage.was_only_copy = segment->damage.was_only_copy;
  empty->has_transaction_index = segment->has_transaction_index;
  empty->transactions_lost = segment->transactions_lost;
  empty->aborted_sum = segment->aborted_sum;
  PartitionLog::Condition usable = [&] { return log.usable(); };
  PartitionLog::Step swap = [&] { return swap_in_placeholder(log, *segment); };
  LogFiles::Segments group{segment};
  CO_TRY(co_await log.replace_segments(std::move(group), empty, usable, swap));
  const Offset next = log.files().segments()[log.files().index_of(base) + 1]->base_offset;
  if (next <= log.log_start()) co_return Result<>();
  log.damage().add(lost_range(base, next));
  logging::error("a segment is missing: file={} offsets {} to {}",
                 empty->path(log.files().directory(), log::FileKind::segment), base, next - 1);
  if (log.environment().on_corruption) log.environment().on_corruption(log);
  co_return Result<>();
}

runtime::Task<bool> has_lost_segment(PartitionLog& log, Offset offset, Error error) {
  if (!runtime::is_not_found(error) || !log.usable()) co_return false;
  const std::shared_ptr<Segment> segment = log.files().segments()[log.files().index_of(offset)];
  const Result<> replaced = co_await replace_if_vanished(log, segment);
  co_return (replaced && segment->deleted);
}

log::SegmentList closed_segments(const LogFiles& files, std::optional<Offset> clean_point) {
  log::SegmentList list;
  list.clean_point = clean_point.value_or(no_offset);
  for (const auto& segment : files.segments()) {
    if (segment != files.segments().back()) list.sizes.emplace(segment->base_offset, segment->size);
  }
  return list;
}

runtime::Task<Result<>> write_segment_list(runtime::Disk& disk, const LogFiles& files,
                                           log::SegmentList list) {
  std::string name = files.path(log::segment_list_name);
  Bytes content = log::encode_segment_list(list);
  const Result<> written =
      co_await runtime::write_file(disk, std::move(name), std::move(content), Durability::written);
  co_return written || runtime::is_no_space(written.error()) ? Result<>() : written;
}

runtime::Task<Result<>> update_segment_list(runtime::Disk& disk, const LogFiles& files) {
  return write_segment_list(disk, files, closed_segments(files, files.clean_point()));
}

runtime::Task<Result<>> list_before_roll(runtime::Disk& disk, const LogFiles& files) {
  log::SegmentList list = closed_segments(files, files.clean_point());
  list.sizes.emplace(files.active().base_offset, files.active().size);
  return write_segment_list(disk, files, std::move(list));
}

runtime::Task<Result<>> remove_segment_list(runtime::Disk& disk, const LogFiles& files) {
  std::string name = files.path(log::segment_list_name);
  const Result<> removed = co_await disk.remove(std::move(name));
  if (!removed) co_return runtime::is_not_found(removed.error()) ? Result<>() : removed;
  co_return co_await disk.sync_directory(files.directory());
}

}  // namespace cairn::storage
