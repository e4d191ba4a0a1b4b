// SPDX-License-Identifier: Apache-2.0
// The arguments and results of a Partition's operations. Values; the batches that they refer to
// belong to the caller.
#pragma once

#include <optional>
#include <vector>

#include <cairn/storage/log_operations.hpp>

namespace cairn::partition {

enum class RequiredAcks : std::int16_t { all = -1, none = 0, leader = 1 };

struct PartitionAppend {
  MutableBytes batches;  // stamped in place; stays until append() returns
  RequiredAcks acks = RequiredAcks::all;
  log::Admission admission{};
  std::int16_t produce_version = 12;
  /// Refuse unless the partition still leads in this epoch; none: whatever it is now.
  std::optional<Epoch> expected_epoch = std::nullopt;
  std::vector<record::RecordError>* errors = nullptr;
  bool is_import = false;  // of a restore, which is the only writer while the topic is importing
};

struct PartitionAppended : storage::Appended {
  Epoch leader_epoch = no_epoch;  // to be given to wait_committed
  /// Another broker may lead at any moment, so even acks=1 must wait for the commit.
  bool needs_commit = false;
};

struct AppendedMarkers {
  Epoch leader_epoch;
  std::vector<Result<storage::Appended>> each;
};

/// What a leader sent to its follower.
struct FetchedRecords {
  Epoch epoch;        // of the leader that was asked
  Offset at;          // where the log ended when it was asked
  BytesView records;  // the last batch may be cut short
  Offset leader_high_watermark;
  Offset leader_log_start;
  std::optional<Offset> leader_removal_bound = std::nullopt;  // nothing: the leader did not say
};

/// Whether the broker's throttled rates hold for its replica while it or its follower catches up.
struct ThrottledAs {
  bool leader = false, follower = false;
  bool operator==(const ThrottledAs&) const = default;
};

/// The topic was deleted, or its replicas were moved to other brokers.
enum class Gone { deleted, elsewhere };

}  // namespace cairn::partition
