// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/backup/claims.hpp>
#include <cairn/backup/retries.hpp>
#include <cairn/base/required.hpp>

namespace cairn::backup {

class BackupClaims : public testing::Test {
 protected:
  static constexpr std::int64_t day_ms = 86'400'000;

  static TopicPartition part(std::string_view topic, int index) {
    return {std::string(topic), PartitionIndex(index)};
  }
  Heartbeat store(PointKind kind) {
    PointHeader& header = point.header;
    ++header.number;
    header.time += 10'000;
    header.kind = kind;
    if (kind == PointKind::exact) header.last_exact = {header.number, header.time};
    return claims.confirm(header, point);
  }

  Point point{.header = {.time = 10 * day_ms}};
  Claims claims{"file:///b", 10'000};
};

TEST_F(BackupClaims, a_chain_needs_all_its_objects_with_their_sizes_CLM2) {
  const Chain chain{4, 6, 60};
  EXPECT_TRUE(check_listed(chain, {{4, 30}, {5, 20}, {6, 10}}));
  EXPECT_TRUE(check_listed(chain, {{4, 30}, {5, 20}, {6, 10}, {7, 1}}));
  for (const PointSizes& listed :
       {PointSizes(), PointSizes{{5, 20}, {6, 10}}, PointSizes{{4, 30}, {6, 10}},
        PointSizes{{4, 30}, {5, 20}}, PointSizes{{4, 30}, {5, 0}, {6, 10}}})
    EXPECT_EQ(code_of(check_listed(chain, listed)), ErrorCode::corrupt_message);
}

TEST_F(BackupClaims, a_chain_that_another_writer_has_passed_may_be_pruned) {
  EXPECT_EQ(check_listed({4, 6, 60}, {{9, 30}}).error().cause, Cause::exists);
}

TEST_F(BackupClaims, a_session_misses_the_points_of_the_previous_one) {
  EXPECT_EQ(loss_at_start(0, 0, 0), "");
  EXPECT_EQ(loss_at_start(5, 7, 7), "");
  EXPECT_NE(loss_at_start(5, 0, 0), "");
  EXPECT_NE(loss_at_start(5, 4, 4), "");
  EXPECT_NE(loss_at_start(0, 4, 5), "");
}

TEST_F(BackupClaims, an_inexact_point_keeps_the_time_of_the_last_idle_cut) {
  store(PointKind::exact);
  point.header.time += 5'000;
  const std::int64_t confirmed = claims.confirm(point.header, point).exact_time;
  EXPECT_EQ(confirmed, point.header.time);
  EXPECT_EQ(store(PointKind::inexact).exact_time, confirmed);
}

TEST_F(BackupClaims, no_point_from_before_a_loss_is_reported_CLM3) {
  store(PointKind::exact);
  claims.note_loss(point, "a pack is missing", point.header.time);
  EXPECT_EQ(claims.withdraw(Problem::lost_objects, "").exact_time, 0);
  EXPECT_EQ(store(PointKind::inexact).exact_time, 0);
  const Heartbeat repaired = store(PointKind::exact);
  EXPECT_EQ(repaired.exact_time, point.header.time);
  EXPECT_TRUE(repaired.problems.contains(Problem::lost_objects));
  point.header.time += day_ms;
  EXPECT_TRUE(store(PointKind::exact).problems.empty());
}

TEST_F(BackupClaims, a_selection_without_topics_has_no_point_to_restore) {
  EXPECT_NE(store(PointKind::exact).exact_time, 0);
  point.header.selection = "odrers";
  const Heartbeat beat = store(PointKind::exact);
  EXPECT_EQ(beat.exact_time, 0);
  EXPECT_EQ(beat.problems.at(Problem::no_topics), "odrers");
}

TEST_F(BackupClaims, omissions_and_the_losses_of_a_day_are_reported) {
  point.header.omissions = {"the ACLs", "the quotas"};
  point.state.losses[1] = {part("t", 0), Offset(0), Offset(5), point.header.time};
  const Heartbeat beat = store(PointKind::exact);
  EXPECT_TRUE(beat.problems.at(Problem::omission).contains("the ACLs"));
  EXPECT_TRUE(beat.problems.at(Problem::lost_records).contains("t-0"));
  point.header.time += day_ms;
  EXPECT_FALSE(store(PointKind::exact).problems.contains(Problem::lost_records));
}

TEST_F(BackupClaims, a_heartbeat_with_all_problems_fits_the_default_limit) {
  Heartbeat beat{1, 1, 1, std::string(5'000, 'u')};
  for (int kind = 0; kind <= static_cast<int>(Problem::overwrites); ++kind)
    beat.problems[static_cast<Problem>(kind)] = "a\nb" + std::string(5'000, 'x');
  EXPECT_LT(beat.text().size(), 4'096U);
  EXPECT_EQ(required(Heartbeat::parse(beat.text())).problems.size(), beat.problems.size());
}

TEST_F(BackupClaims, problems_follow_the_first_line_and_supersede_it) {
  const Heartbeat plain{5, 4, 3, "u"};
  const Heartbeat beat{5, 4, 3, "u", {{Problem::no_topics, "a b"}, {Problem::overwrites, ""}}};
  EXPECT_EQ(beat.text(), "1 5 4 3 u\nno-topics a b\noverwrites ");
  EXPECT_EQ(Heartbeat::parse(beat.text()), beat);
  EXPECT_TRUE(beat.supersedes(plain));
  EXPECT_TRUE((Heartbeat{6, 4, 3, "u"}.supersedes(beat)));
  EXPECT_EQ(required(Heartbeat::parse("1 5 4 3 u\nlater x")).problems.at(Problem::omission),
            "later x");
}

TEST_F(BackupClaims, a_heartbeat_uses_partitions_that_the_user_can_read) {
  using Partitions = std::vector<TopicPartition>;
  const TopicPartition first = part(offsets_topic, 0);
  EXPECT_EQ(heartbeat_partitions(point), (Partitions{first, part(offsets_topic, 1)}));
  point.header.flaws = {"denied"};
  point.state.copies[part("t", 0)] = {};
  EXPECT_EQ(heartbeat_partitions(point), Partitions{part("t", 0)});
  point.state.copies[first] = {};
  EXPECT_EQ(heartbeat_partitions(point), (Partitions{first, part("t", 0)}));
}

class BackupRetries : public testing::Test {
 protected:
  using Action = Retries::Action;

  /// A session after a suspicion, which is confirmed. Returns the delay of its copy.
  Duration lose_objects() {
    writer.after(Ending::damage);
    writer.note_loss(now);
    const Duration delay = writer.begin_session(now);
    now += delay;
    writer.note_round();
    return delay;
  }

  Retries writer{Schedule::continuous}, single{Schedule::once};
  Instant now = Instant() + std::chrono::hours(1);
};

TEST_F(BackupRetries, only_a_writer_that_has_worked_outlasts_a_failure) {
  EXPECT_EQ(writer.after(Ending::failure), Action::give_up);
  writer.note_round();
  EXPECT_TRUE(writer.has_progressed());
  EXPECT_EQ(writer.after(Ending::failure), Action::pause);
  EXPECT_FALSE(writer.has_progressed());
  EXPECT_EQ(writer.after(Ending::failure), Action::pause);
  single.note_round();
  EXPECT_EQ(single.after(Ending::failure), Action::give_up);
}

TEST_F(BackupRetries, a_writer_stands_by_only_after_conflicts_in_a_row) {
  EXPECT_EQ(writer.after(Ending::conflict), Action::restart);
  for (int round = 0; round < 4; ++round) writer.note_round();
  EXPECT_EQ(writer.after(Ending::conflict), Action::restart);
  writer.note_round();
  EXPECT_EQ(writer.after(Ending::conflict), Action::stand_by);
}

TEST_F(BackupRetries, a_single_run_gives_up_after_four_conflicts_or_two_losses) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(single.after(Ending::conflict), Action::restart);
  EXPECT_EQ(single.after(Ending::conflict), Action::give_up);
  EXPECT_EQ(single.after(Ending::damage), Action::restart);
  single.note_round();
  EXPECT_EQ(single.after(Ending::damage), Action::give_up);
}

TEST_F(BackupRetries, a_suspicion_is_verified_until_the_repair_has_a_point) {
  EXPECT_FALSE(writer.needs_verification());
  EXPECT_EQ(writer.after(Ending::damage), Action::restart);
  for (int session = 0; session < 3; ++session) {
    EXPECT_TRUE(writer.needs_verification());
    EXPECT_EQ(writer.note_loss(now), Duration());
    EXPECT_EQ(writer.begin_session(now), Duration());
    writer.after(Ending::failure);
  }
  writer.note_round();
  EXPECT_FALSE(writer.needs_verification());
}

TEST_F(BackupRetries, repeated_losses_delay_the_next_copy_CLM1) {
  EXPECT_EQ(lose_objects(), Duration());
  EXPECT_EQ(lose_objects(), std::chrono::seconds(10));
  for (int i = 0; i < 100; ++i) lose_objects();
  EXPECT_EQ(lose_objects(), std::chrono::hours(1));
  now += std::chrono::days(1);
  EXPECT_EQ(lose_objects(), Duration());
}

TEST_F(BackupRetries, repeated_false_alarms_delay_the_checks_but_no_point) {
  for (const bool checks : {true, false}) {
    writer.after(Ending::damage);
    EXPECT_EQ(writer.begin_session(now), Duration());
    EXPECT_EQ(writer.checks_packs(now), checks);
  }
  EXPECT_TRUE(writer.checks_packs(now + std::chrono::seconds(10)));
}

}  // namespace cairn::backup
