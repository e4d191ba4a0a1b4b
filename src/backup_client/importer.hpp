// SPDX-License-Identifier: Apache-2.0
// Appends the plain logs of a restore to their partitions, at their own offsets. The log end is the
// progress, so a request that is repeated, or a second run, appends nothing twice.
// Owner: the restore.
#pragma once

#include <cairn/backup/plain_log.hpp>
#include <cairn/client/cluster.hpp>
#include <cairn/protocol/messages/produce.hpp>

namespace cairn::backup_client {

struct ImportedPartition {
  TopicPartition target = {};
  TopicId topic_id = {};
  Offset log_end = no_offset;  // as its leader last acknowledged it
  std::optional<backup::PlainLog> log = {};
};

class Importer {
 public:
  explicit Importer(client::Cluster& cluster) : cluster_(cluster) {}

  /// Imports all chunks of the partitions. Of one without any, it only reads the log end.
  runtime::Task<Result<>> flush(std::vector<ImportedPartition*> partitions);

 private:
  /// Returns the partitions that have more to send.
  runtime::Task<std::vector<ImportedPartition*>> send(BrokerId leader,
                                                      std::vector<ImportedPartition*> partitions);
  bool note(ImportedPartition& partition,
            const protocol::ProduceResponse::PartitionProduceResponse& response);
  void note_failure(const ImportedPartition& partition, ErrorCode code, std::string_view why);

  client::Cluster& cluster_;
  Result<> failure_;  // of this round; one that is not retriable comes first
  bool has_advanced_ = false;
};

}  // namespace cairn::backup_client
