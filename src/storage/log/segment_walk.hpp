// SPDX-License-Identifier: Apache-2.0
// Reads a segment's batches in order through one pooled buffer: next() gives what is there, fill()
// brings more. Ends at the first byte that is not of a whole batch, and at a batch whose offsets
// cannot stand there. With a SegmentScan every batch is checked as recovery demands. What is stored
// as magic 0 or 1 comes as the batch it converts to: positions are those of the file, the view's
// size is not. Owner: whoever walks, in its frame.
#pragma once

#include <string>

#include <cairn/log/recovery.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::storage {

class SegmentWalk {
 public:
  /// Walks [position, end) of the file of the segment that begins at `base`.
  SegmentWalk(Environment& environment, std::shared_ptr<runtime::File> file, Offset base,
              std::uint64_t position, std::uint64_t end)
      : environment_(environment),
        file_(std::move(file)),
        base_(base),
        batch_offset_(base),
        next_offset_(base),
        position_(position),
        end_(end) {}

  /// Checks batches with `scan`, whose positions then count from where the walk begins.
  void check_with(log::SegmentScan& scan) { scan_ = &scan; }

  /// Reads as somebody far behind does: others go first, and keep the page cache.
  void read_behind() { behind_ = true; }
  /// Returns also a batch that begins below its predecessor's end.
  void allow_overlaps() { allows_overlaps_ = true; }
  /// What is converted goes into another file.
  void read_to_store() { converted_to_ = record::ConvertedTo::store; }

  /// The next batch of the buffer; valid until fill(). Nothing: fill() is due.
  std::optional<record::BatchView> next();
  /// Reads on. False: there is nothing more.
  runtime::Task<Result<bool>> fill();
  /// Both: the next batch, however large; nothing at the end.
  runtime::Task<Result<std::optional<record::BatchView>>> next_whole();

  /// Where the batch returned last begins, and where the next one does.
  std::uint64_t batch_position() const { return batch_position_; }
  std::uint64_t position() const { return position_; }
  /// Its first offset, and that behind its last.
  Offset batch_offset() const { return batch_offset_; }
  Offset next_offset() const { return next_offset_; }
  /// After the end: false if it came before all was read.
  bool is_complete() const { return position_ == end_; }

 private:
  static constexpr std::size_t chunk = std::size_t{256} << 10;

  BytesView rest() const { return buffer_.bytes.subspan(consumed_, filled_ - consumed_); }

  Environment& environment_;
  std::shared_ptr<runtime::File> file_;
  Offset base_, batch_offset_, next_offset_;
  std::uint64_t position_;
  std::uint64_t end_;
  std::uint64_t batch_position_ = 0;
  log::SegmentScan* scan_ = nullptr;
  BufferPool::Lent buffer_;
  record::ConvertedTo converted_to_ = record::ConvertedTo::read;
  Bytes converted_;
  std::size_t consumed_ = 0;
  std::size_t filled_ = 0;
  std::size_t wanted_ = 0;
  bool behind_ = false;
  bool allows_overlaps_ = false;
  bool ended_ = false;
};

/// The offset behind the last batch of a segment's file; its base if there is none.
runtime::Task<Result<Offset>> end_of_segment(Environment& environment, std::string file,
                                             Offset base);

/// What a segment holds before a place in it, as a SegmentScan is told.
struct ScanFrom {
  Offset segment_base;
  Offset next_offset;
  Epoch epoch = no_epoch;
};
/// Behind damage: where in [position, end) the first batch begins that is valid by itself and may
/// follow; `end` if there is none.
runtime::Task<Result<std::uint64_t>> find_sound_batch(Environment& environment,
                                                      std::shared_ptr<runtime::File> file,
                                                      std::uint64_t position, std::uint64_t end,
                                                      ScanFrom before);
/// Whether some of [position, end) was appended and lost with the power before it was flushed.
runtime::Task<Result<bool>> lacks_write(Environment& environment,
                                        std::shared_ptr<runtime::File> file, std::uint64_t position,
                                        std::uint64_t end);

}  // namespace cairn::storage
