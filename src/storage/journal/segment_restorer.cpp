// SPDX-License-Identifier: Apache-2.0
#include "segment_restorer.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>

#include "recovery/set_aside.hpp"

namespace cairn::storage {
namespace {

constexpr std::size_t most_open_segments = 128;
constexpr std::size_t segments_flushed_singly = 64;

std::uint64_t size_in_header(BytesView header) {
  return record::log_overhead +
         load_big_endian<std::uint32_t>(header.data() + record::layout::length);
}

std::uint32_t crc_in_header(BytesView header) {
  return load_big_endian<std::uint32_t>(header.data() + record::layout::crc);
}

std::string directory_name_of(const log::JournalEntry& entry) {
  return log::directory_name({std::string(entry.topic), entry.partition});
}

}  // namespace

runtime::Task<Result<>> SegmentRestorer::restore(const log::JournalRecord::Append& append,
                                                 JournalState state, ReplayedJournal& counts) {
  CO_TRY(runtime::File* const file, co_await segment_of(append.entry, state));
  if (file == nullptr) co_return co_await save_if_segment_is_lost(append, state);
  // A released entry of an earlier segment would undo its compaction.
  if (state == JournalState::without_header && !MUTANT("J24")) {
    CO_TRY(const bool is_last, co_await is_in_last_segment(append.entry));
    if (!is_last) co_return Result<>();
  }
  std::uint64_t at = append.entry.position;
  bool is_anchored = at == 0 || !writes_;
  record::BatchIterator batches(append.batches);
  while (const auto batch = batches.next()) {
    const BytesView bytes = append.batches.subspan(at - append.entry.position, batch->size());
    ++counts.batches;
    CO_TRY(const BytesView present, co_await read(*file, at, bytes.size()));
    if (!std::ranges::equal(present, bytes)) {
      if (!is_anchored) {
        CO_TRY(is_anchored, co_await may_write(*file, append.entry, state));
      }
      CO_TRY(const bool is_taken, co_await has_other_batch(*file, at, batch->crc()));
      if (is_taken) co_return Result<>();
      if (!is_anchored) co_return co_await save(append);
      ++counts.missing;
      counts.restored_ends[directory_name_of(append.entry)] = batch->next_offset();
      if (writes_) {
        CO_TRY(co_await file->write_at(at, {&bytes, 1}));
      }
    }
    is_anchored = true;
    at += bytes.size();
  }
  co_return Result<>();
}

/// Retention deletes only the first segments. The cleaner and a truncation release their entries,
/// but a corrupt journal may have lost that release.
runtime::Task<Result<>> SegmentRestorer::save_if_segment_is_lost(
    const log::JournalRecord::Append& append, JournalState state) {
  if (state != JournalState::intact || !is_of_its_log(append.entry)) co_return Result<>();
  CO_TRY(const SegmentBases bases, co_await bases_of(append.entry));
  if (append.entry.segment < bases.first) co_return Result<>();
  co_return co_await save(append);
}

/// The batch before these is lost, so they cannot return to their segment. They were acknowledged,
/// unless the power failed while that batch was being flushed. A full disk must not stop the
/// replay.
runtime::Task<Result<>> SegmentRestorer::save(const log::JournalRecord::Append& append) {
  if (!writes_ || !is_of_its_log(append.entry)) co_return Result<>();
  const Result<> saved = co_await append_to_saved(append);
  if (saved || !runtime::is_no_space(saved.error())) co_return saved;
  logging::error("cannot save batches of the journal that follow a gap: file={} cause={}",
                 path_of(append.entry), saved.error().why);
  co_return Result<>();
}

runtime::Task<Result<>> SegmentRestorer::append_to_saved(const log::JournalRecord::Append& append) {
  const std::string segment = path_of(append.entry);
  auto saved = saved_.find(segment);
  if (saved == saved_.end()) {
    CO_TRY(std::string name, co_await name_for_tail(disk_, segment, append.entry.position));
    logging::error("saving batches of the journal that follow a gap in their segment: file={}",
                   name);
    saved = saved_.emplace(segment, std::move(name)).first;
  }
  CO_TRY(const auto file, co_await disk_.open(saved->second, runtime::OpenMode::create));
  touched_.insert(saved->second);
  grown_folders_.insert(folder_of(append.entry));
  CO_TRY(const std::uint64_t size, co_await file->size());
  co_return co_await file->write_at(size, {&append.batches, 1});
}

bool SegmentRestorer::is_of_its_log(const log::JournalEntry& entry) const {
  const auto known = topic_ids_.find(folder_of(entry));
  return known != topic_ids_.end() && known->second == entry.topic_id;
}

/// Entries that follow a corrupt one are written after a gap. Recovery truncates the log there and
/// saves them in a file, and `cairn log repair --batches-only` keeps them in the log.
runtime::Task<Result<bool>> SegmentRestorer::may_write(runtime::File& file,
                                                       const log::JournalEntry& entry,
                                                       JournalState state) {
  CO_TRY(const bool is_anchored, co_await has_anchor(file, entry));
  if (is_anchored || state == JournalState::intact) co_return is_anchored;
  if (!topic_ids_[folder_of(entry)]) co_return false;
  CO_TRY(const bool is_last, co_await is_in_last_segment(entry));
  if (!is_last) co_return false;
  const std::uint64_t least_gap =
      std::min<std::uint64_t>(entry.position, record::batch_header_size);
  co_return co_await is_unwritten_from(file, entry.position - least_gap);
}

/// A power loss can keep the size of a file without its last bytes, which are then zeros.
runtime::Task<Result<bool>> SegmentRestorer::is_unwritten_from(runtime::File& file,
                                                               std::uint64_t at) {
  constexpr std::size_t piece = std::size_t{64} << 10;
  for (;; at += piece) {
    CO_TRY(const BytesView bytes, co_await read(file, at, piece));
    if (std::ranges::any_of(bytes, [](std::byte one) { return one != std::byte{0}; }))
      co_return false;
    if (bytes.size() < piece) co_return true;
  }
}

runtime::Task<Result<bool>> SegmentRestorer::is_in_last_segment(const log::JournalEntry& entry) {
  CO_TRY(const SegmentBases bases, co_await bases_of(entry));
  co_return entry.segment >= bases.last_filled;
}

runtime::Task<Result<SegmentRestorer::SegmentBases>> SegmentRestorer::bases_of(
    const log::JournalEntry& entry) {
  const std::string folder = folder_of(entry);
  if (const auto known = bases_.find(folder); known != bases_.end()) co_return known->second;
  SegmentBases bases;
  Offset retired_end = no_offset;
  CO_TRY(const auto names, co_await disk_.list(folder));
  for (const runtime::DirectoryEntry& name : names) {
    const auto file = log::parse_file_name(name.name);
    if (!file || file->kind != log::FileKind::segment) continue;
    CO_TRY(const runtime::FileStatus status, co_await disk_.stat(folder + "/" + name.name));
    if (status.size > 0) bases.last_filled = std::max(bases.last_filled, file->offset);
    bases.last = std::max(bases.last, file->offset);
    if (file->state == log::FileState::deleted)
      retired_end = std::max(retired_end, file->offset + 1);
    if (bases.first == no_offset || file->offset < bases.first) bases.first = file->offset;
  }
  bases.first = std::max(bases.first, retired_end);
  co_return bases_[folder] = bases;
}

std::string SegmentRestorer::path_of(const log::JournalEntry& entry) const {
  return folder_of(entry) + "/" + log::file_name(entry.segment, log::FileKind::segment);
}

std::string SegmentRestorer::folder_of(const log::JournalEntry& entry) const {
  return directory_ + "/" + directory_name_of(entry);
}

/// Null: retention or a deletion has removed it, or it is lost. A lost last segment is created
/// again if the journal has its first batch.
runtime::Task<Result<runtime::File*>> SegmentRestorer::segment_of(const log::JournalEntry& entry,
                                                                  JournalState state) {
  if (entry.topic.contains('/')) co_return nullptr;
  const std::string folder = folder_of(entry);
  const auto [known, is_new] = topic_ids_.try_emplace(folder);
  if (is_new) {
    std::string name = folder + "/" + std::string(log::file_names::partition_metadata);
    const auto content = co_await runtime::read_file(disk_, std::move(name));
    if (!content && !runtime::is_not_found(content.error())) {
      co_return std::unexpected(content.error());
    }
    const auto id = log::decode_partition_metadata(content ? BytesView(*content) : BytesView());
    if (id) known->second = *id;
  }
  // If the topic ID is unknown, only the batch before the entry can identify the log.
  const bool may_match =
      known->second ? known->second == entry.topic_id : entry.position > 0 && !MUTANT("J25");
  if (!may_match) co_return nullptr;
  const std::string path = path_of(entry);
  if (const auto found = open_.find(path); found != open_.end()) co_return found->second.get();
  if (open_.size() >= most_open_segments) open_.erase(std::prev(open_.end()));
  auto file =
      co_await disk_.open(path, writes_ ? runtime::OpenMode::write : runtime::OpenMode::read);
  if (!file && runtime::is_not_found(file.error())) {
    if (!writes_ || entry.position > 0 || state != JournalState::intact) co_return nullptr;
    CO_TRY(const SegmentBases bases, co_await bases_of(entry));
    if (entry.segment <= bases.last) co_return nullptr;
    file = co_await disk_.open(path, runtime::OpenMode::create);
    grown_folders_.insert(folder);
  }
  if (!file) co_return std::unexpected(file.error());
  touched_.insert(path);
  co_return (open_[path] = *std::move(file)).get();
}

/// The view is valid until the next read.
runtime::Task<Result<BytesView>> SegmentRestorer::read(runtime::File& file, std::uint64_t at,
                                                       std::size_t size) {
  if (buffer_.size() < size) buffer_.resize(size);
  CO_TRY(const std::size_t got, co_await file.read_at(at, MutableBytes(buffer_).first(size)));
  co_return BytesView(buffer_).first(got);
}

runtime::Task<Result<bool>> SegmentRestorer::has_anchor(runtime::File& file,
                                                        const log::JournalEntry& entry) {
  if (entry.previous.size > entry.position) co_return false;
  CO_TRY(const BytesView header,
         co_await read(file, entry.position - entry.previous.size, record::batch_header_size));
  co_return header.size() == record::batch_header_size&& size_in_header(header) ==
      entry.previous.size&& crc_in_header(header) == entry.previous.crc;
}

/// A batch with the same CRC is this one: a torn write may have left out its offset or epoch.
runtime::Task<Result<bool>> SegmentRestorer::has_other_batch(runtime::File& file, std::uint64_t at,
                                                             std::uint32_t crc) {
  CO_TRY(const BytesView header, co_await read(file, at, record::batch_header_size));
  if (header.size() < record::batch_header_size || crc_in_header(header) == crc) co_return false;
  const std::uint64_t size = size_in_header(header);
  CO_TRY(const std::uint64_t file_size, co_await file.size());
  if (at + size > file_size) co_return false;
  CO_TRY(const BytesView whole, co_await read(file, at, size));
  const auto other = record::BatchView::parse(whole);
  co_return other && other->crc_matches();
}

runtime::Task<Result<>> SegmentRestorer::flush(runtime::DirectoryLock* lock) {
  if (MUTANT("J4")) co_return Result<>();
  if (touched_.size() > segments_flushed_singly && lock != nullptr && lock->can_sync_all()) {
    co_return co_await lock->sync_all();
  }
  for (const std::string& path : touched_) {
    std::unique_ptr<runtime::File> file = std::move(open_[path]);
    if (file == nullptr) {
      CO_TRY(file, co_await disk_.open(path, runtime::OpenMode::write));
    }
    CO_TRY(co_await file->sync());
  }
  for (const std::string& folder : grown_folders_) {
    CO_TRY(co_await disk_.sync_directory(folder));
  }
  co_return Result<>();
}

}  // namespace cairn::storage
