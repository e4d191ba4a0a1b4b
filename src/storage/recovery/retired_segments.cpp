// SPDX-License-Identifier: Apache-2.0
#include "retired_segments.hpp"

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/missing_segments.hpp>
#include <cairn/log/names.hpp>

#include "log/saved_start.hpp"
#include "saved_epochs.hpp"

namespace cairn::storage {

namespace {

runtime::Task<Result<>> remove_retired_indexes(runtime::Disk& disk, const LogFiles& files,
                                               const std::set<Offset>& retired, FileNames& names) {
  constexpr log::FileKind kinds[] = {log::FileKind::offset_index, log::FileKind::time_index};
  for (const Offset base : retired) {
    if (names.contains(log::file_name(base, log::FileKind::segment))) continue;
    for (const log::FileKind kind : kinds) {
      const std::string name = log::file_name(base, kind);
      if (names.erase(name) == 0) continue;
      CO_TRY(co_await disk.remove(files.path(name)));
    }
  }
  co_return Result<>();
}

/// A segment that the cleaner is about to swap in counts too. no_offset if there is none.
Offset first_remaining_base(const FileNames& names) {
  for (const std::string& name : names) {
    const auto file = log::parse_file_name(name);
    if (file && file->kind == log::FileKind::segment && file->state != log::FileState::deleted)
      return file->offset;
  }
  return no_offset;
}

/// Frees the space of the .deleted segments below `first_base`, but leaves their names for the next
/// start. They are erased from `names`, so that this start does not remove them.
runtime::Task<Result<>> keep_retired_names(runtime::Disk& disk, const LogFiles& files,
                                           const std::set<Offset>& retired, Offset first_base,
                                           FileNames& names) {
  for (const Offset base : retired) {
    if (base >= first_base) break;
    const std::string name = log::file_name(base, log::FileKind::segment, log::FileState::deleted);
    if (names.erase(name) == 0) continue;
    CO_TRY(const auto file, co_await disk.open(files.path(name), runtime::OpenMode::write));
    CO_TRY(co_await file->truncate(0));
  }
  co_return Result<>();
}

/// On a full disk, retention renames the segments without saving the leader epochs.
runtime::Task<Result<>> trim_retired_epochs(runtime::Disk& disk, const OpenLog& request,
                                            const LogFiles& files, const std::set<Offset>& retired,
                                            FileNames& names) {
  const Offset first_base = first_remaining_base(names);
  if (retired.empty() || *retired.begin() >= first_base) co_return Result<>();
  CO_TRY(auto epochs, co_await read_epoch_checkpoint(disk, files, names));
  const auto first = epochs ? epochs->earliest() : std::nullopt;
  if (!epochs || !first) co_return Result<>();
  log::StartEvidence evidence{.first_base = first_base,
                              .checkpointed = request.log_start,
                              .first_epoch = first->start_offset};
  if (!log::missing_start(evidence)) co_return Result<>();
  evidence.deleted = retired;
  CO_TRY(evidence.inner_start, co_await read_saved_start(disk, files));
  if (log::missing_start(evidence)) co_return Result<>();  // a loss, which recovery must find
  epochs->truncate_from_start(first_base);
  std::string name = files.path(log::file_names::leader_epochs);
  Bytes content = log::encode_epoch_checkpoint(epochs->entries());
  const Result<> saved = co_await runtime::replace_file(disk, std::move(name), std::move(content));
  if (saved || !runtime::is_no_space(saved.error())) co_return saved;
  co_return co_await keep_retired_names(disk, files, retired, first_base, names);
}

}  // namespace

runtime::Task<Result<>> settle_retired_segments(runtime::Disk& disk, const OpenLog& request,
                                                const LogFiles& files,
                                                const std::set<Offset>& retired, FileNames& names) {
  CO_TRY(co_await remove_retired_indexes(disk, files, retired, names));
  // A tiered log keeps the epochs of its remote records.
  if (request.options->tiering.is_enabled) co_return Result<>();
  co_return co_await trim_retired_epochs(disk, request, files, retired, names);
}

}  // namespace cairn::storage
