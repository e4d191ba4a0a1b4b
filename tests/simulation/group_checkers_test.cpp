// SPDX-License-Identifier: Apache-2.0
// Scripted histories of groups: what the checkers must report, and what they must permit.
#include <gtest/gtest.h>

#include "ownership_checker.hpp"
#include "share_checkers.hpp"

namespace cairn::simulation {
namespace group_checkers_test {

using namespace std::chrono_literals;
using Ids = std::vector<std::string_view>;
constexpr Instant began{1h};

Ids ids_of(const std::vector<Violation>& violations) {
  Ids ids;
  for (const Violation& violation : violations) ids.push_back(violation.invariant);
  return ids;
}

/// Member 1 owns partition 0. Member 2 has a valid session 9 s and 10 s later.
OwnershipChecker with_owner(std::optional<Duration> session_timeout = 10s) {
  OwnershipChecker checker(session_timeout, 35s);
  checker.renew(1, began);
  checker.acquire(1, 0, began);
  checker.renew(2, began + 9s);
  return checker;
}

TEST(OwnershipChecker, permits_a_second_owner_only_after_a_session_timeout) {
  OwnershipChecker early = with_owner(), late = with_owner(), strict = with_owner(std::nullopt);
  early.acquire(2, 0, began + 9s);
  late.acquire(2, 0, began + 10s);
  strict.acquire(2, 0, began + 1h);
  EXPECT_EQ(ids_of(early.violations()), Ids{"I34"});
  EXPECT_EQ(ids_of(late.violations()), Ids{});
  EXPECT_FALSE(late.is_complete(1));
  EXPECT_EQ(ids_of(strict.violations()), Ids{"I34"});
}

TEST(OwnershipChecker, permits_a_removal_if_responses_stopped_for_nearly_the_rebalance_timeout) {
  OwnershipChecker short_gap = with_owner(), long_gap = with_owner();
  short_gap.renew(1, began + 24s);
  long_gap.renew(1, began + 25s);
  EXPECT_FALSE(short_gap.may_be_removed(1, began + 26s));
  EXPECT_TRUE(long_gap.may_be_removed(1, began + 26s));
  long_gap.renew(1, began + 30s);
  EXPECT_FALSE(long_gap.may_be_removed(1, began + 35s));
}

TEST(OwnershipChecker, trusts_a_member_that_rejoined_once_it_has_applied_its_assignment) {
  OwnershipChecker rejoined = with_owner();
  rejoined.note_rejoin(1, began + 10s);
  rejoined.renew(1, began + 10s);
  OwnershipChecker assigned = rejoined;
  assigned.note_assignment(1);
  rejoined.acquire(2, 0, began + 11s);
  assigned.acquire(2, 0, began + 11s);
  EXPECT_EQ(ids_of(rejoined.violations()), Ids{});
  EXPECT_EQ(ids_of(assigned.violations()), Ids{"I34"});
}

TEST(OwnershipChecker, reports_two_owners_that_both_commit) {
  OwnershipChecker checker = with_owner();
  checker.acquire(2, 0, began + 10s);
  checker.note_commit(2, 0, began + 11s);
  checker.note_commit(1, 0, began + 9s);
  EXPECT_EQ(ids_of(checker.violations()), Ids{}) << "the commit began before the removal";
  OwnershipChecker rejoined = checker;
  rejoined.note_rejoin(1, began + 12s);
  rejoined.note_commit(1, 0, began + 12s);
  EXPECT_EQ(ids_of(rejoined.violations()), Ids{});
  checker.note_commit(1, 0, began + 12s);
  EXPECT_EQ(ids_of(checker.violations()), Ids{"I35"});
}

/// One record, which was rejected at its first delivery and is a dead letter.
class ShareCheckers : public testing::Test {
 protected:
  Ids found() const { return ids_of(judge_shares(history)); }

  const RecordPlace place{0, Offset(7)};
  ShareHistory history{.group = "g",
                       .topic = "t",
                       .delivery_limit = 3,
                       .dead_letter_partitions = 1,
                       .records = {{place,
                                    {.deliveries = {{"node-1", began, 1}},
                                     .was_polled = true,
                                     .was_rejected = true,
                                     .finished = began + 1s}}},
                       .log = {{place, "value"}},
                       .dead_letters = {{.headers = {{"group", "g"},
                                                     {"topic", "t"},
                                                     {"partition", "0"},
                                                     {"offset", "7"},
                                                     {"delivery.count", "1"},
                                                     {"message", std::string(rejected_message)}}}}};
  SharedRecord& record = history.records[place];
};

TEST_F(ShareCheckers, permit_a_finished_record_only_from_an_earlier_fetch_or_a_stale_leader) {
  record.deliveries.push_back({"node-1", began + 999ms, 2});
  EXPECT_EQ(found(), Ids{});
  record.stale_leaders = {"node-2"};
  record.deliveries.push_back({"node-2", began + 2s, 2});
  EXPECT_EQ(found(), Ids{});
  record.deliveries.push_back({"node-1", began + 2s, 2});
  EXPECT_EQ(found(), Ids{"I36"});
}

TEST_F(ShareCheckers, report_a_delivery_beyond_the_limit) {
  record.deliveries.push_back({"node-1", began, 4});
  EXPECT_EQ(found(), Ids{"I37"});
}

TEST_F(ShareCheckers, permit_a_missing_dead_letter_only_if_a_broker_reported_the_failure) {
  history.dead_letters.clear();
  EXPECT_EQ(found(), Ids{"I38"});
  history.failed_dead_letters = 1;
  EXPECT_EQ(found(), Ids{});
}

TEST_F(ShareCheckers, report_a_record_that_was_never_delivered) {
  history.dead_letters.clear();
  history.dead_letter_partitions = 0;
  history.records.clear();
  EXPECT_EQ(found(), Ids{"I38"});
}

TEST_F(ShareCheckers, report_a_dead_letter_without_a_cause) {
  record.was_rejected = false;
  EXPECT_EQ(found(), Ids{"I39"});
  history.dead_letters[0].headers["message"] = over_limit_message;
  EXPECT_EQ(found(), Ids{"I39"});
  history.dead_letters[0].headers["delivery.count"] = "3";
  EXPECT_EQ(found(), Ids{});
}

TEST_F(ShareCheckers, report_a_dead_letter_without_the_configured_copy) {
  history.copies_records = true;
  EXPECT_EQ(found(), Ids{"I39"});
  history.dead_letters[0].value = "value";
  EXPECT_EQ(found(), Ids{});
}

}  // namespace group_checkers_test
}  // namespace cairn::simulation
