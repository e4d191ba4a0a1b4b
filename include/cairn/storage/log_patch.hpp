// SPDX-License-Identifier: Apache-2.0
// Overwrites a corrupt range of a log with the same batches from other replicas. Invariant: only
// batches that the range held before are written (D7). Without compaction, equal offsets and leader
// epochs prove that. With it, the replicas may differ, so each batch's checksum must also equal the
// stored one or that of the stored bytes. Owner: the repairing task, in its frame.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

class PartitionLog::Patch {
 public:
  /// Bounds the memory: a larger range is patched from its start in several steps.
  static constexpr std::size_t step_bytes = std::size_t{8} << 20;

  /// REQUIRES: `range` is one of the log's, and is not missing.
  Patch(PartitionLog& log, const CorruptRange& range);

  /// The first offset for which a batch is needed.
  Offset next() const { return next_; }
  bool is_complete() const { return next_ >= range_.next; }
  bool is_ready() const { return is_complete() || batches_.size() >= step_bytes; }
  /// Takes another replica's batches from next() on. The last may be partial. invalid_record, and
  /// nothing is taken, if they are not the batches of this log; corrupt_message if none is valid.
  runtime::Task<Result<>> add(BytesView fetched);
  /// Writes, flushes and verifies the batches, and shrinks or forgets the range. REQUIRES:
  /// is_ready(). offset_not_available: the log has changed meanwhile.
  runtime::Task<Result<>> apply();

 private:
  Result<> check_unchanged() const;
  runtime::Task<Result<bool>> was_stored(record::BatchView batch, std::uint64_t position);
  runtime::Task<Result<>> write();

  PartitionLog& log_;
  const CorruptRange range_;
  const std::shared_ptr<Segment> segment_;
  const std::uint64_t generation_;
  Offset next_;
  Bytes batches_;
};

}  // namespace cairn::storage
