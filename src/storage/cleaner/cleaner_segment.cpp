// SPDX-License-Identifier: Apache-2.0
#include "cleaner_segment.hpp"

#include <cairn/base/log.hpp>

#include "journal/shard_journal.hpp"

namespace cairn::storage {

using log::FileKind;
using log::FileState;

namespace {

/// Written back in small steps: on one disk the flushes of producers wait behind each.
constexpr std::uint64_t most_unsynced = std::uint64_t{1} << 20;

runtime::Task<> sync_behind(runtime::File& file, Result<>& outcome) {
  outcome = co_await file.sync_behind();
}

}  // namespace

CleanedSegment::CleanedSegment(Environment& environment, const DirectoryHealth& health,
                               std::string directory, Offset base_offset)
    : environment_(environment),
      health_(health),
      directory_(std::move(directory)),
      segment_(std::make_shared<Segment>(environment, base_offset, 0)),
      indexes_(std::make_shared<SegmentIndexes>(base_offset)) {
  segment_->set_indexes(indexes_);
  segment_->rolled = true;
}

runtime::Task<Result<>> CleanedSegment::create() {
  std::string name = path(FileKind::segment, FileState::cleaned);
  CO_TRY(file_, co_await environment_.disk.open(std::move(name), runtime::OpenMode::create));
  co_return co_await file_->truncate(0);
}

Result<> CleanedSegment::note_added(std::size_t from, std::uint32_t index_interval) {
  record::BatchIterator batches(BytesView(buffer_).subspan(from));
  std::uint64_t position = segment_->size + from;
  if (segment_->size + buffer_.size() > std::numeric_limits<std::int32_t>::max()) {
    return fail(ErrorCode::record_list_too_large, "the cleaned segment is too large");
  }
  while (const auto batch = batches.next()) {
    segment_->note_batch(*batch, position, index_interval);
    position += batch->size();
  }
  return batches.status();
}

runtime::Task<Result<>> CleanedSegment::write_out() {
  if (buffer_.empty()) co_return Result<>();
  const BytesView parts[] = {buffer_};
  CO_TRY(co_await file_->write_at(segment_->size, parts));
  segment_->size += buffer_.size();
  segment_->allocated = segment_->size;
  buffer_.clear();
  if (segment_->size - synced_ >= most_unsynced) {
    CO_TRY(co_await sync_in_background());
    synced_ = segment_->size;
  }
  co_return Result<>();
}

runtime::Task<Result<>> CleanedSegment::sync_in_background() {
  if (health_.journal == nullptr) co_return co_await file_->sync_behind();
  Result<> synced;
  const DeviceBudget::Step step = [this, &synced] { return sync_behind(*file_, synced); };
  co_await health_.journal->in_background(step);
  co_return synced;
}

runtime::Task<Result<>> CleanedSegment::finish(std::vector<log::AbortedTransaction> aborted,
                                               WallTime modified) {
  CO_TRY(co_await write_out());
  std::string name = path(FileKind::segment, FileState::cleaned);
  CO_TRY(co_await environment_.disk.set_modified(std::move(name), modified));
  CO_TRY(co_await file_->sync_behind());
  file_.reset();
  for (const auto& transaction : aborted) segment_->note_aborted(transaction);
  segment_->finish_time_index();
  segment_->has_transaction_index = !indexes_->aborted.empty();
  CO_TRY(co_await write_index(FileKind::offset_index, indexes_->offsets.encode()));
  CO_TRY(co_await write_index(FileKind::time_index, indexes_->times.encode()));
  if (segment_->has_transaction_index) {
    CO_TRY(co_await write_index(FileKind::transaction_index,
                                log::encode_transaction_index(indexes_->aborted)));
  }
  indexes_->offsets_written = indexes_->offsets.entries();
  indexes_->times_written = indexes_->times.entries();
  indexes_->aborted_written = indexes_->aborted.size();
  segment_->aborted_sum.expected = TransactionIndexSum::of(indexes_->aborted);
  segment_->indexes_synced = segment_->entry_synced = true;
  co_return Result<>();
}

runtime::Task<Result<>> CleanedSegment::write_index(FileKind kind, Bytes content) {
  std::string name = path(kind, FileState::cleaned);
  co_return co_await runtime::write_file(environment_.disk, std::move(name), std::move(content),
                                         Durability::synced);
}

runtime::Task<> CleanedSegment::discard() {
  file_.reset();
  for (const FileKind kind : {FileKind::offset_index, FileKind::time_index,
                              FileKind::transaction_index, FileKind::segment}) {
    std::string name = path(kind, FileState::cleaned);
    const Result<> removed = co_await environment_.disk.remove(std::move(name));
    if (!removed && !runtime::is_not_found(removed.error())) {
      logging::warn("cannot remove a temporary log cleaner file: {}",
                    path(kind, FileState::cleaned));
    }
  }
}

std::vector<FileKind> CleanedSegment::kinds() const {
  std::vector<FileKind> kinds{FileKind::offset_index, FileKind::time_index};
  if (segment_->has_transaction_index) kinds.push_back(FileKind::transaction_index);
  return kinds;
}

}  // namespace cairn::storage
