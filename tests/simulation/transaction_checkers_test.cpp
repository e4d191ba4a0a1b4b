// SPDX-License-Identifier: Apache-2.0
// Scripted histories of transactions: what the checkers must report, and what they must permit.
#include "transaction_checkers.hpp"

#include <gtest/gtest.h>

namespace cairn::simulation {
namespace {

const TopicPartition orders{"orders", PartitionIndex(0)};
const TopicPartition bills{"bills", PartitionIndex(0)};

using Ids = std::set<std::string_view>;

class TransactionCheckers : public testing::Test {
 protected:
  TransactionCheckers() {
    history.committed = {{orders, {}}, {bills, {}}};
    history.uncommitted = history.committed;
  }

  /// A transaction of one record for each of these partitions. `seen`: how many of them can be read
  /// as committed.
  std::size_t transact(std::string id, std::vector<TopicPartition> to, Fate fate,
                       std::size_t seen) {
    TransactionAttempt& attempt = history.attempts.emplace_back();
    attempt.id = std::move(id);
    attempt.begun = ++history.step;
    attempt.fate = fate;
    for (const TopicPartition& partition : to) {
      FinalLog& log = history.uncommitted[partition];
      const Offset at{static_cast<std::int64_t>(log.size())};
      const std::string value = fmt::format("{}/{}/{}", attempt.id, attempt.begun, partition);
      attempt.writes.push_back({partition, value, at});
      log[at] = value;
      if (attempt.writes.size() <= seen) history.committed[partition][at] = value;
    }
    if (fate != Fate::aborted) attempt.commit_invoked = ++history.step;
    return history.attempts.size() - 1;
  }

  /// The transaction has read this record, and commits its offset for the group.
  void read(std::size_t attempt, const TopicPartition& from, Offset offset) {
    TransactionAttempt& reader = history.attempts[attempt];
    reader.reads.push_back({from, offset, history.uncommitted[from].at(offset)});
    reader.group_offsets[from] = offset + 1;
    history.group_offsets[from] = offset + 1;
  }

  void poll(const TopicPartition& from, Offset offset) {
    history.polled.push_back(
        {1, 0, from, offset, history.uncommitted[from].at(offset), ++history.step});
  }

  void grant(int owner, std::int16_t epoch) {
    const std::uint64_t invoked = ++history.step;
    history.grants.push_back(
        {"a", owner, ProducerId(7), ProducerEpoch(epoch), invoked, ++history.step});
  }

  Ids broken() const {
    Ids ids;
    for (const Violation& violation : judge_transactions(history)) ids.insert(violation.invariant);
    return ids;
  }

