// SPDX-License-Identifier: Apache-2.0
// Decides how to end a hanging transaction: one that has been open in a partition beyond the
// maximum timeout, and that its coordinator will not end. A marker was lost in an unclean election,
// or data arrived after the marker. The coordinators' state for its producer decides the outcome.
// Pure.
#pragma once

#include <optional>
#include <span>

#include <cairn/transaction/transaction.hpp>

namespace cairn::transaction {

/// What a coordinator knows of a transactional id that has the producer's id.
struct Statement {
  State state = State::empty;
  Producer producer{};
  bool lists_partition = false;          // as part of the transaction
  bool has_commit_raised_epoch = false;  // the state is complete_commit, in transaction version 2
};

/// The outcome to write in the partition; empty if the coordinator will end the transaction.
/// REQUIRES: every partition of `__transaction_state` was queried, so that none can still end it.
std::optional<Outcome> end_of_hanging(const Producer& open, std::span<const Statement> statements);

}  // namespace cairn::transaction
