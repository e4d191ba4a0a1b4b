// SPDX-License-Identifier: Apache-2.0
// Opens a log: finishes what a stop left half done, finds the log's end, and rebuilds what is
// missing. After an unclean stop everything behind the recovery point is checked batch by batch and
// cut at the first invalid byte (L39); what lies before it was flushed and is trusted. Sound
// batches behind a cut are set aside, never deleted, and whatever is missing is an error in the
// node's log. The metadata log is not opened without what it had flushed. Owner:
// PartitionLog::open, in its frame, which makes the log from what this returns.
#pragma once

#include <set>

#include <cairn/log/recovery.hpp>
#include <cairn/storage/partition_log.hpp>

#include "log/segment.hpp"
#include "lost_aborts.hpp"
#include "recovery_checks.hpp"

namespace cairn::storage {

class LogRecovery {
 public:
  LogRecovery(Environment& environment, OpenLog request);

  /// Once. `indexed` gets what an only copy's transaction indexes listed before its recovery.
  runtime::Task<Result<LogState>> run(Aborts& indexed);

 private:
  /// Where the scan of a segment begins.
  struct ScanStart {
    std::uint64_t position = 0;
    Offset offset;  // base of the batch there
  };

  runtime::Task<Result<>> drop_snapshots_beside_the_log();
  runtime::Task<Result<>> finish_trusted();
  runtime::Task<Result<>> finish_scanned();
  runtime::Task<Result<>> read_directory();
  runtime::Task<Result<Offset>> last_retired();
  runtime::Task<Result<>> finish_retention();
  runtime::Task<Result<>> keep_transactions();
  runtime::Task<Result<>> read_partition_metadata();
  runtime::Task<Result<>> write_partition_metadata();
  runtime::Task<Result<bool>> is_unwritten_snapshot(std::string name, Offset offset);
  runtime::Task<Result<>> read_segments();
  Offset known_end() const;
  bool counts_missing() const { return request_.loss != nullptr && request_.only_copy; }
  Result<> check_end() const;
  std::unexpected<Error> refuse_missing(const Segment& before, Offset from, Offset end) const;
  runtime::Task<Result<>> complete_epochs(std::optional<log::EpochCache> saved);
  runtime::Task<Result<CleanEnd>> check_clean_end();
  runtime::Task<Result<>> rebuild_epochs();
  runtime::Task<Result<>> recover();
  runtime::Task<Result<ScanStart>> prepare_scan();
  runtime::Task<Result<>> pass_segment_start(Offset base);
  bool follows(const Segment& segment) const;
  runtime::Task<Result<>> take_out_behind(std::size_t index);
  runtime::Task<Result<>> take_out(std::shared_ptr<Segment> segment);
  runtime::Task<Result<ScanStart>> scan_start(std::shared_ptr<Segment> segment);
  runtime::Task<Result<bool>> scan(std::shared_ptr<Segment> segment, ScanStart start);
  runtime::Task<Result<>> restore_times(std::shared_ptr<Segment> segment, std::uint64_t end);
  runtime::Task<Result<>> cut(std::shared_ptr<Segment> segment, std::uint64_t position,
                              log::ScanFault fault);
  runtime::Task<Result<bool>> was_flushed(std::shared_ptr<runtime::File> file,
                                          const Segment& segment, std::uint64_t from,
                                          std::uint64_t sound);
  runtime::Task<Result<>> keep_cut_off(std::string file, std::uint64_t position);
  void note_epoch(const record::BatchView& batch);
  runtime::Task<Result<>> yield_or_give_up();
  runtime::Task<Result<>> finish_recovered(std::shared_ptr<Segment> segment, bool last,
                                           Durability indexes);
  runtime::Task<Result<>> rebuild_missing_indexes();
  runtime::Task<Result<>> add_first_segment(Offset base);
  bool has_file(Offset base, log::FileKind kind) const {
    return names_.contains(log::file_name(base, kind));
  }

  Environment& environment_;
  OpenLog request_;
  LogState found_;
  LogFiles& files_ = found_.files;
  std::set<std::string, std::less<>> names_;
  bool made_ = false;        // the directory did not exist
  bool cut_ = false;         // files behind the log's end were removed
  bool as_settled_ = false;  // the last segment's files are as an idle log has them
  std::set<Offset> let_go_;  // bases of .deleted segments
  Offset known_end_{0};      // below it all was flushed
  log::EpochCache epochs_, saved_epochs_;
  Offset next_offset_{0};
  Offset batches_end_{0};  // of those scanned; segments that were cleaned empty may follow
  Epoch epoch_ = no_epoch;
};

}  // namespace cairn::storage
