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
#include <cairn/tiering/copy_proof.hpp>
#include <cairn/tiering/manifest.hpp>
#include <cairn/tiering/policy.hpp>

namespace cairn::remote {

struct LocalBroker {
  BrokerId id;
  std::string directory;  // metadata.log.dir, which every node has
};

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

/// The state of a log that has only its remote records.
struct RemoteRemainder {
  Offset log_start;
  RestartPoint end;
};

struct InventoryQuery {
  tiering::ReplicaView replica;
  /// The rest is for the leader, whose inventory takes time in proportion to the segments.
  std::optional<log::RetentionLimits> retention = {};
  std::vector<log::SegmentAge> local_segments = {};
  std::int64_t retention_time_ms = 0;  // by which records expire
};

/// Whether this broker's cluster may change the store.
enum class Ownership : std::uint8_t { unknown, own, foreign };

struct Inventory {
  /// The local records below it are listed with a copy that is not known to have failed. no_offset
  /// if the partition has no remote segment.
  Offset uploaded_end = no_offset;
  Ownership ownership = Ownership::unknown;
  /// Changes when the store has lost its owner mark, and so perhaps everything.
  std::uint64_t store_generation = 0;
  // The rest is for the leader.
  tiering::RemoteUsage usage = {}, obsolete = {};
  std::int64_t known_segments = 0;  // in any state
  tiering::LogStart log_start = {};
  tiering::OffsetRange unlisted = {};
};

/// The result of looking for the copies of some records in the store.
struct Verification {
  Offset verified_end{0};
  bool is_partial = false;  // it has stopped at its limit, and another call continues
  /// These describe the record at verified_end, if the query includes it.
  std::optional<Error> defect = {};  // of its copy
  int lost_copies = 0;
  bool has_lost_its_copy = false;
};

struct Upload {
  tiering::PartitionKey partition;
  std::string topic;
  tiering::RemoteSegment segment;  // without an ID
  tiering::Indexes indexes;        // without the offset index and the time index
  std::uint32_t index_interval_bytes = 0;
  /// The next whole batches; none at the end. It is called on the remote shard.
  std::function<runtime::Task<Result<protocol::Records>>()> read;
  Offset log_start{0};
};

/// A partition's uploads wait for its deletions, so these go in portions.
inline constexpr std::size_t most_deletions_at_once = 256;

}  // namespace cairn::remote
