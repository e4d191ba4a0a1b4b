// SPDX-License-Identifier: Apache-2.0
// One segment: a .log file and its indexes. Files open when they are used; indexes are in memory
// only while they are used or not yet written, and are rebuilt from the batches when a file is
// missing or damaged. Invariant: a batch is in the indexes only after it was written. Owner:
// PartitionLog, which alone changes it; a read holds a shared_ptr.
#pragma once

#include <limits>
#include <memory>
#include <optional>
#include <string>

#include <cairn/base/mutant.hpp>
#include <cairn/log/aborted_transactions.hpp>
#include <cairn/log/index.hpp>
#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_operations.hpp>

#include "transaction_index_sums.hpp"
#include "zero_copy_state.hpp"

namespace cairn::storage {

/// What space is given in, and given back: that many bytes and what is missing to a whole block.
constexpr std::uint64_t whole_blocks(std::uint64_t bytes) {
  constexpr std::uint64_t block = 4096;
  return (bytes + block - 1) / block * block;
}

/// The name of a segment's copy until it is complete. A start removes it.
inline constexpr std::string_view unfinished_copy = "segment-copy.tmp";

struct SegmentIndexes {
  explicit SegmentIndexes(Offset base) : offsets(base), times(base) {}

  log::OffsetIndex offsets;
  log::TimeIndex times;
  std::vector<log::AbortedTransaction> aborted;
  // Entries that are in the files.
  std::size_t offsets_written = 0;
  std::size_t times_written = 0;
  std::size_t aborted_written = 0;
  /// Whether an entry of `aborted` was read from the file, and not compared with the log yet.
  std::vector<bool> aborted_unchecked;

  bool all_written() const {
    return offsets_written == offsets.entries() && times_written == times.entries() &&
           aborted_written == aborted.size();
  }
};

struct SegmentDamage {
  bool needs_check = false;      // it was found corrupt where the log's damage was out of reach
  bool was_indexed = false;      // the indexes were rebuilt from corrupt bytes
  bool hides_producers = false;  // a rebuild of the producer state skipped corrupt bytes
  /// If set, a truncation renames the file to its name plus this suffix instead of deleting it.
  const char* kept_as = nullptr;
  /// The partition had no other replica when the segment was loaded, so no repair can be awaited.
  bool was_only_copy = false;
  bool is_placeholder = false;       // see lost_segment.hpp
  bool is_age_confirmed = false;     // a batch has shown the time index's last timestamp
  bool has_unchecked_end = false;    // see segment_ends.hpp
  bool has_unchecked_age = false;    // see segment_ages.hpp
  std::uint64_t doubtful_bytes = 0;  // at its end; they do not count for retention.bytes
  /// When the file was last written, if a check of its age has read only its end.
  std::optional<std::int64_t> age_checked_by_file;
};

struct TimedBatch {
  std::uint64_t position = 0;
  log::TimestampOffset largest;  // its largest timestamp and its last offset
};

class Segment {
 public:
  Segment(Environment& environment, Offset base_offset, std::uint64_t size)
      : base_offset(base_offset),
        size(size),
        allocated(size),
        max_timestamp{no_timestamp, base_offset},
        max_timestamp_known(size == 0),
        environment_(environment),
        end_checked_(size == 0) {}

  /// The .log file. `directory` is the partition's.
  runtime::Task<Result<std::shared_ptr<runtime::File>>> file(
      const std::string& directory, runtime::OpenMode mode = runtime::OpenMode::write);
  std::shared_ptr<runtime::File> open_file() { return environment_.open_files.find(slot_); }
  void close_file() { slot_.close(); }

  /// The indexes, from memory, from their files, or rebuilt.
  runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> indexes(const std::string& directory);
  /// Makes them anew from the batches, whatever the files say. REQUIRES: rolled.
  runtime::Task<Result<>> renew_indexes(const std::string& directory);
  /// The same for any segment, with its largest timestamp. REQUIRES: the writer's turn.
  runtime::Task<Result<>> reindex_after_patch(const std::string& directory);
  bool has_indexes() const { return indexes_ != nullptr; }
  const SegmentIndexes* indexes_in_memory() const { return indexes_.get(); }
  void set_indexes(std::shared_ptr<SegmentIndexes> indexes) { indexes_ = std::move(indexes); }
  /// Writes what is only in memory. REQUIRES: the writer's turn.
  runtime::Task<Result<>> spill(const std::string& directory, Durability durability);
  /// Whether the files say the same already: a spill() need not write them. REQUIRES:
  /// has_indexes().
  runtime::Task<bool> files_have_indexes(const std::string& directory);
  /// Index files of a segment that is no longer written survive a crash afterwards.
  runtime::Task<Result<>> sync_indexes(const std::string& directory);
  /// In memory, where an idle log can do without them. Of a segment being written an empty time
  /// index stays: read from its file it would pass for damaged.
  bool has_spare_indexes() const { return indexes_ && (rolled || indexes_->times.entries() > 0); }
  void drop_written_indexes() {
    if (!has_spare_indexes() || !indexes_->all_written() || stale_index_files) return;
    indexes_.reset();
    ++indexes_dropped_;
  }

