// SPDX-License-Identifier: Apache-2.0
// Corrupts the journals of a stopped machine. The batches of the destroyed records are first
// written to their segments, as the kernel might have done. A replay that applies every intact
// record and no released one therefore leaves the same logs as without the corruption.
#pragma once

#include <string>

#include "world/world.hpp"

namespace cairn::simulation {

/// Describes what it did. REQUIRES: no disk operation has failed since the last start.
std::string corrupt_journals(world::SimMachine& machine, Random& random);
/// Deletes the journals that a replay has kept as corrupt.
void remove_kept_journals(world::SimMachine& machine);

}  // namespace cairn::simulation
