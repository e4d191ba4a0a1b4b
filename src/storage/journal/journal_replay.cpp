// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/journal_replay.hpp>

#include "recovery/set_aside.hpp"
#include "segment_restorer.hpp"

namespace cairn::storage {
namespace {

/// Reads the live records of one journal in order.
class JournalReader {
 public:
  JournalReader(runtime::File& file, SegmentRestorer& restorer, ReplayedJournal& outcome)
      : file_(file), restorer_(restorer), outcome_(outcome) {}

  runtime::Task<Result<>> run() {
    const Result<> has_header = co_await read_header();
    if (code_of(has_header) == ErrorCode::corrupt_message) {
      outcome_.damage = has_header.error().why;
      co_return Result<>();
    }
    CO_TRY(has_header);
    next_ = MUTANT("J5") ? 0 : header_.first_live;
    CO_TRY(const auto extents, co_await find_live_extents());
    Bytes extent(extents.empty() ? 0 : header_.extent_bytes);
    for (const auto& [first_record, offset] : extents) {
      CO_TRY(const std::size_t size, co_await file_.read_at(offset, extent));
      CO_TRY(co_await apply(BytesView(extent).first(size)));
    }
    co_return Result<>();
  }

 private:
  /// The valid copy that has released more.
  runtime::Task<Result<>> read_header() {
    Bytes slots(log::journal_extents_start);
    CO_TRY(co_await file_.read_at(0, slots));
    const auto first = log::decode_journal_header(slots);
    const auto second = log::decode_journal_header(BytesView(slots).last(log::journal_header_slot));
    if (code_of(second) == ErrorCode::unsupported_version)
      co_return std::unexpected(second.error());
    const bool takes_second = second && (!first || second->first_live > first->first_live);
    CO_TRY(header_, takes_second ? second : first);
    co_return Result<>();
  }

  /// Their offsets by first record. A checkpoint releases whole extents.
  runtime::Task<Result<std::multimap<std::uint64_t, std::uint64_t>>> find_live_extents() {
    CO_TRY(const std::uint64_t size, co_await file_.size());
    std::multimap<std::uint64_t, std::uint64_t> extents;
    for (std::uint64_t at = log::journal_extents_start; at < size; at += header_.extent_bytes) {
      std::array<std::byte, log::journal_record_header> front{};
      CO_TRY(co_await file_.read_at(at, front));
      const auto first = log::peek_journal_sequence(front, header_.salt);
      if (first && *first >= next_) extents.emplace(*first, at);
    }
    co_return extents;
  }

  /// One record is written at a time, so a crash tears only the last. A later one proves damage.
  runtime::Task<Result<>> apply(BytesView extent) {
    const std::size_t block = header_.block_bytes;
    for (std::size_t at = 0; at < extent.size();) {
      const bool is_live = log::peek_journal_sequence(extent.subspan(at), header_.salt) >= next_;
      const auto record =
          is_live ? log::decode_journal_record(extent.subspan(at), header_.salt) : std::nullopt;
      if (!record) {
        at += block;
        continue;
      }
      if (record->sequence != next_ && outcome_.damage.empty() && !MUTANT("J5")) {
        outcome_.damage = fmt::format("records {} to {} are corrupt", next_, record->sequence - 1);
      }
      for (const auto& append : record->appends) {
        CO_TRY(co_await restorer_.restore(append, outcome_));
      }
      next_ = record->sequence + 1;
      at += (record->length + block - 1) / block * block;
    }
    co_return Result<>();
  }

  runtime::File& file_;
  SegmentRestorer& restorer_;
  ReplayedJournal& outcome_;
  log::JournalHeader header_;
  std::uint64_t next_ = 0;
};

runtime::Task<Result<>> dispose_of(runtime::Disk& disk, const ReplayedJournal& journal) {
  if (journal.damage.empty()) co_return co_await disk.remove(journal.file);
  CO_TRY(std::string kept, co_await name_for_whole(disk, journal.file));
  co_return co_await disk.rename(journal.file, std::move(kept));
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
    if (entry.name.contains('.')) continue;
    journals.push_back({.file = path});
    if (mode == ReplayMode::discard) continue;
    CO_TRY(const auto file, co_await disk.open(path, runtime::OpenMode::read));
    JournalReader reader(*file, restorer, journals.back());
    CO_TRY(co_await reader.run());
  }
  if (mode == ReplayMode::inspect || journals.empty()) co_return journals;
  CO_TRY(co_await restorer.flush(lock));
  for (const ReplayedJournal& journal : journals) {
    CO_TRY(co_await dispose_of(disk, journal));
  }
  CO_TRY(co_await disk.sync_directory(directory));
  co_return journals;
}

}  // namespace cairn::storage
