// SPDX-License-Identifier: Apache-2.0
// One attempt to repair a replica: fetches the offsets of its corrupt ranges from the other
// replicas, and patches them or finds that the replica must be rebuilt. Each replica may have other
// corrupt batches, so a patch may combine several. Owner: Repairs, in a task's frame; close() ends
// it.
#pragma once

#include <variant>
#include <vector>

#include <cairn/partition/repairs.hpp>
#include <cairn/storage/log_patch.hpp>
#include <cairn/transport/peer.hpp>

#include "removal_rules.hpp"

namespace cairn::partition {

class RepairAttempt {
 public:
  struct Patched {
    Offset next;  // a large range is patched in several steps
  };
  /// The range is valid by now, or no other replica has anything better.
  struct NotCorrupt {};
  /// No replica has the missing records, so the gap stays.
  struct Lost {};
  struct NeedsRebuild {
    Offset from;
  };
  using Outcome = std::variant<Patched, NotCorrupt, Lost, NeedsRebuild>;

  RepairAttempt(runtime::Shard& shard, runtime::Network& network,
                const config::ServerConfig& config, const metadata::Image& image,
                Partition& partition);

  /// Repairs the range that holds `offset`.
  runtime::Task<Result<Outcome>> repair(Offset offset);
  /// For an only replica: serves the range after all if only its leader epoch is in doubt.
  runtime::Task<> accept_without_sources(storage::CorruptRange range);
  /// Compares the ranges that `cairn log repair` has removed with the other replicas. Returns the
  /// offset from which the replica must be rebuilt, if any. Fails while a range is undecided.
  runtime::Task<Result<std::optional<Offset>>> compare_removed();
  runtime::Task<> close();

 private:
  struct Source {
    std::unique_ptr<transport::Peer> peer;  // null: it has no address, or was unreachable
    BrokerId id = no_broker;
    bool is_in_sync = false;
  };
  struct Comparison {
    RemovalStep step;
    std::string reason;  // for the operator
  };

  runtime::Task<Result<Outcome>> patch(storage::CorruptRange range);
  runtime::Task<Result<Outcome>> compare_gap(storage::CorruptRange range);
  runtime::Task<bool> lacks_all_of(Source& source, storage::CorruptRange gap);
  runtime::Task<Result<bool>> accept_epoch(storage::CorruptRange range, std::uint64_t position,
                                           Offset offset);
  runtime::Task<Result<Bytes>> fetch(Source& source, Offset offset);
  NeedsRebuild rebuild_from(Offset offset) const;
  // removed_ranges.cpp
  runtime::Task<Comparison> compare(storage::RemovedRange range);
  runtime::Task<Holding> holding_of(Source& source, storage::RemovedRange range);
  runtime::Task<Result<Offset>> first_served(Source& source, Offset from, Offset end);

  runtime::Shard& shard_;
  Partition& partition_;
  storage::PartitionLog& log_;
  std::int16_t version_;
  BrokerId leader_ = no_broker;
  Epoch leader_epoch_ = no_epoch;
  bool is_only_in_sync_ = false;  // this replica is in sync, and no other
  std::vector<Source> sources_;   // the leader, the ISR, the others
};

}  // namespace cairn::partition
