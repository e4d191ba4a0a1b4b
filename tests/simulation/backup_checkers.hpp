// SPDX-License-Identifier: Apache-2.0
// What the restore points of a simulated run would restore, and whether the cluster ever had that
// state (I62 to I64 of SIMULATION.md). Pure. Owner: none.
#pragma once

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>

#include "checkers.hpp"
#include "transaction_history.hpp"

namespace cairn::simulation {

/// The partitions of a producer without transactions. It commits its position in the first for
/// `plain_group`, and then deletes older records there. The second is compacted.
inline const TopicPartition trimmed_input{"trimmed", PartitionIndex(0)};
inline const TopicPartition compacted_table{"table", PartitionIndex(0)};
inline constexpr const char* plain_group = "plain";

/// The acknowledged records of that producer. The first character of a value is its key.
using PlainLedger = std::map<TopicPartition, FinalLog>;

struct RestoredState {
  std::map<TopicPartition, FinalLog> logs = {};
  std::map<TopicPartition, std::pair<Offset, Offset>> bounds = {};
  std::map<std::string, std::map<TopicPartition, Offset>> offsets = {};

  bool operator==(const RestoredState&) const = default;
};

struct StoredPack {
  backup::ListedPack listed;
  std::vector<backup::Extent> extents;
  Bytes content;
};
using StoredPacks = std::map<std::string, const StoredPack*>;  // by name

bool has_all_records(const backup::Point& point, const StoredPacks& packs);
Result<RestoredState> restored_state(const backup::Point& point, const StoredPacks& packs);
/// Empty if the cluster had this state.
std::string why_impossible(const RestoredState& state, const TransactionHistory& history,
                           const PlainLedger& ledger);

}  // namespace cairn::simulation
