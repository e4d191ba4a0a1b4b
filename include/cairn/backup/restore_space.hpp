// SPDX-License-Identifier: Apache-2.0
// Whether a restore fits on the target's disks, and how much it may import before it looks again.
// Invariant: unknown free space is reported, and never counts as too little. Pure.
#pragma once

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/restore_plan.hpp>

namespace cairn::backup {

/// The file system of one or more log directories of a broker.
struct Volume {
  std::int64_t total_bytes = 0, free_bytes = 0;
  std::map<TopicPartition, std::int64_t> replicas = {};  // the sizes of the plan's partitions
};

struct TargetSpace {
  std::map<BrokerId, std::vector<Volume>> brokers = {};  // those that report their free space
  std::string why_unknown = {};                          // of another broker
  std::int64_t default_segment_bytes = std::int64_t{1} << 30;
};

/// By the partition's name in the target.
using PartitionBytes = std::map<TopicPartition, std::int64_t>;

/// An estimate that leaves out the share of the trimmed offsets, and of dropped transactions.
std::int64_t restored_bytes(const Copy& copy, const CopyCoverage& coverage);

/// Fails if the plan does not fit on `brokers` brokers that share each topic's replicas evenly.
Result<> plan_space(const RestoreRequest& request, RestorePlan& plan, const PartitionBytes& sizes,
                    const TargetSpace& space, int brokers);

struct ImportAllowance {
  std::int64_t bytes = 0;         // that may be imported before the next look; 0: wait
  BrokerId broker = no_broker;    // with the least space
  std::int64_t free_bytes = 0;    // there
  std::int64_t upload_bytes = 0;  // there, in closed segments that uploads will free
};

/// An import leaves a margin for other producers. Segments that await their upload take at most
/// half of the rest.
ImportAllowance import_allowance(const RestoreRequest& request, const RestorePlan& plan,
                                 const TargetSpace& space);

}  // namespace cairn::backup