  TransactionHistory history;
};

TEST_F(TransactionCheckers, accept_transactions_that_are_whole_or_not_there) {
  transact("a", {orders, bills}, Fate::committed, 2);
  transact("a", {orders, bills}, Fate::aborted, 0);
  transact("b", {orders, bills}, Fate::unknown, 2);
  transact("b", {orders, bills}, Fate::unknown, 0);
  poll(orders, Offset(0));
  poll(orders, Offset(2));
  EXPECT_EQ(broken(), Ids{});
}

TEST_F(TransactionCheckers, find_half_a_transaction) {
  for (const Fate fate : {Fate::committed, Fate::unknown}) {
    history = {};
    transact("a", {orders, bills}, fate, 1);
    EXPECT_EQ(broken(), Ids{"I11"});
  }
}

TEST_F(TransactionCheckers, find_a_committed_transaction_that_is_gone) {
  transact("a", {orders}, Fate::committed, 0);
  EXPECT_EQ(broken(), Ids{"I11"});
}

TEST_F(TransactionCheckers, find_aborted_records_in_the_end_and_on_the_way) {
  transact("a", {orders}, Fate::aborted, 1);
  EXPECT_EQ(broken(), Ids{"I11"});
  history.committed[orders].clear();
  EXPECT_EQ(broken(), Ids{});
  poll(orders, Offset(0));
  EXPECT_EQ(broken(), Ids{"I11"});
}

TEST_F(TransactionCheckers, find_a_record_that_was_read_before_its_commit) {
  const std::size_t early = transact("a", {orders}, Fate::committed, 1);
  poll(orders, Offset(0));
  history.attempts[early].commit_invoked = ++history.step;
  EXPECT_EQ(broken(), Ids{"I8"});
}

TEST_F(TransactionCheckers, find_records_that_stand_twice_or_elsewhere) {
  const std::size_t one = transact("a", {orders}, Fate::committed, 1);
  history.uncommitted[orders][Offset(1)] = history.attempts[one].writes[0].value;
  EXPECT_TRUE(broken().contains("I6"));
  history.uncommitted[orders] = {{Offset(0), "b/1"}};
  EXPECT_TRUE(broken().contains("I3"));
}

TEST_F(TransactionCheckers, find_transactions_of_an_id_out_of_order) {
  const std::size_t first = transact("a", {orders}, Fate::committed, 1);
  transact("a", {orders}, Fate::committed, 1);
  EXPECT_EQ(broken(), Ids{});
  history.attempts[first].begun = ++history.step;
  EXPECT_EQ(broken(), Ids{"I4"});
}

TEST_F(TransactionCheckers, find_a_reader_that_skips_or_goes_back) {
  for (int i = 0; i < 3; ++i) transact("a", {orders}, Fate::committed, 1);
  poll(orders, Offset(0));
  poll(orders, Offset(2));
  EXPECT_EQ(broken(), Ids{"I5"});
  history.polled.clear();
  poll(orders, Offset(1));
  poll(orders, Offset(0));
  EXPECT_EQ(broken(), Ids{"I5"});
}

TEST_F(TransactionCheckers, find_copies_that_the_group_offsets_do_not_cover) {
  transact("a", {orders}, Fate::committed, 1);
  read(transact("copier", {bills}, Fate::committed, 1), orders, Offset(0));
  EXPECT_EQ(broken(), Ids{});
  history.group_offsets[orders] = Offset(0);
  EXPECT_EQ(broken(), Ids{"I15"});
  history.group_offsets[orders] = Offset(1);
  read(transact("copier", {bills}, Fate::committed, 1), orders, Offset(0));
  EXPECT_EQ(broken(), Ids{"I15"}) << "copied twice";
}

TEST_F(TransactionCheckers, find_offsets_of_a_transaction_that_was_aborted) {
  transact("a", {orders}, Fate::committed, 1);
  read(transact("copier", {bills}, Fate::aborted, 0), orders, Offset(0));
  EXPECT_EQ(broken(), Ids{"I15"});
}

TEST_F(TransactionCheckers, find_records_that_were_not_copied) {
  for (int i = 0; i < 2; ++i) transact("a", {orders}, Fate::committed, 1);
  read(transact("copier", {bills}, Fate::committed, 1), orders, Offset(1));
  EXPECT_EQ(broken(), Ids{"I15"});
}

TEST_F(TransactionCheckers, find_a_commit_by_an_owner_that_was_fenced) {
  grant(1, 0);
  const std::size_t late = transact("a", {orders}, Fate::committed, 1);
  history.attempts[late].owner = 1;
  grant(2, 1);
  EXPECT_EQ(broken(), Ids{});
  history.attempts[late].commit_invoked = ++history.step;
  EXPECT_EQ(broken(), Ids{"I13"});
  history.grants.back().epoch = ProducerEpoch(0);
  history.grants.front().epoch = ProducerEpoch(1);
  EXPECT_EQ(broken(), Ids{}) << "the answer to the earlier owner came late";
}

TEST_F(TransactionCheckers, find_an_epoch_that_was_given_twice) {
  for (const int owner : {1, 2}) grant(owner, 3);
  EXPECT_EQ(broken(), Ids{"I13"});
}

TEST_F(TransactionCheckers, find_transactions_that_have_read_what_came_of_them) {
  const std::size_t one = transact("a", {orders}, Fate::committed, 1);
  const std::size_t other = transact("b", {bills}, Fate::committed, 1);
  read(other, orders, Offset(0));
  EXPECT_EQ(broken(), Ids{});
  read(one, bills, Offset(0));
  EXPECT_EQ(broken(), Ids{"I33"});
}

}  // namespace
}  // namespace cairn::simulation
