// SPDX-License-Identifier: Apache-2.0
// How a cleaned segment takes the place of those it was made from. Readers that hold an old
// segment's open file go on with it; those that do not find it marked and look again.
#include <algorithm>

#include <cairn/base/mutant.hpp>

#include "cleaner_run.hpp"
#include "log/current_settings.hpp"
#include "log/lost_segment.hpp"
#include "log/transaction_index_sums.hpp"

namespace cairn::storage {

using log::FileKind;
using log::FileState;

namespace {

constexpr FileKind all_kinds[] = {FileKind::offset_index, FileKind::time_index,
                                  FileKind::transaction_index, FileKind::segment};

}  // namespace

runtime::Task<Result<>> CleaningRun::swap_in(const Segments& group, CleanedSegment& cleaned) {
  // The names of the .cleaned files must be as durable as their bytes before any becomes .swap.
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  if (!co_await may_delete_by_settings(*log_))
    co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  PartitionLog::Condition unchanged = [this] { return check_unchanged(); };
  PartitionLog::Step rename = [&] { return rename_files(group, cleaned); };
  CO_TRY(co_await log_->replace_segments(group, cleaned.segment(), unchanged, rename));
  CO_TRY(co_await remove_old_files(group));
  CO_TRY(log_->usable());
  if (std::ranges::any_of(group, &Segment::has_transaction_index)) {
    CO_TRY(co_await write_transaction_index_sums(environment_.disk, log_->files()));
  }
  co_return co_await update_segment_list(environment_.disk, log_->files());
}

/// Crash-safe at every step. REQUIRES: the writer's turn.
runtime::Task<Result<>> CleaningRun::rename_files(const Segments& group,
                                                  const CleanedSegment& cleaned) {
  runtime::Disk& disk = environment_.disk;
  const auto rename = [&](std::string from, std::string to) {
    return disk.rename(std::move(from), std::move(to));
  };
  if (!MUTANT("SEG6")) {
    CO_TRY(co_await remove_segment_list(disk, log_->files()));
  }
  for (const auto& segment : group) {
    CO_TRY(co_await remove_missing_marker(disk, log_->files(), *segment));
  }
  std::vector<FileKind> kinds = cleaned.kinds();
  for (const FileKind kind : kinds) {
    CO_TRY(co_await rename(cleaned.path(kind, FileState::cleaned),
                           cleaned.path(kind, FileState::swap)));
  }
  CO_TRY(co_await rename(cleaned.path(FileKind::segment, FileState::cleaned),
                         cleaned.path(FileKind::segment, FileState::swap)));
  // From here on a restart finishes the swap.
  if (!MUTANT("L33-swap-sync")) {
    CO_TRY(co_await disk.sync_directory(directory_));
  }
  for (const auto& segment : group) segment->deleted = true;
  for (const auto& segment : group) {
    for (const FileKind kind : all_kinds) {
      // The first segment's .log is replaced, so that a file of this name is always there.
      if (kind == FileKind::segment && segment == group.front()) continue;
      const Result<> away = co_await rename(segment->path(directory_, kind),
                                            segment->path(directory_, kind, FileState::deleted));
      if (!away && (kind == FileKind::segment || !runtime::is_not_found(away.error()))) {
        co_return away;
      }
    }
  }
  CO_TRY(co_await disk.sync_directory(directory_));
  CO_TRY(co_await rename(cleaned.path(FileKind::segment, FileState::swap),
                         cleaned.path(FileKind::segment, FileState::live)));
  CO_TRY(co_await disk.sync_directory(directory_));
  for (const FileKind kind : kinds) {
    CO_TRY(
        co_await rename(cleaned.path(kind, FileState::swap), cleaned.path(kind, FileState::live)));
  }
  co_return Result<>();
}

/// No later than now: a restart takes .deleted files for a sign of retention in some logs.
runtime::Task<Result<>> CleaningRun::remove_old_files(const Segments& group) {
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  for (const auto& segment : group) {
    for (const FileKind kind : all_kinds) {
      std::string name = segment->path(directory_, kind, FileState::deleted);
      // Unlike remove(), this frees a large file in pieces.
      CO_TRY(co_await environment_.disk.remove_all(std::move(name)));
    }
  }
  co_return Result<>();
}

}  // namespace cairn::storage
