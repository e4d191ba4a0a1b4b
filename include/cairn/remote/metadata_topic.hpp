// SPDX-License-Identifier: Apache-2.0
// Access to __remote_log_metadata, whose partitions any broker may lead. Each call is one attempt.
// Owner: the node. It is called on the remote shard.
#pragma once

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/protocol/records.hpp>
#include <cairn/runtime/task.hpp>

namespace cairn::remote {

struct MetadataSlice {
  protocol::Records records;  // the last batch may be incomplete
  Offset high_watermark;
};

class MetadataTopic {
 public:
  virtual ~MetadataTopic() = default;

  /// Requests the creation. A later image has the topic if it succeeds.
  virtual runtime::Task<> create() = 0;
  /// With acks=all. Returns the batch's base offset.
  virtual runtime::Task<Result<Offset>> append(TopicId topic, PartitionIndex partition,
                                               Bytes batch) = 0;
  /// Committed records. It does not wait for more.
  virtual runtime::Task<Result<MetadataSlice>> read(TopicId topic, PartitionIndex partition,
                                                    Offset from) = 0;
  virtual runtime::Task<Result<Offset>> log_start(PartitionIndex partition) = 0;
  /// A new leader's high watermark can lag behind its predecessor's. read() then hides committed
  /// records, and this fails (KIP-207).
  virtual runtime::Task<Result<Offset>> committed_end(PartitionIndex partition) = 0;
};

}  // namespace cairn::remote
