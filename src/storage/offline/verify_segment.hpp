// SPDX-License-Identifier: Apache-2.0
// Checks one segment: its batches, and each index against them as they pass; behind damage it goes
// on with the next sound batch. Keeps no list of batches, so a segment may be of any size. Owner:
// verify_partition(), in its frame.
#pragma once

#include <set>

#include <cairn/log/aborted_transactions.hpp>
#include <cairn/log/epoch_cache.hpp>
#include <cairn/log/index.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/producer_state.hpp>
#include <cairn/log/recovery.hpp>
#include <cairn/storage/verify.hpp>

namespace cairn::storage {

/// What goes on from segment to segment.
struct VerifyState {
  Offset next_offset{0};
  Epoch epoch = no_epoch;
  std::uint64_t size = 0;  // of the segment before
  /// Whether there are holes between batches, or in them: then one between segments says nothing.
  bool compacted = false;
  log::ProducerState producers;
  /// Whether `producers` knows every transaction that may be open at the first segment.
  bool producers_known = false;
  /// The last offset of an empty batch. A repair may have removed a transaction's first batch.
  Offset last_empty = no_offset;
  std::optional<log::EpochCache> epochs = {};  // of the checkpoint, if it reads
  bool epochs_wrong = false;                   // said already
  Offset flushed{0};                           // the recovery point
  Offset known_end{0};                         // by the checkpoints and producer snapshots
};

class SegmentCheck {
 public:
  /// `next_base`: of the following segment, or no_offset.
  SegmentCheck(Environment& environment, PartitionFindings& report, VerifyState& state, Offset base,
               Offset next_base)
      : environment_(environment),
        report_(report),
        state_(state),
        base_(base),
        next_base_(next_base),
        last_(next_base == no_offset) {}

  /// `names`: of all files of the directory.
  runtime::Task<> run(std::set<std::string> names);

 private:
  runtime::Task<> read_indexes(const std::set<std::string>& names);
  runtime::Task<std::optional<Bytes>> read(log::FileKind kind, const std::set<std::string>& names);
  runtime::Task<Result<>> walk();
  runtime::Task<Result<std::uint64_t>> walk_from(std::shared_ptr<runtime::File> file,
                                                 std::uint64_t position, std::uint64_t size);
  runtime::Task<Result<bool>> is_out_of_place(std::shared_ptr<runtime::File> file,
                                              record::BatchView batch, std::uint64_t end);
  void note_loss(std::uint64_t from, std::uint64_t to, std::uint64_t size, log::ScanFault fault);
  void check_batch(const record::BatchView& batch, std::uint64_t position);
  void check_offset_index(const record::BatchView& batch, std::uint64_t position);
  void check_time_index(const record::BatchView& batch);
  void check_epoch(const record::BatchView& batch, std::uint64_t position);
  bool lost(std::uint64_t position) const;
  void check_end(std::uint64_t end);
  std::string path(log::FileKind kind) const;
  void damage(log::FileKind kind, std::string what, std::optional<std::uint64_t> position = {},
              std::optional<Offset> offset = {});
  void note(log::FileKind kind, std::string what, std::optional<std::uint64_t> position = {});

  Environment& environment_;
  PartitionFindings& report_;
  VerifyState& state_;
  const Offset base_, next_base_;
  const bool last_;
  std::optional<log::OffsetIndex> offsets_;
  std::optional<log::TimeIndex> times_;
  std::optional<std::vector<log::AbortedTransaction>> recorded_;
  std::vector<log::AbortedTransaction> aborted_;
  std::size_t next_position_ = 0, next_time_ = 0;
  bool offsets_wrong_ = false, times_wrong_ = false;
  log::TimestampOffset largest_;
  bool behind_loss_ = false;  // the next batch says how much is missing
};

}  // namespace cairn::storage
