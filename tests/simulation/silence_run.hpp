// SPDX-License-Identifier: Apache-2.0
// One simulated run of a cluster whose nodes become unresponsive one at a time: paused, isolated or
// powered off. With default settings, the node's partitions must have new leaders within two
// seconds, even if it was the active controller. In between, disks, links and processes are slow,
// and no broker may be fenced. The same seed gives the same trace. Owner: none; simulate_silence()
// keeps no state.
#pragma once

#include "run.hpp"

namespace cairn::simulation {

RunResult simulate_silence(const RunOptions& options);

}  // namespace cairn::simulation