  /// Takes a batch that now lies at `position`, as Kafka's LogSegment.append: an index entry is due
  /// when more than `interval` bytes were written since the last. REQUIRES: has_indexes().
  void note_batch(const record::BatchView& batch, std::uint64_t position, std::uint32_t interval);
  /// Takes the batches that were written behind `size`, which grows. Returns the last of them.
  record::BatchView note_appended(std::span<const BytesView> parts, std::uint32_t interval);
  void note_aborted(const log::AbortedTransaction& transaction);
  /// The time index's final entry, at roll and close. REQUIRES: has_indexes().
  void finish_time_index();
  /// Cuts file and indexes; the largest timestamp is found anew. REQUIRES: has_indexes().
  runtime::Task<Result<>> truncate(const std::string& directory, std::uint64_t to, Offset end);
  /// Before a truncation at `offset`: if sockets may refer to pages from there on, replaces the
  /// file by a copy. A failure for lack of space changes nothing. REQUIRES: the writer's turn.
  runtime::Task<Result<>> detach_from_sockets(const std::string& directory, Offset offset);
  /// Frees space that was allocated and not used.
  runtime::Task<Result<>> trim(const std::string& directory);

  /// The largest timestamp and the batch that has it; {-1, base} if no record has one.
  runtime::Task<Result<log::TimestampOffset>> largest_timestamp(const std::string& directory);
  /// The same, but when the file was written last if no record has a timestamp (for retention). One
  /// that is at least `enough` may be too low: it is not looked for further. One below a given
  /// `enough` is compared with its batch.
  runtime::Task<Result<std::int64_t>> age_timestamp(
      const std::string& directory, std::int64_t enough = std::numeric_limits<std::int64_t>::max());
  /// The first batch's timestamp, for the roll by time; nothing while empty.
  runtime::Task<Result<std::optional<std::int64_t>>> first_batch_timestamp(
      const std::string& directory);

  /// Whether a valid batch begins at the entry's position, at or below the entry's offset.
  runtime::Task<Result<bool>> confirms(std::string directory, log::OffsetPosition entry);
  /// Fails if the offset index has no valid last entry.
  runtime::Task<Result<std::uint64_t>> last_indexed_position(std::string directory);
  /// Of a batch at or before the one that holds `offset`; 0 if the offset index is wrong there.
  runtime::Task<Result<std::uint64_t>> position_for_offset(std::string directory, Offset offset);
  /// Of a batch before which all records are older than `timestamp`; 0 if the time index is wrong
  /// there.
  runtime::Task<Result<std::uint64_t>> position_for_time(std::string directory,
                                                         std::int64_t timestamp);
  /// The first batch that ends at or after `offset`. Nothing if there is none, or if it is corrupt.
  runtime::Task<Result<std::optional<TimedBatch>>> batch_at(std::string directory, Offset offset);

  std::string path(const std::string& directory, log::FileKind kind,
                   log::FileState state = log::FileState::live) const {
    return directory + "/" + log::file_name(base_offset, kind, state);
  }

  const Offset base_offset;
  std::uint64_t size;
  std::uint64_t allocated;  // reserved on the disk from 0; at least `size`
  std::int64_t created_ms = 0;
  std::int64_t jitter_ms = 0;
  std::optional<std::int64_t> first_timestamp;
  log::TimestampOffset max_timestamp;
  bool max_timestamp_known;
  Offset saved_start = no_offset;  // of the first segment: what save_start() wrote last
  bool entry_synced = false;       // the directory entry survives a crash
  bool indexes_synced = false;     // and the index files do, as they are now
  bool stale_index_files = false;  // of batches that were cut: not to be read before a spill()
  bool rolled = false;
  bool deleted = false;  // its files have other names now; who holds it lets go
  /// A file of its name may be another segment's: look for it anew.
  bool gone() const { return deleted && !MUTANT("L33-swap-readers"); }
  bool has_transaction_index = false;
  bool transactions_lost = false;  // it was damaged: PartitionLog::rebuild_aborted() is due
  /// Of the transaction index: what its file must begin with, and what the log's list says.
  struct {
    TransactionIndexSum expected, listed;
  } aborted_sum;
  std::uint32_t bytes_since_index = 0;
  SegmentDamage damage;
  /// Ends that were cut off, and how many a sync has made durable: until they agree a power loss
  /// may bring one back.
  struct Cuts {
    std::uint32_t made = 0, synced = 0;
  } cuts;
  ZeroCopyState zero_copy;

 private:
  /// The files of that name may be another's by now: look for the segment anew.
  static std::unexpected<Error> replaced() {
    return fail(ErrorCode::offset_not_available, "the segment was deleted or replaced");
  }
  runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> read_indexes(std::string directory);
  runtime::Task<Result<>> read_aborted(std::string directory, SegmentIndexes& into);
  runtime::Task<Result<std::shared_ptr<SegmentIndexes>>> rebuild_indexes(std::string directory);
  runtime::Task<Result<>> find_indexed_timestamp(const std::string& directory);
  runtime::Task<Result<log::OffsetPosition>> last_indexed_offset(std::string directory);
  runtime::Task<Result<log::TimestampOffset>> last_indexed_time(std::string directory);
  runtime::Task<Result<>> look_behind_time_index(const std::string& directory);
  runtime::Task<Result<>> raise_max_timestamp(const std::string& directory, std::uint64_t from);
  runtime::Task<Result<>> copy_to(const std::string& directory, std::string target);
  runtime::Task<Result<>> spill_aborted(const std::string& directory);
  runtime::Task<Result<>> spill_one(std::string path, std::uint64_t offset, Bytes more,
                                    Durability durability);
  runtime::Task<Result<>> shorten_index(std::string path, std::uint64_t length,
                                        Durability durability);

  Environment& environment_;
  FileSlot slot_;
  std::shared_ptr<SegmentIndexes> indexes_;
  std::uint32_t indexes_dropped_ = 0;  // how often; the files may have changed before each
  bool end_checked_;                   // no batch behind the indexes has a larger timestamp
};

}  // namespace cairn::storage
