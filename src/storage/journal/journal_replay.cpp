// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/journal_replay.hpp>

#include "recovery/set_aside.hpp"
#include "segment_restorer.hpp"

namespace cairn::storage {
namespace {

/// Offsets of extents by their first record.
using LiveExtents = std::multimap<std::uint64_t, std::uint64_t>;

bool is_journal(const runtime::DirectoryEntry& entry) {
  return !entry.is_directory && entry.name.starts_with(log::journal_prefix) &&
         !entry.name.contains('.');
}

/// The valid copy that has released more.
runtime::Task<Result<log::JournalHeader>> read_journal_header(runtime::File& file) {
  Bytes slots(log::journal_extents_start);
  CO_TRY(co_await file.read_at(0, slots));
  const auto first = log::decode_journal_header(slots);
  const auto second = log::decode_journal_header(BytesView(slots).last(log::journal_header_slot));
  if (code_of(second) == ErrorCode::unsupported_version) co_return second;
  const bool takes_second = second && (!first || second->first_live > first->first_live);
  co_return takes_second ? second : first;
}

/// A checkpoint releases whole extents, so the first record tells. The second one is consulted too,
/// because a corrupt salt or number in the first must not hide all records of the extent.
runtime::Task<Result<LiveExtents>> find_live_extents(runtime::File& file,
                                                     log::JournalHeader header) {
  CO_TRY(const std::uint64_t size, co_await file.size());
  const std::uint64_t block = header.block_bytes;
  LiveExtents extents;
  for (std::uint64_t at = log::journal_extents_start; at < size; at += header.extent_bytes) {
    std::uint64_t within = 0;
    for (int record = 0; record < 2 && within < header.extent_bytes; ++record) {
      std::array<std::byte, log::journal_record_header> front{};
      CO_TRY(co_await file.read_at(at + within, front));
      const auto sequence = log::peek_journal_sequence(front, header.salt);
      if (sequence && *sequence >= header.first_live) {
        extents.emplace(*sequence, at);
        break;
      }
      within += (log::peek_journal_length(front) + block - 1) / block * block;
    }
  }
  co_return extents;
}

/// Reads the live records of one journal in order: once for their releases, and once to restore.
class JournalReader {
 public:
  JournalReader(runtime::File& file, SegmentRestorer& restorer, ReplayedJournal& outcome)
      : file_(file), restorer_(restorer), outcome_(outcome) {}

  runtime::Task<Result<>> run() {
    const auto header = co_await read_journal_header(file_);
    if (code_of(header) == ErrorCode::corrupt_message) {
      outcome_.damage = header.error().why;
      co_return Result<>();
    }
    CO_TRY(header_, header);
    if (MUTANT("J5")) header_.first_live = 0;
    CO_TRY(const auto extents, co_await find_live_extents(file_, header_));
    Bytes extent(extents.empty() ? 0 : header_.extent_bytes);
    for (const Pass pass : {Pass::releases, Pass::appends}) {
      continuity_ = log::JournalContinuity(header_.first_live);
      entries_ = 0;
      for (const auto& [first_record, offset] : extents) {
        CO_TRY(const std::size_t size, co_await file_.read_at(offset, extent));
        // An extent is written whole before its first record, so no crash shortens it.
        if (size < extent.size()) outcome_.damage = "the file was truncated";
        CO_TRY(co_await apply(BytesView(extent).first(size), pass));
      }
    }
    if (const auto gap = continuity_.corrupt(); gap && !MUTANT("J5")) {
      outcome_.damage = fmt::format("records {} to {} are corrupt", gap->first, gap->last);
    }
    co_return Result<>();
  }

 private:
  enum class Pass : std::uint8_t { releases, appends };

  /// Records behind a missing one are applied too. The restorer writes a batch only behind its
  /// predecessor, so a log has no gap afterwards.
  runtime::Task<Result<>> apply(BytesView extent, Pass pass) {
    const std::size_t block = header_.block_bytes;
    for (std::size_t at = 0; at < extent.size();) {
      const bool is_live =
          log::peek_journal_sequence(extent.subspan(at), header_.salt) >= continuity_.next();
      const auto record =
          is_live ? log::decode_journal_record(extent.subspan(at), header_.salt) : std::nullopt;
      if (!record) {
        at += block;
        continue;
      }
      continuity_.add(*record);
      for (const auto& append : record->appends) {
        const std::uint64_t number = ++entries_;
        if (append.entry.is_release()) {
          if (pass == Pass::releases && !MUTANT("J5")) releases_.add(number, append.entry);
        } else if (pass == Pass::appends && !releases_.covers(number, append.entry)) {
          CO_TRY(co_await restorer_.restore(append, outcome_));
        }
      }
      at += (record->length + block - 1) / block * block;
    }
    co_return Result<>();
  }

  runtime::File& file_;
  SegmentRestorer& restorer_;
  ReplayedJournal& outcome_;
  log::JournalHeader header_;
  log::JournalReleases releases_;
  log::JournalContinuity continuity_{0};
  std::uint64_t entries_ = 0;  // so far in this pass
};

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

/// A replay ignores the copy until its first record has a header, which is written last and lies in
/// one sector. It skips the records of a second, identical extent. So a crash here is harmless.
runtime::Task<Result<>> copy_extent(runtime::File& file, std::uint64_t from, std::uint64_t to,
                                    std::size_t size) {
  constexpr std::size_t front = log::journal_record_header;
  Bytes extent(size);
  CO_TRY(co_await overwrite_durably(file, to, BytesView(extent).first(front)));
  CO_TRY(co_await file.read_at(from, extent));
  CO_TRY(co_await overwrite_durably(file, to + front, BytesView(extent).subspan(front)));
  co_return co_await overwrite_durably(file, to, BytesView(extent).first(front));
}

/// Moves the last live extents into unused ones, which takes no space, and truncates the file.
runtime::Task<Result<>> trim_journal(runtime::Disk& disk, std::string path) {
  CO_TRY(const auto file, co_await disk.open(std::move(path), runtime::OpenMode::write));
  const auto header = co_await read_journal_header(*file);
  if (!header) co_return Result<>();  // the replay reports it
  CO_TRY(const auto extents, co_await find_live_extents(*file, *header));
  std::set<std::uint64_t> live;
  for (const auto& [first_record, offset] : extents) live.insert(offset);
  std::uint64_t end = log::journal_extents_start;
  for (; !live.empty(); end += header->extent_bytes) {
    if (live.erase(end) > 0) continue;
    const std::uint64_t last = live.extract(std::prev(live.end())).value();
    CO_TRY(co_await copy_extent(*file, last, end, header->extent_bytes));
  }
  CO_TRY(const std::uint64_t size, co_await file->size());
  if (end >= size) co_return Result<>();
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
    CO_TRY(const auto file, co_await disk.open(path, runtime::OpenMode::read));
    JournalReader reader(*file, restorer, journals.back());
    CO_TRY(co_await reader.run());
  }
  if (mode == ReplayMode::inspect) co_return journals;
  if (!journals.empty()) {
    CO_TRY(co_await restorer.flush(lock));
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
