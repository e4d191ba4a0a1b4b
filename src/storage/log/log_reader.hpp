// SPDX-License-Identifier: Apache-2.0
// Reads of a log, beside its writer: each works on a snapshot of segments and bounds, and starts
// over if the log was cut meanwhile. Owner: the reading task, in its frame.
#pragma once

#include <cairn/storage/partition_log.hpp>

#include "batch_selection.hpp"
#include "segment.hpp"

namespace cairn::storage {

class LogReader {
 public:
  explicit LogReader(PartitionLog& log)
      : log_(log),
        environment_(log.environment_),
        files_(log.files_),
        generation_(log.generation()) {}

  runtime::Task<Result<LogSlice>> read(const LogRead& request);
  runtime::Task<Result<std::optional<TimestampHit>>> first_at(std::int64_t timestamp, Offset bound);
  runtime::Task<Result<std::optional<TimestampHit>>> at_max_timestamp();
  runtime::Task<Result<std::vector<log::AbortedTransaction>>> aborted(Offset from,
                                                                      Offset upper_bound);

  /// The segments changed under the read: do it again, after await_change().
  static bool look_again(const Error& error) {
    return error.code == ErrorCode::offset_not_available;
  }
  /// Returns when the change that is under way has ended.
  runtime::Task<> await_change();
  std::unexpected<Error> failed(const Error& error);

 private:
  /// What a read of one segment works on.
  struct Span {
    std::shared_ptr<Segment> segment;
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    Offset end;                        // no offset of the segment lies at or above it
    Offset bound;                      // batches at or above it are cut off
    bool exact = false;                // `to` is the bound's position: nothing is to be cut off
    bool ends_at_bound = false;        // and that lies before the end of the segment
    BatchSelection::Start start = {};  // of the batch at `from`
  };
  enum class Found : std::uint8_t {
    batches,           // or the bound: the read is complete
    nothing,           // the segment ends below the offset
    suspect_batch,     // it may be corrupt
    no_indexed_batch,  // the batch or the index is corrupt
  };

  bool cut_meanwhile() const { return generation_ != log_.generation(); }
  runtime::Task<Result<>> find_position(Span& span, Offset offset);
  runtime::Task<Result<>> check_whole(std::shared_ptr<Segment> segment);
  runtime::Task<Result<>> examine(std::shared_ptr<Segment> segment, Offset offset, Found found);
  runtime::Task<Result<Offset>> continue_after(const LogRead& request, const Span& span,
                                               Offset offset, Found found);
  runtime::Task<Result<Span>> locate(Offset offset, Offset bound, ReadBound kind);
  // log_read_in_file.cpp
  struct Walk;
  bool may_leave_in_file(const LogRead& request, const Span& span, runtime::File& file);
  runtime::Task<Result<bool>> leave_in_file(const LogRead& request, const Span& span,
                                            runtime::File& file, LogSlice& slice);
  runtime::Task<Result<bool>> find_end(const Span& span, std::uint64_t limit, Walk& walk);

  runtime::Task<Result<Found>> read_span(const LogRead& request, const Span& span, LogSlice& slice);
  runtime::Task<Result<std::optional<TimestampHit>>> search(std::shared_ptr<Segment> segment,
                                                            std::int64_t timestamp, Offset bound);

  PartitionLog& log_;
  Environment& environment_;
  LogFiles& files_;
  std::shared_ptr<Segment> examined_;  // by this read, which continues at `examined_start_`
  Position examined_start_;
  std::uint64_t generation_;
};

}  // namespace cairn::storage
