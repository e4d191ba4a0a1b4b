// SPDX-License-Identifier: Apache-2.0
// The checks of a running cluster that the sweeps share. Each adds what it finds to the testbed's
// problems, and does nothing once there is one. Owner: none.
#pragma once

#include "clients.hpp"

namespace cairn::sweeps {

/// All nodes are ready and vote, and every ISR is complete.
void await_recovery(Testbed& testbed);
/// Reads until nothing is missing, a record is wrong, or the time is over. Adds no problem.
Verdict read_and_judge(Testbed& testbed, Clients& clients, const std::function<Excuses()>& excuses,
                       Duration limit);
/// The cluster serves every acknowledged record that has no excuse, and no wrong one.
void check_served(Testbed& testbed, Clients& clients, const Excuses& excuses = {});
/// New clients can write, in a transaction too, and the victim then serves all records as the
/// leader.
void check_victim(Testbed& testbed, Clients& clients, const Excuses& excuses = {});

}  // namespace cairn::sweeps
