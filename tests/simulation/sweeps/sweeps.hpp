// SPDX-License-Identifier: Apache-2.0
// The sweeps. Each runs the history once without a fault, branches off its cases, and returns the
// problems of that run. Owner: none.
#pragma once

#include "cases.hpp"
#include "testbed.hpp"

namespace cairn::sweeps {

/// Each I/O call of the victim fails in each way that it can, or the power fails there.
Problems sweep_calls(const Setup& setup, Cases& cases);

/// The nodes that lose power before the victim's disk is damaged.
enum class Outage : std::uint8_t { victim, all };

/// Each sector of each file is zeroed, garbage, unreadable, or an older version of itself.
Problems sweep_sectors(const Setup& setup, Outage outage, Cases& cases);
/// Each file is missing, or cut short at several places.
Problems sweep_files(const Setup& setup, Outage outage, Cases& cases);

}  // namespace cairn::sweeps
