// SPDX-License-Identifier: Apache-2.0
// What a repair removes from a partition, and the transaction markers that it writes in the removed
// offsets. Reads only. Owner: repair_partition() and repair_log_directory(), in their frames.
#pragma once

#include <vector>

#include <cairn/storage/verify.hpp>

#include "transaction_outcomes.hpp"

namespace cairn::storage {

struct SegmentCut {
  Loss loss;
  std::vector<Ending> endings = {};  // in the order of their offsets
};

struct CutPlan {
  std::vector<SegmentCut> cuts;  // in the order of the log
  /// Transactions whose marker cannot be written.
  std::vector<Ending> unended = {};
};

/// `removed`: what leaves the log, in order. A cut at the log's end is extended to its last marker.
/// `recovery_point`: the transaction indexes of the segments below it are flushed.
runtime::Task<Result<CutPlan>> plan_cuts(Environment& environment, const PartitionFindings& found,
                                         std::vector<Loss> removed, Offset recovery_point);

/// The batches that take the place of the cut: its markers, and empty batches between them.
Bytes replacement_for(const SegmentCut& cut);

}  // namespace cairn::storage
