// SPDX-License-Identifier: Apache-2.0
// The invariants of transactions, checked on what their clients observed. As in the Elle checker, a
// partition is a list, and each value identifies the transaction that appended it. Pure; the IDs
// are those of SIMULATION.md. Owner: none.
#pragma once

#include "checkers.hpp"
#include "transaction_history.hpp"

namespace cairn::simulation {

/// The violations of all checkers, limited to about a hundred.
std::vector<Violation> judge_transactions(const TransactionHistory& history);

}  // namespace cairn::simulation
