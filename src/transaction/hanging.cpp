// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/transaction/hanging.hpp>

namespace cairn::transaction {

std::optional<Outcome> end_of_hanging(const Producer& open, std::span<const Statement> statements) {
  const auto will_end = [](const Statement& one) {
    return !is_over(one.state) && one.lists_partition;
  };
  if (std::ranges::any_of(statements, will_end)) return std::nullopt;
  // The epoch shows that this very transaction was committed, and that its marker was lost.
  // Before transaction version 2, the next epoch belongs to the producer's next session instead.
  const auto has_committed = [&open](const Statement& one) {
    return one.has_commit_raised_epoch && one.producer.id == open.id &&
           one.producer.epoch == open.epoch + 1;
  };
  return std::ranges::any_of(statements, has_committed) ? Outcome::commit : Outcome::abort;
}

}  // namespace cairn::transaction
