// SPDX-License-Identifier: Apache-2.0
#include "segment.hpp"

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>

#include "segment_walk.hpp"
#include "time_index_check.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

constexpr std::uint32_t default_index_interval = 4096;

}  // namespace

runtime::Task<Result<std::shared_ptr<runtime::File>>> Segment::file(const std::string& directory,
                                                                    runtime::OpenMode mode) {
  for (;;) {
    if (auto open = open_file()) co_return open;
    const std::uint32_t replacements = zero_copy.replacements;
    std::string name = path(directory, FileKind::segment);
    auto opened =
        co_await environment_.open_files.open(slot_, environment_.disk, std::move(name), mode);
    if (gone()) co_return replaced();
    if (replacements == zero_copy.replacements) co_return opened;
    close_file();  // it may be the file from before the copy
  }
}

runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> Segment::indexes(
    const std::string& directory) {
  if (indexes_) co_return indexes_;
  const std::uint32_t dropped = indexes_dropped_;
  auto read = co_await read_indexes(directory);
  if (gone()) co_return replaced();
  if (!read && !indexes_) {
    logging::info("rebuilding the indexes of {}: {}", path(directory, FileKind::segment),
                  read.error().why);
    read = co_await rebuild_indexes(directory);
  }
  if (gone()) co_return replaced();
  if (indexes_) co_return indexes_;  // another task was quicker
  // Another had them, wrote more, and let go of them while we read: ours are of before.
  if (dropped != indexes_dropped_) co_return co_await indexes(directory);
  CO_TRY(indexes_, std::move(read));
  if (!max_timestamp_known) {
    max_timestamp = indexes_->times.last();
    max_timestamp_known = true;
  }
  co_return indexes_;
}

runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> Segment::read_indexes(
    std::string directory) {
  auto fresh = std::make_shared<SegmentIndexes>(base_offset);
  if (size == 0) {
    // The aborts of a segment that has lost its batches still apply to earlier segments.
    if (rolled) {
      CO_TRY(co_await read_aborted(directory, *fresh));
    }
    co_return fresh;
  }
  std::string name = path(directory, FileKind::offset_index);
  CO_TRY(const Bytes offsets, co_await runtime::read_file(environment_.disk, std::move(name)));
  name = path(directory, FileKind::time_index);
  CO_TRY(const Bytes times, co_await runtime::read_file(environment_.disk, std::move(name)));
  CO_TRY(fresh->offsets, log::OffsetIndex::decode(base_offset, offsets));
  CO_TRY(fresh->times, log::TimeIndex::decode(base_offset, times));
  if (const auto last = fresh->offsets.last(); last && last->position >= size && !MUTANT("L30")) {
    co_return fail(ErrorCode::corrupt_message, "the offset index points beyond the segment");
  }
  const bool is_undated = max_timestamp_known && max_timestamp.timestamp == no_timestamp;
  if (fresh->times.entries() == 0 && !is_undated) {
    co_return fail(ErrorCode::corrupt_message, "the time index is empty");
  }
  CO_TRY(co_await check_time_index_end(environment_, *this, directory, *fresh));
  CO_TRY(co_await read_aborted(directory, *fresh));
  fresh->offsets_written = fresh->offsets.entries();
  fresh->times_written = fresh->times.entries();
  co_return fresh;
}

runtime::Task<Result<>> Segment::read_aborted(std::string directory, SegmentIndexes& into) {
  if (!has_transaction_index) co_return Result<>();
  std::string name = path(directory, FileKind::transaction_index);
  CO_TRY(const Bytes aborted, co_await runtime::read_file(environment_.disk, std::move(name)));
  CO_TRY(into.aborted, log::decode_transaction_index(aborted, base_offset));
  if (!aborted_sum.expected.is_prefix_of(into.aborted)) transactions_lost = true;
  if (!transactions_lost) aborted_sum.expected = TransactionIndexSum::of(into.aborted);
  into.aborted_written = into.aborted.size();
  into.aborted_unchecked.assign(into.aborted.size(), true);
  co_return Result<>();
}

runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> Segment::rebuild_indexes(
    std::string directory) {
  CO_TRY(auto log_file, co_await file(directory));
  Segment scratch(environment_, base_offset, size);
  scratch.indexes_ = std::make_shared<SegmentIndexes>(base_offset);
  SegmentWalk walk(environment_, log_file, base_offset, 0, size);
  bool more = true, is_valid = true;
  while (more) {
    while (const auto batch = walk.next()) {
      is_valid = is_valid && batch->crc_matches();
      scratch.note_batch(*batch, walk.batch_position(), default_index_interval);
    }
    CO_TRY(more, co_await walk.fill());
  }
  damage.was_indexed = !is_valid || !walk.is_complete();
  damage.needs_check = damage.needs_check || damage.was_indexed;
  scratch.finish_time_index();
  // The transaction index needs producer state to rebuild: recovery does that. What the file holds
  // is kept as long as it reads.
  const Result<> decoded = co_await read_aborted(directory, *scratch.indexes_);
  transactions_lost = transactions_lost || !decoded;
  scratch.indexes_->aborted_written = 0;
  indexes_synced = false;
  co_return scratch.indexes_;
}

runtime::Task<Result<>> Segment::renew_indexes(const std::string& directory) {
  CO_TRY(auto fresh, co_await rebuild_indexes(directory));
  if (gone()) co_return replaced();
  indexes_ = std::move(fresh);
  co_return Result<>();
}

runtime::Task<Result<>> Segment::reindex_after_patch(const std::string& directory) {
  CO_TRY(const auto before, co_await indexes(directory));
  CO_TRY(auto fresh, co_await rebuild_indexes(directory));
  // The active segment's latest aborts are only in memory.
  fresh->aborted = before->aborted;
  fresh->aborted_written = before->aborted_written;
  max_timestamp = fresh->times.last();
  indexes_ = std::move(fresh);
  stale_index_files = true;
  co_return co_await spill(directory, Durability::synced);
}

runtime::Task<Result<>> Segment::spill_one(std::string path, std::uint64_t offset, Bytes more,
                                           Durability durability) {
  CO_TRY(auto index_file,
         co_await environment_.disk.open(std::move(path), runtime::OpenMode::create));
  const BytesView parts[] = {more};
  CO_TRY(co_await index_file->write_at(offset, parts));
  CO_TRY(co_await index_file->truncate(offset + more.size()));
  if (durability == Durability::synced) {
    CO_TRY(co_await index_file->sync());
  }
  co_return Result<>();
}

runtime::Task<Result<>> Segment::spill(const std::string& directory, Durability durability) {
  const auto held = indexes_;
  const bool sync_due = durability == Durability::synced && !indexes_synced;
  if (!held || (held->all_written() && !sync_due && !stale_index_files)) co_return Result<>();
  CO_TRY(co_await spill_aborted(directory));
  // Kafka expects both files, also empty ones.
  Bytes more = held->offsets.encode(held->offsets_written);
  CO_TRY(co_await spill_one(path(directory, FileKind::offset_index),
                            held->offsets_written * log::OffsetIndex::entry_size, std::move(more),
                            durability));
  held->offsets_written = held->offsets.entries();
  more = held->times.encode(held->times_written);
  CO_TRY(co_await spill_one(path(directory, FileKind::time_index),
                            held->times_written * log::TimeIndex::entry_size, std::move(more),
                            durability));
  held->times_written = held->times.entries();
  stale_index_files = false;
  if (durability == Durability::synced) indexes_synced = true;
  co_return Result<>();
}

/// For good, with the file's name, and before the other indexes: where they say that a recovery
/// need not read, nobody would miss an abort, and what was aborted would pass for committed.
runtime::Task<Result<>> Segment::spill_aborted(const std::string& directory) {
  const auto held = indexes_;
  const bool stale = stale_index_files && has_transaction_index;
  if (held->aborted_written == held->aborted.size() && !stale) co_return Result<>();
  if (transactions_lost) co_return Result<>();  // a damaged file says that it is; a part would not
  const std::span<const log::AbortedTransaction> all(held->aborted);
  Bytes more = log::encode_transaction_index(all.subspan(held->aborted_written));
  CO_TRY(co_await spill_one(path(directory, FileKind::transaction_index),
                            held->aborted_written * log::AbortedTransaction::encoded_size,
                            std::move(more), Durability::synced));
  if (!has_transaction_index || stale) {
    CO_TRY(co_await environment_.disk.sync_directory(directory));
  }
  held->aborted_written = held->aborted.size();
  aborted_sum.expected = TransactionIndexSum::of(held->aborted);
  has_transaction_index = true;
  co_return Result<>();
}

