// SPDX-License-Identifier: Apache-2.0
// The fixed history that every sweep runs. Invariant: with the same seed and no fault, it makes the
// same I/O calls in the same order. Owner: none.
#pragma once

#include "clients.hpp"

namespace cairn::sweeps {

/// Ends with all nodes running, records that only the journal has flushed, and an open transaction.
/// If one node of three goes down, the clients must continue without it until the history restarts
/// it. `ends_early` is asked between its phases.
void run_history(
    Testbed& testbed, Clients& clients,
    const std::function<bool()>& ends_early = [] { return false; });

/// Adds a problem for each step that the history should contain and does not. REQUIRES: it has just
/// ended, without a fault.
void confirm_steps(Testbed& testbed, const Ledger& ledger);

}  // namespace cairn::sweeps
