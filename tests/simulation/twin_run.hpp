// SPDX-License-Identifier: Apache-2.0
// The same joins, losses, returns, drains and topic changes with the balancer on and off. With it
// on, the clients must fare no worse (I59, I60), and it must reach its goals afterwards (I61).
#pragma once

#include "run.hpp"

namespace cairn::simulation {

RunResult simulate_twins(const RunOptions& options);

}  // namespace cairn::simulation