runtime::Task<bool> Segment::files_have_indexes(const std::string& directory) {
  const auto held = indexes_;
  if (has_transaction_index || !held->aborted.empty()) co_return false;
  std::string name = path(directory, FileKind::offset_index);
  const auto offsets = co_await runtime::read_file(environment_.disk, std::move(name));
  if (!offsets || *offsets != held->offsets.encode(0)) co_return false;
  name = path(directory, FileKind::time_index);
  const auto times = co_await runtime::read_file(environment_.disk, std::move(name));
  if (!times || *times != held->times.encode(0)) co_return false;
  held->offsets_written = held->offsets.entries();
  held->times_written = held->times.entries();
  stale_index_files = false;
  co_return true;
}

runtime::Task<Result<>> Segment::sync_indexes(const std::string& directory) {
  if (indexes_synced) co_return Result<>();
  for (const FileKind kind : {FileKind::offset_index, FileKind::time_index}) {
    std::string name = path(directory, kind);
    auto opened = co_await environment_.disk.open(std::move(name), runtime::OpenMode::write);
    if (!opened && runtime::is_not_found(opened.error())) continue;  // it is rebuilt on first use
    CO_TRY(const auto index_file, std::move(opened));
    CO_TRY(co_await index_file->sync());
  }
  indexes_synced = true;
  co_return Result<>();
}

void Segment::note_batch(const record::BatchView& batch, std::uint64_t position,
                         std::uint32_t interval) {
  ASSERT(indexes_ != nullptr, "a batch is noted in indexes that are in memory");
  const std::int64_t timestamp = batch.max_timestamp();
  if (!first_timestamp && position == 0) first_timestamp = timestamp;
  if (timestamp > max_timestamp.timestamp) max_timestamp = {timestamp, batch.last_offset()};
  max_timestamp_known = true;
  if (bytes_since_index > interval) {
    // An index that was read from its file may have entries for offsets that no batch had yet.
    indexes_->offsets.truncate_to(batch.last_offset());
    indexes_->offsets_written = std::min(indexes_->offsets_written, indexes_->offsets.entries());
    indexes_->offsets.append(batch.last_offset(), static_cast<std::uint32_t>(position));
    indexes_->times.maybe_append(max_timestamp.timestamp, max_timestamp.offset);
    bytes_since_index = 0;
    indexes_synced = false;
  }
  bytes_since_index += static_cast<std::uint32_t>(batch.size());
}

record::BatchView Segment::note_appended(std::span<const BytesView> parts, std::uint32_t interval) {
  zero_copy.verified.note_written(size, environment_.clock.now());
  std::optional<record::BatchView> last;
  for (const BytesView part : parts) {
    record::BatchIterator batches(part);
    while (const auto batch = batches.next()) {
      note_batch(*batch, size, interval);
      size += batch->size();
      last = batch;
    }
  }
  ASSERT(last.has_value(), "an append has a batch");
  return *last;
}

void Segment::note_aborted(const log::AbortedTransaction& transaction) {
  indexes_->aborted.push_back(transaction);
  indexes_synced = false;
}

void Segment::finish_time_index() {
  if (max_timestamp.timestamp == no_timestamp) return;
  if (indexes_->times.maybe_append(max_timestamp.timestamp, max_timestamp.offset)) {
    indexes_synced = false;
  }
}

runtime::Task<Result<>> Segment::truncate(const std::string& directory, std::uint64_t to,
                                          Offset end) {
  CO_TRY(auto log_file, co_await file(directory));
  CO_TRY(co_await log_file->truncate(to));
  CO_TRY(co_await log_file->sync());
  size = to;
  allocated = to;
  zero_copy.verified.forget();
  indexes_->offsets.truncate_to(end);
  indexes_->offsets.truncate_to_position(static_cast<std::uint32_t>(to));
  indexes_->times.truncate_to(end);
  log::truncate_transaction_index(indexes_->aborted, end);
  std::vector<bool>& unchecked = indexes_->aborted_unchecked;
  unchecked.resize(std::min(unchecked.size(), indexes_->aborted.size()));
  const std::size_t written = indexes_->offsets_written + indexes_->times_written;
  const std::size_t aborted_written = indexes_->aborted_written;
  indexes_->offsets_written = std::min(indexes_->offsets_written, indexes_->offsets.entries());
  indexes_->times_written = std::min(indexes_->times_written, indexes_->times.entries());
  indexes_->aborted_written = std::min(indexes_->aborted_written, indexes_->aborted.size());
  indexes_synced = false;
  bytes_since_index = 0;
  max_timestamp = indexes_->times.last();
  damage.has_unchecked_age = true;  // the index may be from its file, and an earlier check is void
  damage.is_age_confirmed = false;
  damage.age_checked_by_file.reset();
  if (to == 0) first_timestamp.reset();
  // The files must not keep entries that no longer hold, nor get them back by a power loss: their
  // sizes are cut now.
  const bool shorter = indexes_->offsets_written + indexes_->times_written < written;
  const Durability durability = shorter ? Durability::synced : Durability::written;
  CO_TRY(co_await shorten_index(path(directory, FileKind::offset_index),
                                indexes_->offsets_written * log::OffsetIndex::entry_size,
                                durability));
  CO_TRY(co_await shorten_index(path(directory, FileKind::time_index),
                                indexes_->times_written * log::TimeIndex::entry_size, durability));
  if (indexes_->aborted_written < aborted_written) {
    CO_TRY(co_await spill_one(path(directory, FileKind::transaction_index),
                              indexes_->aborted_written * log::AbortedTransaction::encoded_size, {},
                              Durability::synced));
    if (!transactions_lost) {
      aborted_sum.expected =
          TransactionIndexSum::of(std::span(indexes_->aborted).first(indexes_->aborted_written));
    }
  }
  // Batches behind the last time index entry may have larger timestamps.
  CO_TRY(const std::uint64_t last, co_await position_for_offset(directory, end));
  CO_TRY(co_await raise_max_timestamp(directory, last));
  max_timestamp_known = true;
  co_return Result<>();
}

