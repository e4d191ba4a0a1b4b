// SPDX-License-Identifier: Apache-2.0
#include <set>

#include <cairn/log/names.hpp>
#include <cairn/metadata/batches.hpp>
#include <cairn/storage/metadata_history.hpp>

#include "log/segment_walk.hpp"

namespace cairn::storage {

runtime::Task<bool> MetadataHistory::was_deleted(Image image, TopicId topic) {
  if (image->topic(topic) != nullptr) co_return false;
  const auto turn = co_await reading_.begin();
  (void)co_await read_up_to(image->offset + 1);
  co_return changes_.was_deleted(topic);
}

runtime::Task<Result<log::Elections>> MetadataHistory::elections_since(Image image, TopicId topic,
                                                                       PartitionIndex index,
                                                                       Epoch epoch) {
  const auto turn = co_await reading_.begin();
  CO_TRY(co_await read_up_to(image->offset + 1));
  if (read_.next != image->offset + 1)
    co_return metadata::PastChanges().elections_since(*image, topic, index, epoch);
  co_return changes_.elections_since(*image, topic, index, epoch);
}

/// The controller appends to the log and deletes its old segments meanwhile.
runtime::Task<Result<>> MetadataHistory::read_up_to(Offset end) {
  if (read_.next == end) co_return Result<>();
  if (read_.next > end) {
    read_ = {};
    changes_ = {};
  }
  CO_TRY(const auto entries, co_await environment_.disk.list(directory_));
  std::set<Offset> bases;
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto file = log::parse_file_name(entry.name);
    if (!file || file->kind != log::FileKind::segment || file->state != log::FileState::live)
      continue;
    if (file->offset >= read_.segment && file->offset < end) bases.insert(file->offset);
  }
  for (const Offset base : bases) {
    const Result<> read = co_await read_segment(base, end);
    if (!read && !runtime::is_not_found(read.error())) co_return read;
  }
  co_return Result<>();
}

/// A batch that cannot be decoded becomes a gap.
runtime::Task<Result<>> MetadataHistory::read_segment(Offset base, Offset end) {
  std::string path = directory_ + "/" + log::file_name(base, log::FileKind::segment);
  CO_TRY(auto file, co_await environment_.disk.open(std::move(path), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  const std::uint64_t from = base == read_.segment && read_.byte <= size ? read_.byte : 0;
  SegmentWalk walk(environment_, std::move(file), base, from, size);
  for (bool more = true; more;) {
    while (const auto batch = walk.next()) {
      if (batch->next_offset() > end) co_return Result<>();
      if (!batch->crc_matches()) continue;
      const auto decoded = metadata::decode_batch(*batch);
      if (!decoded) continue;
      if (batch->base_offset() != read_.next) changes_.note_gap();
      for (const metadata::Record& record : decoded->records) changes_.add(record);
      read_ = {.next = batch->next_offset(), .segment = base, .byte = walk.position()};
    }
    co_await runtime::let_others();
    CO_TRY(more, co_await walk.fill());
  }
  co_return Result<>();
}

}  // namespace cairn::storage
