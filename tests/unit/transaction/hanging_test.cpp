// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/transaction/hanging.hpp>

namespace cairn::transaction {
namespace {

constexpr Producer open{ProducerId(5), ProducerEpoch(3)};
constexpr Producer next{ProducerId(5), ProducerEpoch(4)};

TEST(HangingTransaction, is_left_to_a_coordinator_that_has_its_partition) {
  for (const State state : {State::ongoing, State::prepare_commit, State::prepare_abort}) {
    const Statement listed[] = {{state, open, true}};
    EXPECT_FALSE(end_of_hanging(open, listed));
    const Statement elsewhere[] = {{state, open, false}};
    EXPECT_EQ(end_of_hanging(open, elsewhere), Outcome::abort);
  }
}

TEST(HangingTransaction, is_aborted_if_no_coordinator_knows_its_producer) {
  EXPECT_EQ(end_of_hanging(open, {}), Outcome::abort);
}

// [KAFKA-20716]
TEST(HangingTransaction, is_committed_if_its_marker_was_lost_M8) {
  const Statement lost[] = {{State::complete_commit, next, false, true}};
  EXPECT_EQ(end_of_hanging(open, lost), Outcome::commit);
  const Statement later[] = {{State::complete_commit, {open.id, ProducerEpoch(5)}, false, true}};
  EXPECT_EQ(end_of_hanging(open, later), Outcome::abort) << "that was another transaction";
  const Statement aborted[] = {{State::complete_abort, next, false}};
  EXPECT_EQ(end_of_hanging(open, aborted), Outcome::abort);
}

TEST(HangingTransaction, is_not_committed_by_the_next_session_of_an_older_client) {
  const Statement restarted[] = {{State::complete_commit, next, false, false}};
  EXPECT_EQ(end_of_hanging(open, restarted), Outcome::abort);
}

}  // namespace
}  // namespace cairn::transaction
