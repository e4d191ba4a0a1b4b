// SPDX-License-Identifier: Apache-2.0
// The local side of one upload: it describes a closed segment, and reads its batches for the remote
// shard. They are read as a consumer's are, so a corrupt batch fails the upload and is repaired.
// Invariant: all reads happen in the leader epoch and the log generation in which the upload began.
// Owner: the uploading task, in its frame.
#pragma once

#include "remote_access.hpp"

namespace cairn::partition {

class SegmentUpload {
 public:
  /// Where the segment's size and largest timestamp come from. The metadata names both before the
  /// first byte is sent, so finding them in the batches takes a pass of its own.
  enum class Trust : std::uint8_t { indexes, batches };

  SegmentUpload(TieredLogs& logs, Partition& partition, storage::LocalSegment segment);

  /// Also counts the upload in the metrics.
  runtime::Task<Result<>> run(Trust trust);

 private:
  runtime::Task<Result<>> transfer(Trust trust);
  Result<> check_unchanged() const;
  runtime::Task<Result<tiering::RemoteSegment>> describe(Trust trust);
  runtime::Task<Result<>> measure(tiering::RemoteSegment& segment);
  runtime::Task<Result<tiering::Indexes>> state_at_end();
  runtime::Task<Result<protocol::Records>> read();

  TieredLogs& logs_;
  Partition& partition_;
  storage::PartitionLog::Tiers tiers_;
  storage::LocalSegment local_;
  Epoch leader_epoch_;
  std::uint64_t generation_;
  Offset first_, next_;  // records below the log start are left out
  std::optional<std::vector<log::AbortedTransaction>> aborted_;  // as they are uploaded
};

}  // namespace cairn::partition
