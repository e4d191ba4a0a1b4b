// SPDX-License-Identifier: Apache-2.0
// Finding out what a log holds after an unclean stop. A SegmentScan is fed a segment's bytes in
// order; it checks every batch (length, magic, CRC, offsets and epochs that go on) and says where
// the first invalid byte lies; nothing behind it is kept. The caller rebuilds indexes, epochs and
// producer state from the batches it accepts.
#pragma once

#include <cairn/record/batch.hpp>

namespace cairn::log {

enum class ScanFault : std::uint8_t {
  none,
  torn,           // the file ends before the batch does
  no_batch,       // length or magic are impossible
  checksum,       // bytes are not what was written
  zeros,          // allocated but never written
  offset_gap,     // base offset below what came before, or last offset below base
  outside,        // an offset the segment cannot hold
  epoch_regress,  // a leader epoch below that of the batch before
  misplaced,      // a base offset or epoch that the next batch or a checkpoint contradicts
};
const char* to_string(ScanFault fault);

/// Whether the batch's offsets go on from `next` and stay within what the segment's indexes can
/// express.
ScanFault check_offsets(const record::BatchView& batch, Offset segment_base, Offset next);

/// Behind damage: the first place in `bytes` that looks like the front of a batch which may follow
/// in the segment. Its checksum is yet to be looked at.
std::optional<std::size_t> find_batch_front(BytesView bytes, Offset segment_base, Offset next);

/// What a disk writes whole or not at all.
inline constexpr std::uint64_t smallest_sector = 512;
/// Whether a sector's part of `bytes`, which begin at `position` of their file, is zeros and
/// nothing else: so a power loss leaves what was appended and not flushed.
bool lacks_sector(BytesView bytes, std::uint64_t position);

class SegmentScan {
 public:
  /// `next_offset`: the end offset of the segment before; `epoch`: the latest epoch before.
  SegmentScan(Offset base_offset, Offset next_offset, Epoch epoch);

  /// Of a log that is never compacted and takes each offset: one that is left out is a fault too.
  void allow_no_gaps() { gaps_ = false; }

  /// Takes the next batch of the segment from the front of `bytes`, which begin at position() in
  /// the file and are the file's last bytes if `at_end`. Returns the batch; nothing if more bytes
  /// are needed (needed() says how many from position() on), or the segment ends, or is invalid:
  /// see done(). A message of magic 0 or 1 comes as the batch it converts to, valid until the next
  /// call.
  std::optional<record::BatchView> next(BytesView bytes, bool at_end);

  /// The scan is over: the end was reached or a fault met.
  bool done() const { return done_; }
  ScanFault fault() const { return fault_; }
  /// Bytes that are valid so far: where to cut.
  std::uint64_t position() const { return position_; }
  std::size_t needed() const { return needed_; }
  /// Bytes in the file of what next() returned last.
  std::size_t stored_size() const { return stored_size_; }
  Offset next_offset() const { return next_offset_; }
  Epoch epoch() const { return epoch_; }

 private:
  std::optional<record::BatchView> stop(ScanFault fault);

  Offset base_offset_;
  Offset next_offset_;
  Epoch epoch_;
  std::uint64_t position_ = 0;
  std::size_t needed_ = record::batch_header_size;
  std::size_t stored_size_ = 0;
  Bytes converted_;
  ScanFault fault_ = ScanFault::none;
  bool done_ = false;
  bool gaps_ = true;
};

}  // namespace cairn::log
