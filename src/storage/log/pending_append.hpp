// SPDX-License-Identifier: Apache-2.0
// What the writer works on: appends that wait, and the run of those that go down in one write.
// Owner: an append is its caller's, in its frame; a run is the writer's.
#pragma once

#include <algorithm>

#include <boost/container/small_vector.hpp>

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

struct PartitionLog::PendingAppend {
  enum class Kind : std::uint8_t { leader, follower };
  using Row = boost::container::small_vector<PendingAppend*, 4>;  // mostly there is one

  PendingAppend() = default;
  explicit PendingAppend(const LeaderAppend& append)
      : admission(append.admission), bytes(append.batches), leader_epoch(append.leader_epoch) {}

  Kind kind = Kind::leader;
  log::Admission admission;
  MutableBytes bytes;               // of a leader: stamped in place
  BytesView follower_bytes;         // of a follower: as they are
  bool replicates_records = false;  // and not only transaction markers
  Epoch leader_epoch = no_epoch;
  // Known before the writer looks at it.
  Offset first = no_offset;  // of a follower or an import, whose batches have their offsets
  std::int64_t offsets = 0;  // how many offsets the batches take
  std::int64_t max_timestamp = no_timestamp;
  std::int64_t append_time = no_timestamp;  // under LogAppendTime
  Bytes recompressed;                       // what `bytes` views, if the codec had to change

  Result<Appended> result = fail(ErrorCode::unknown_server_error, "not written");
  bool done = false;
  runtime::Waiter* waiter = nullptr;  // null: its caller waits for a later one

  /// Appends the new batches of an import, with one append for each segment that they reach.
  static runtime::Task<Result<Appended>> import_into(PartitionLog& log, LeaderAppend append);
  /// Takes the writer's turn only if the marker file is outdated.
  static runtime::Task<Result<>> save_new_backlog(PartitionLog& log);

  BytesView view() const { return kind == Kind::leader ? BytesView(bytes) : follower_bytes; }
  /// Of batches that this node has built: their offsets and their largest timestamp.
  Result<> measure() {
    record::BatchIterator batches(bytes);
    while (const auto batch = batches.next()) {
      offsets += std::int64_t{batch->last_offset_delta()} + 1;
      max_timestamp = std::max(max_timestamp, batch->max_timestamp());
    }
    return batches.status();
  }
};

struct PartitionLog::Run {
  boost::container::small_vector<BytesView, 4> parts;
  PendingAppend::Row appends;
  std::vector<log::AbortedTransaction> aborted;
  std::uint64_t bytes = 0;
  Offset next_offset{0};  // behind what was admitted

  void restart(Offset log_end) {
    *this = Run();
    next_offset = log_end;
  }
};

}  // namespace cairn::storage
