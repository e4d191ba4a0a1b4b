// SPDX-License-Identifier: Apache-2.0
// Restarts a follower whose leader has moved the records that it needs to remote storage (KIP-405).
// The follower takes the leader epochs and the producer state from the end of a remote segment, and
// replicates from there. The download runs in the background, because the fetcher serves other
// partitions too: the follower repeats its fetch until the state is there. The restart discards the
// local records, so their copies are verified first. Owner: the RemoteLog.
#pragma once

#include "leader_offsets.hpp"
#include "remote_access.hpp"

namespace cairn::partition {

class RemoteRestart {
 public:
  RemoteRestart(TieredLogs& logs, Partition& partition) : logs_(logs), partition_(partition) {}

  /// After OFFSET_MOVED_TO_TIERED_STORAGE. False: the state is still being downloaded.
  runtime::Task<Result<bool>> advance(LeaderOffsets& leader);
  bool is_downloading() const { return lookup_ != nullptr; }
  const RemoteFailure& failure() const { return failure_; }

 private:
  struct Lookup {
    Epoch leader_epoch;
    Offset first_needed;  // the leader serves it from its disk
    Offset log_start;     // the leader's
    std::optional<Result<remote::RestartPoint>> point = {};
  };

  runtime::Task<Result<>> begin(LeaderOffsets& leader);
  runtime::Task<> download(std::shared_ptr<Partition> held, std::shared_ptr<Lookup> lookup,
                           Epoch epoch);
  runtime::Task<Result<>> secure_local_records(Offset log_start);
  runtime::Task<Result<>> install(LeaderOffsets& leader, Offset first_needed,
                                  remote::RestartPoint point);

  TieredLogs& logs_;
  Partition& partition_;
  std::shared_ptr<Lookup> lookup_;  // null: none is under way
  Instant last_upload_{};
  RemoteFailure failure_;
};

}  // namespace cairn::partition