/// A full XFS refuses even an empty file. A missing index holds no stale entry, and a later spill
/// creates it.
runtime::Task<Result<>> Segment::shorten_index(std::string path, std::uint64_t length,
                                               Durability durability) {
  const Result<> shortened = co_await spill_one(path, length, {}, durability);
  if (shortened || length > 0 || !has_cause(shortened.error(), Cause::no_space))
    co_return shortened;
  CO_TRY(const auto status, co_await environment_.disk.stat(std::move(path)));
  co_return status.exists ? shortened : Result<>();
}

/// By the batches from a position on.
runtime::Task<Result<>> Segment::raise_max_timestamp(const std::string& directory,
                                                     std::uint64_t from) {
  CO_TRY(auto log_file, co_await file(directory));
  SegmentWalk walk(environment_, std::move(log_file), base_offset, from, size);
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      if (batch->max_timestamp() > max_timestamp.timestamp) {
        max_timestamp = {batch->max_timestamp(), batch->last_offset()};
      }
    }
    CO_TRY(more, co_await walk.fill());
  }
  co_return Result<>();
}

runtime::Task<Result<>> Segment::detach_from_sockets(const std::string& directory, Offset offset) {
  if (offset < base_offset || offset >= zero_copy.sent_to || MUTANT("Z1")) co_return Result<>();
  const std::string copy = directory + "/" + std::string(unfinished_copy);
  const Result<> copied = co_await copy_to(directory, copy);
  if (!copied) {
    (void)co_await environment_.disk.remove(copy);
    co_return copied;
  }
  CO_TRY(co_await environment_.disk.rename(copy, path(directory, FileKind::segment)));
  ++zero_copy.replacements;
  close_file();
  allocated = size;
  zero_copy.sent_to = no_offset;
  zero_copy.verified.forget();
  co_return co_await environment_.disk.sync_directory(directory);
}

runtime::Task<Result<>> Segment::copy_to(const std::string& directory, std::string target) {
  constexpr std::size_t piece = std::size_t{1} << 20;
  CO_TRY(const auto from, co_await file(directory));
  CO_TRY(const auto to,
         co_await environment_.disk.open(std::move(target), runtime::OpenMode::create));
  CO_TRY(co_await to->truncate(0));
  const BufferPool::Lent buffer = environment_.buffers->lend(piece);
  for (std::uint64_t at = 0; at < size; at += piece) {
    const MutableBytes into = buffer.bytes.first(std::min<std::uint64_t>(piece, size - at));
    CO_TRY(const std::size_t got, co_await from->read_once(at, into));
    const BytesView parts[] = {into.first(got)};
    CO_TRY(co_await to->write_at(at, parts));
    co_await runtime::let_others();
  }
  co_return co_await to->sync();
}

runtime::Task<Result<>> Segment::trim(const std::string& directory) {
  if (whole_blocks(allocated) > whole_blocks(size)) {
    CO_TRY(auto log_file, co_await file(directory));
    CO_TRY(co_await log_file->truncate(size));
  }
  allocated = size;
  co_return Result<>();
}

}  // namespace cairn::storage
