// SPDX-License-Identifier: Apache-2.0
// Appends the plain logs of a restore to their partitions, at their own offsets. The log end is the
// progress, so a request that is repeated, or a second run, appends nothing twice.
// Owner: the restore.
#pragma once

#include <cairn/backup/plain_log.hpp>
#include <cairn/client/cluster.hpp>
#include <cairn/protocol/messages/produce.hpp>

#include "space_watch.hpp"

namespace cairn::backup_client {

struct ImportedPartition {
  /// The connection may still be sending a chunk when its call has timed out, so they share it.
  struct Unacknowledged {
    protocol::Records batches;
    Offset to;
  };

  TopicPartition target = {};
  TopicId topic_id = {};
  Offset log_start = no_offset, log_end = no_offset;  // as its leader last reported them
  std::optional<backup::PlainLog> log = {};
  std::deque<Unacknowledged> unacknowledged = {};
};

class Importer {
 public:
  explicit Importer(client::Cluster& cluster) : cluster_(cluster) {}

  /// REQUIRES: it is called before the first flush(), and `space` outlives the last.
  void watch(SpaceWatch& space) { space_ = &space; }
  /// Imports all chunks of the partitions. Of one without any, it only reads the log end.
  runtime::Task<Result<>> flush(std::vector<ImportedPartition*> partitions);
  /// Whether a leader has rejected markers, so that empty batches stand for them.
  bool has_dropped_markers() const { return drops_markers_; }

 private:
  struct Part {
    ImportedPartition* partition = nullptr;
    protocol::Records batches = {};
    bool is_first = false;  // of the partition in this round; the others depend on it
  };
  using Request = std::vector<Part>;

  void take_chunks(ImportedPartition& partition) const;
  std::vector<Request> requests_for(std::span<ImportedPartition* const> partitions);
  runtime::Task<> send(BrokerId leader, Request parts);
  void note(const Part& part, const protocol::ProduceResponse::PartitionProduceResponse& response);
  void note_failure(const Part& part, ErrorCode code, std::string_view why);

  client::Cluster& cluster_;
  SpaceWatch* space_ = nullptr;
  std::int64_t allowance_ = 0;  // bytes that may be sent before the free space is read again
  Result<> failure_;            // of this round; one that is not retriable comes first
  bool has_advanced_ = false, drops_markers_ = false;
};

}  // namespace cairn::backup_client
