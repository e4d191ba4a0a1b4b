// SPDX-License-Identifier: Apache-2.0
// One simulated run of a whole cluster with transactions, under the faults of cluster_run.hpp. The
// clients are writers, copiers of one group and read_committed consumers. They are killed, and
// their transactional IDs are taken over, in mid-transaction. After the faults, no consumer may
// stay blocked. The same seed gives the same trace. Owner: none; simulate_transactions() keeps no
// state.
#pragma once

#include "run.hpp"

namespace cairn::simulation {

RunResult simulate_transactions(const RunOptions& options);
/// The same with one faulty disk (disk_nemesis.hpp).
RunResult simulate_transactions_with_faulty_disk(const RunOptions& options);

}  // namespace cairn::simulation
