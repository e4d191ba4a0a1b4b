// SPDX-License-Identifier: Apache-2.0
#include "segment_restorer.hpp"

#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>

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
                                                 ReplayedJournal& counts) {
  CO_TRY(runtime::File* const file, co_await segment_of(append.entry));
  if (file == nullptr) co_return Result<>();
  std::uint64_t at = append.entry.position;
  bool is_anchored = at == 0 || !writes_;
  record::BatchIterator batches(append.batches);
  while (const auto batch = batches.next()) {
    const BytesView bytes = append.batches.subspan(at - append.entry.position, batch->size());
    ++counts.batches;
    CO_TRY(const BytesView present, co_await read(*file, at, bytes.size()));
    if (!std::ranges::equal(present, bytes)) {
      if (!is_anchored) {
        CO_TRY(is_anchored, co_await has_anchor(*file, append.entry));
      }
      CO_TRY(const bool is_taken, co_await has_other_batch(*file, at, batch->crc()));
      if (!is_anchored || is_taken) co_return Result<>();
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

/// Null: retention or a deletion has removed it, or its name was never durable.
runtime::Task<Result<runtime::File*>> SegmentRestorer::segment_of(const log::JournalEntry& entry) {
  if (entry.topic.contains('/')) co_return nullptr;
  const std::string folder = directory_ + "/" + directory_name_of(entry) + "/";
  const auto [known, is_new] = topic_ids_.try_emplace(folder);
  if (is_new) {
    std::string name = folder + std::string(log::file_names::partition_metadata);
    const auto content = co_await runtime::read_file(disk_, std::move(name));
    if (!content && !runtime::is_not_found(content.error())) {
      co_return std::unexpected(content.error());
    }
    const auto id = log::decode_partition_metadata(content ? BytesView(*content) : BytesView());
    if (id) known->second = *id;
  }
  if (known->second != entry.topic_id) co_return nullptr;
  const std::string path = folder + log::file_name(entry.segment, log::FileKind::segment);
  if (const auto found = open_.find(path); found != open_.end()) co_return found->second.get();
  if (open_.size() >= most_open_segments) open_.erase(std::prev(open_.end()));
  auto file =
      co_await disk_.open(path, writes_ ? runtime::OpenMode::write : runtime::OpenMode::read);
  if (!file && runtime::is_not_found(file.error())) co_return nullptr;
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
  co_return Result<>();
}

}  // namespace cairn::storage
