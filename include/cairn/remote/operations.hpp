// SPDX-License-Identifier: Apache-2.0
// What the data shards ask of remote storage, and what they get. Values, which cross between
// shards. Owner: none.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <cairn/log/producer_state.hpp>
#include <cairn/log/rules.hpp>
#include <cairn/protocol/records.hpp>
#include <cairn/runtime/task.hpp>
#include <cairn/tiering/manifest.hpp>
#include <cairn/tiering/policy.hpp>

namespace cairn::remote {

struct RemoteRead {
  tiering::ReplicaView replica;
  Offset offset, bound;  // the bound is at most the local start
  std::size_t max_bytes = 0;
  bool wants_aborted = false;
};

struct RemoteBatches {
  protocol::Records records = {};  // verified; none if no record lies below the bound
  Offset next = no_offset;
  std::vector<log::AbortedTransaction> aborted = {};
  bool may_abort_locally = false;  // local segments may have further aborts of these records
};

struct RemoteRecord {
  std::int64_t timestamp = no_timestamp;
  Offset offset = no_offset;
  Epoch leader_epoch = no_epoch;
};

/// The state of a log at the end of a remote segment.
struct RestartPoint {
  Offset offset;
  log::EpochCache epochs;
  std::vector<log::ProducerEntry> producers;
};

struct InventoryQuery {
  tiering::ReplicaView replica;
  Offset confirmed_end;  // of the previous inventory
  /// The rest is for the leader, whose inventory takes time in proportion to the segments.
  std::optional<log::RetentionLimits> retention = {};
  std::vector<log::SegmentAge> local_segments = {};
};

struct Inventory {
  /// The local records below it have a copy. no_offset if the partition has no remote segment.
  Offset uploaded_end = no_offset;
  /// The same, but this broker has also found the copy in its own store.
  Offset confirmed_end{0};
  std::optional<Error> unconfirmed = {};  // why the two differ
  // The rest is for the leader.
  tiering::RemoteUsage usage = {}, obsolete = {};
  std::int64_t known_segments = 0;  // in any state
  Offset log_start{0};              // after retention and earlier deletions
};

struct Upload {
  tiering::PartitionKey partition;
  std::string topic;
  tiering::RemoteSegment segment;  // without an ID
  tiering::Indexes indexes;        // without the offset index and the time index
  std::uint32_t index_interval_bytes = 0;
  /// The next whole batches; none at the end. It is called on the remote shard.
  std::function<runtime::Task<Result<protocol::Records>>()> read;
};

enum class Deletion : std::uint8_t { obsolete, everything };
/// A partition's uploads wait for its deletions, so these go in portions.
inline constexpr std::size_t most_deletions_at_once = 256;

}  // namespace cairn::remote
