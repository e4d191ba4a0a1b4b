// SPDX-License-Identifier: Apache-2.0
// Compares what a cluster serves with what its clients were told. Invariant: a damaged disk
// excuses only what Excuses lists. Owner: none; these are values and a pure function.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::sweeps {

using Problems = std::vector<std::string>;
using OffsetSets = std::map<TopicPartition, std::set<Offset>>;

inline const TopicPartition group_offsets{"__consumer_offsets", PartitionIndex(0)};
inline const TopicPartition transaction_states{"__transaction_state", PartitionIndex(0)};

/// Whether a read_committed consumer must get a record, must not get it, or may get it.
enum class Visibility : std::uint8_t { visible, hidden, either };

/// No two records have the same partition, key and value. A tombstone has an empty value.
struct SentRecord {
  TopicPartition partition;
  std::string key, value;
  Visibility visibility = Visibility::visible;
  bool is_acknowledged = false;
  Offset offset = no_offset;  // the acknowledgement of a retry may lack it
};

/// A number that a client raises with a request.
struct Advance {
  Offset acknowledged = no_offset, requested = no_offset;
};

struct Ledger {
  std::vector<SentRecord> records;  // in the order of sending
  std::map<TopicPartition, Advance> log_starts;
  Advance group_offset;
};

/// What a read_committed consumer does with a record: it returns it, skips it, or waits before it.
enum class Isolated : std::uint8_t { committed, aborted, unstable };

struct ServedRecord {
  TopicPartition partition;
  Offset offset;
  std::string key, value;
  Isolated state = Isolated::committed;
};

struct Readout {
  std::vector<ServedRecord> records;  // in the order of each partition's offsets
  std::map<TopicPartition, ErrorCode> errors;
  Offset group_offset = no_offset;
};

/// What the damage of a disk excuses. By default nothing.
struct Excuses {
  /// A corrupt or missing checkpoint can lower a log start offset.
  bool may_lower_log_start = false;
  /// The excuses below apply only to this many records of the ledger, which preceded the damage.
  std::size_t records = 0;
  OffsetSets destroyed = {};  // no intact copy is left, on the disk or in the store
  OffsetSets saved = {};      // in a .damaged file that a report names
  std::set<TopicPartition> reported = {};
  /// Nothing on the disk shows that the log ever had this offset or a later one.
  std::map<TopicPartition, Offset> unknown_from = {};
};

struct Verdict {
  Problems wrong;    // final
  Problems missing;  // a recovery that is still running may end these
};

Verdict judge(const Ledger& ledger, const Readout& readout, const Excuses& excuses);

}  // namespace cairn::sweeps
