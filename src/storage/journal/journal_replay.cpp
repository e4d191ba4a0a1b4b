// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/journal_replay.hpp>

#include "journal_reader.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/set_aside.hpp"
#include "segment_restorer.hpp"

namespace cairn::storage {
namespace {

bool is_journal(const runtime::DirectoryEntry& entry) {
  return !entry.is_directory && entry.name.starts_with(log::journal_prefix) &&
         !entry.name.contains('.');
}

/// Orders the entries of all records.
std::uint64_t number_of_entry(std::size_t record, std::size_t entry) {
  return std::uint64_t{record} << 32 | entry;
}

runtime::Task<Result<log::JournalReleases>> read_releases(JournalReader& reader,
                                                          const log::ReplayPlan& plan,
                                                          std::size_t block) {
  log::JournalReleases releases;
  for (std::size_t i = 0; i < plan.records.size(); ++i) {
    if (!plan.records[i].has_release || MUTANT("J5")) continue;
    CO_TRY(const log::JournalRecord record, co_await reader.read(plan.records[i], block));
    for (std::size_t j = 0; j < record.appends.size(); ++j) {
      const log::JournalEntry& entry = record.appends[j].entry;
      if (entry.is_release()) releases.add(number_of_entry(i, j), entry);
    }
  }
  co_return releases;
}

JournalState state_of(const log::JournalScan& scan, const log::ReplayPlan& plan) {
  if (!scan.header) return JournalState::without_header;
  return plan.damage.empty() ? JournalState::intact : JournalState::corrupt;
}

runtime::Task<Result<>> replay_one(runtime::Disk& disk, SegmentRestorer& restorer,
                                   ReplayedJournal& outcome) {
  JournalReader reader(disk, outcome.file);
  CO_TRY(const log::JournalScan scan, co_await reader.scan());
  const log::ReplayPlan plan = log::plan_replay(scan);
  outcome.damage = plan.damage;
  outcome.lacks_header_copy = reader.lacks_header_copy();
  CO_TRY(const auto releases, co_await read_releases(reader, plan, scan.block_bytes()));
  for (std::size_t i = 0; i < plan.records.size(); ++i) {
    CO_TRY(const auto record, co_await reader.read(plan.records[i], scan.block_bytes()));
    for (std::size_t j = 0; j < record.appends.size(); ++j) {
      const log::JournalRecord::Append& append = record.appends[j];
      if (append.entry.is_release() || releases.covers(number_of_entry(i, j), append.entry)) {
        continue;
      }
      CO_TRY(co_await restorer.restore(append, state_of(scan, plan), outcome));
    }
  }
  co_return Result<>();
}

runtime::Task<Result<>> dispose_of(runtime::Disk& disk, ReplayedJournal& journal, ReplayMode mode) {
  if (mode == ReplayMode::discard) {
    CO_TRY(journal.kept_as, co_await free_name(disk, journal.file + ".unreplayed"));
  } else if (journal.damage.empty()) {
    co_return co_await disk.remove(journal.file);
  } else {
    CO_TRY(journal.kept_as, co_await name_for_whole(disk, journal.file));
  }
  co_return co_await disk.rename(journal.file, journal.kept_as);
}

runtime::Task<Result<>> overwrite_durably(runtime::File& file, std::uint64_t at, BytesView bytes) {
  CO_TRY(co_await file.write_at(at, {&bytes, 1}));
  co_return co_await file.sync();
}

/// A replay applies a record only once, so a crash here is harmless. Earlier releases ignore the
/// copy until its first record has a header, which is therefore written last.
runtime::Task<Result<>> copy_extent(runtime::File& file, std::uint64_t from, std::uint64_t to,
                                    std::size_t size) {
  constexpr std::size_t front = log::journal_record_header;
  ASSERT(to >= log::journal_extents_start && to + size <= from, "an extent moves to the front");
  Bytes extent(size);
  CO_TRY(co_await overwrite_durably(file, to, BytesView(extent).first(front)));
  CO_TRY(co_await file.read_at(from, extent));
  CO_TRY(co_await overwrite_durably(file, to + front, BytesView(extent).subspan(front)));
  co_return co_await overwrite_durably(file, to, BytesView(extent).first(front));
}

/// Moves the last live extents into unused ones, which takes no space, and truncates the file. A
/// corrupt journal stays as it is, because any of its extents may have held live records.
runtime::Task<Result<>> trim_journal(runtime::Disk& disk, std::string path) {
  JournalReader reader(disk, path);
  CO_TRY(const log::JournalScan scan, co_await reader.scan());
  const log::ReplayPlan plan = log::plan_replay(scan);
  if (!scan.header || !plan.damage.empty()) co_return Result<>();
  const std::uint32_t extent_bytes = scan.header->extent_bytes;
  std::set<std::uint64_t> live;
  for (const log::FoundRecord& record : plan.records) {
    live.insert(record.offset - (record.offset - log::journal_extents_start) % extent_bytes);
  }
  CO_TRY(const auto file, co_await disk.open(std::move(path), runtime::OpenMode::write));
  std::uint64_t end = log::journal_extents_start;
  for (; !live.empty(); end += extent_bytes) {
    if (live.erase(end) > 0) continue;
    const std::uint64_t last = live.extract(std::prev(live.end())).value();
    CO_TRY(co_await copy_extent(*file, last, end, extent_bytes));
  }
  if (end >= scan.size) co_return Result<>();
  CO_TRY(co_await file->truncate(end));
  co_return co_await file->sync();
}

}  // namespace

runtime::Task<Result<std::vector<ReplayedJournal>>> replay_journals(runtime::Disk& disk,
                                                                    std::string directory,
                                                                    ReplayMode mode,
                                                                    runtime::DirectoryLock* lock) {
  CO_TRY(const auto entries, co_await disk.list(directory));
  std::vector<ReplayedJournal> journals;
  SegmentRestorer restorer(disk, directory, mode);
  for (const runtime::DirectoryEntry& entry : entries) {
    if (entry.is_directory || !entry.name.starts_with(log::journal_prefix)) continue;
    const std::string path = directory + "/" + entry.name;
    if (entry.name.ends_with(".tmp") && mode != ReplayMode::inspect) {
      CO_TRY(co_await disk.remove(path));
    }
    if (!is_journal(entry)) continue;
    journals.push_back({.file = path});
    if (mode == ReplayMode::discard) continue;
    CO_TRY(co_await replay_one(disk, restorer, journals.back()));
  }
  if (mode == ReplayMode::inspect) co_return journals;
  if (!journals.empty()) {
    CO_TRY(co_await restorer.flush(lock));
    // No later start reads a renamed journal, so the markers must be durable first.
    const auto is_corrupt = [](const ReplayedJournal& one) { return !one.damage.empty(); };
    if (std::ranges::any_of(journals, is_corrupt) && !MUTANT("J23")) {
      CO_TRY(co_await mark_loss_in_all_logs(disk, directory));
    }
    for (ReplayedJournal& journal : journals) {
      CO_TRY(co_await dispose_of(disk, journal, mode));
    }
    CO_TRY(co_await disk.sync_directory(directory));
  }
  CO_TRY(co_await remove_journal_marker(disk, directory));
  co_return journals;
}

runtime::Task<Result<>> trim_journals(runtime::Disk& disk, std::string directory) {
  CO_TRY(const auto entries, co_await disk.list(directory));
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!is_journal(entry)) continue;
    std::string path = directory + "/" + entry.name;
    CO_TRY(co_await trim_journal(disk, std::move(path)));
  }
  co_return Result<>();
}

runtime::Task<Result<>> remove_journal_marker(runtime::Disk& disk, std::string directory) {
  const std::string marker = directory + "/" + std::string(log::journal_marker);
  CO_TRY(const runtime::FileStatus status, co_await disk.stat(marker));
  if (!status.exists) co_return Result<>();
  CO_TRY(const auto entries, co_await disk.list(directory));
  if (std::ranges::any_of(entries, is_journal)) co_return Result<>();
  CO_TRY(co_await disk.remove_all(marker));
  co_return co_await disk.sync_directory(directory);
}

}  // namespace cairn::storage
