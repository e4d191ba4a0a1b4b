// SPDX-License-Identifier: Apache-2.0
// Deletes, rewrites and merges packs as a Pruning decides. Invariant: a needed pack is deleted only
// after its replacement has been read whole. Owner: `prune`.
#pragma once

#include <cairn/backup_client/upkeep.hpp>

namespace cairn::backup_client {

/// REQUIRES: the points that are not kept have been deleted, unless it is a dry run.
runtime::Task<Result<>> prune_packs(Repository& repository, backup::Pruning& pruning,
                                    const PruneOptions& options, Pruned& result);

}  // namespace cairn::backup_client
