// SPDX-License-Identifier: Apache-2.0
// `cairn consume` in simulated time, with a reader of its output that is slow, gone or a full disk.
#include "desk.hpp"

namespace cairn::cli {
namespace consume_test {

using namespace testing;

std::string in_group(const std::string& more) {
  return fmt::format("consume {} -g {} {}", FakeCluster::topic, FakeGroup::id, more);
}

Task<> full_disk(Desk& desk) {
  desk.stage.group.put(0, 20);
  desk.output.failure = "No space left on device";
  EXPECT_EQ(co_await desk.run(in_group("--exit")), 1);
  EXPECT_NE(desk.errors.find("No space left"), std::string::npos) << desk.errors;
  EXPECT_EQ(desk.stage.group.committed(0), -1);
}
TEST(Consume, commits_nothing_that_could_not_be_written) { at_desk(1, full_disk); }

Task<> follow(Desk& desk, std::string line, int& code) { code = co_await desk.run(line); }

/// For longer than max.poll.interval.ms.
Task<> slow_reader(Desk& desk) {
  int code = -1;
  desk.stage.group.put(0, 3);
  desk.output.pause = 400s;
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group("--exit --session-timeout 6"), code));
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return code == 0; }, 500s));
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n0:2\n");
  EXPECT_EQ(desk.stage.group.committed(0), 3);
  EXPECT_GT(desk.stage.cluster.count(ApiKey::heartbeat), 20);
}
TEST(Consume, keeps_its_place_in_the_group_while_the_reader_takes_its_time) {
  at_desk(1, slow_reader);
}

/// The reader takes a piece of a poll, then each after `pause` until the command is stopped.
Task<> stopped_after(Desk& desk, Duration time, Duration pause) {
  int code = -1;
  desk.stage.group.put(0, 5000);
  desk.output.pause = 1s;
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group("-f %s" + std::string(1000, '-') + ";"), code));
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return !desk.output.text.empty(); }));
  desk.output.pause = pause;
  co_await desk.stage.pass(time);
  desk.stop.set();
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return code == 0; }, 600ms));
  co_await tasks.join();
  const auto printed = std::ranges::count(desk.output.text, ';');
  EXPECT_LT(printed, 5000);
  EXPECT_EQ(desk.stage.group.committed(0), printed);
}
Task<> stopped_soon(Desk& desk) { return stopped_after(desk, 2s, 1h); }
Task<> stopped_late(Desk& desk) { return stopped_after(desk, 400s, 1h); }
Task<> stopped_amid(Desk& desk) { return stopped_after(desk, 500ms, 50ms); }
TEST(Consume, commits_what_has_been_read_of_it_when_it_is_stopped) { at_desk(1, stopped_soon); }
TEST(Consume, commits_that_also_once_the_reader_has_long_been_slow) { at_desk(1, stopped_late); }
TEST(Consume, ends_amid_a_poll_while_the_reader_reads_on) { at_desk(1, stopped_amid); }

Task<> second_member(Desk& desk, Duration pause, std::string more) {
  int code = -1;
  desk.stage.group.put(0, 5000);
  desk.stage.group.put(1, 3);
  desk.output.pause = pause;
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group(more), code));
  co_await desk.stage.pass(10s);
  Member other(desk.stage, grouped());
  other.start();
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return other.has().size() == 1; }, 20s));
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return !desk.output.text.empty(); }));
  co_await desk.stage.pass(60s);
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(code, 0) << desk.errors;
  EXPECT_TRUE(co_await other.close());
}
Task<> beside_slow_reader(Desk& desk) { return second_member(desk, 60s, ""); }
Task<> beside_steady_reader(Desk& desk) {  // who takes a minute for a poll
  return second_member(desk, 90ms, "-f " + std::string(10'000, '-'));
}
TEST(Consume, lets_others_into_its_group_while_the_reader_takes_its_time) {
  at_desk(2, beside_slow_reader);
}
TEST(Consume, lets_others_into_its_group_amid_a_poll) { at_desk(2, beside_steady_reader); }

Task<> reader_gone(Desk& desk) {
  int code = -1;
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group(""), code));
  desk.stage.group.put(0, 1);
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return desk.stage.group.committed(0) == 1; }));
  desk.output.unread.set();
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return code == 0; }, 2s));
  EXPECT_EQ(desk.stage.cluster.count(ApiKey::leave_group), 1);
  co_await tasks.join();
}
TEST(Consume, leaves_the_group_once_nobody_reads_on) { at_desk(1, reader_gone); }

Task<> commit_refused(Desk& desk) {
  desk.stage.group.put(0, 3);
  int commits = 0;
  desk.stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit || ++commits > 1) return std::nullopt;
    return refuse_commit(asked, ErrorCode::rebalance_in_progress);
  };
  EXPECT_EQ(co_await desk.run(in_group("--count 3 --commit before")), 0);
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n0:2\n");
  EXPECT_EQ(desk.stage.group.committed(0), 3);
}
TEST(Consume, prints_what_a_rebalance_kept_from_being_committed_once_it_is) {
  at_desk(1, commit_refused);
}

/// What comes after the end that it was to read to is not committed with it.
Task<> last_commit_refused(Desk& desk, std::string until) {
  desk.stage.group.put(0, 3);
  int commits = 0;
  desk.stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit || ++commits > 2) return std::nullopt;
    if (commits == 1) desk.stage.group.put(0, 2);
    return refuse_commit(asked, ErrorCode::rebalance_in_progress);
  };
  EXPECT_EQ(co_await desk.run(in_group("--assignor cooperative-sticky " + until)), 0);
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n0:2\n");
  EXPECT_EQ(desk.stage.group.committed(0), 3);
}
Task<> refused_at_the_end(Desk& desk) { return last_commit_refused(desk, "--exit"); }
Task<> refused_at_the_count(Desk& desk) { return last_commit_refused(desk, "--count 3"); }
TEST(Consume, that_ends_commits_again_what_a_rebalance_refused) { at_desk(1, refused_at_the_end); }
TEST(Consume, that_has_counted_commits_again_what_a_rebalance_refused) {
  at_desk(1, refused_at_the_count);
}

Task<> membership_lost(Desk& desk) {
  desk.stage.group.put(0, 3);
  int commits = 0;
  desk.stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit || ++commits > 1) return std::nullopt;
    return refuse_commit(asked, ErrorCode::unknown_member_id);
  };
  EXPECT_EQ(co_await desk.run(in_group("--count 3")), 1);
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n0:2\n");
  EXPECT_NE(desk.errors.find("will be consumed again"), std::string::npos) << desk.errors;
}
TEST(Consume, that_has_counted_fails_if_it_lost_its_place_before_the_commit) {
  at_desk(1, membership_lost);
}

Task<> coordinator_away(Desk& desk) {
  int code = -1;
  bool away = true;
  desk.stage.cluster.script = [&away](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit || !away) return std::nullopt;
    return refuse_commit(asked, ErrorCode::coordinator_not_available);
  };
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group(""), code));
  for (int partition = 0; partition < 2; partition++) {
    desk.stage.group.put(partition, 2);
    co_await desk.stage.pass(30s);
  }
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n1:0\n1:1\n");
  away = false;
  const auto caught_up = [&] {
    return desk.stage.group.committed(0) == 2 && desk.stage.group.committed(1) == 2;
  };
  EXPECT_TRUE(co_await desk.stage.eventually(caught_up));
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(code, 0) << desk.errors;
}
TEST(Consume, reads_on_without_a_coordinator_and_commits_once_there_is_one) {
  at_desk(2, coordinator_away);
}

/// The coordinator is back with the last record that is wanted, which is not the last there is.
Task<> late_commit(Desk& desk) {
  int code = -1;
  desk.stage.cluster.script = [&desk](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit || desk.output.text.ends_with("0:2\n")) {
      return std::nullopt;
    }
    return refuse_commit(asked, ErrorCode::coordinator_not_available);
  };
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group("--count 3"), code));
  desk.stage.group.put(0, 1);
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return desk.output.text == "0:0\n"; }));
  desk.stage.group.put(0, 5);
  co_await tasks.join();
  EXPECT_EQ(code, 0) << desk.errors;
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n0:2\n");
  EXPECT_EQ(desk.stage.group.committed(0), 3);
}
TEST(Consume, commits_later_no_more_than_it_has_printed) { at_desk(1, late_commit); }

Task<> never_committed(Desk& desk) {
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit) return std::nullopt;
    return refuse_commit(asked, ErrorCode::coordinator_not_available);
  };
  desk.stage.group.put(0, 3);
  EXPECT_EQ(co_await desk.run(in_group("--count 2")), 1);
  EXPECT_EQ(desk.output.text, "0:0\n0:1\n");
  EXPECT_NE(desk.errors.find("COORDINATOR_NOT_AVAILABLE"), std::string::npos) << desk.errors;
}
TEST(Consume, fails_at_its_end_if_its_offsets_could_not_be_committed) {
  at_desk(1, never_committed);
}

Task<> never_joined(Desk& desk) {
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::join_group) return std::nullopt;
    protocol::JoinGroupResponse response;
    response.error_code = ErrorCode::coordinator_not_available;
    return answer(response, asked.version);
  };
  EXPECT_EQ(co_await desk.run(in_group("--exit")), 1);
  EXPECT_NE(desk.errors.find("assigned no partitions"), std::string::npos) << desk.errors;
}
TEST(Consume, with_an_end_fails_if_its_coordinator_responds_but_assigns_nothing) {
  at_desk(1, never_joined);
}

Task<> idle_without_commits(Desk& desk) {
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::offset_commit) return std::nullopt;
    return refuse_commit(asked, ErrorCode::coordinator_not_available);
  };
  desk.stage.group.put(0, 3);
  EXPECT_EQ(co_await desk.run(in_group("--idle 5")), 1);
}
TEST(Consume, with_an_end_fails_if_its_commits_keep_failing) { at_desk(1, idle_without_commits); }

Task<> grown_topic(Desk& desk) {
  int code = -1;
  desk.stage.group.put(0, 1);
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, fmt::format("consume {} --offset end", FakeCluster::topic), code));
  co_await desk.stage.pass(2s);
  desk.stage.group.put(1, 2);
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return desk.output.text == "1:0\n1:1\n"; }));
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(code, 0);
}
TEST(Consume, reads_partitions_that_are_added_from_their_beginning) { at_desk(1, grown_topic); }

Task<> past_the_end(Desk& desk) {
  desk.stage.group.put(0, 20);
  EXPECT_EQ(co_await desk.run(fmt::format("consume {} --offset 21", FakeCluster::topic)), 1);
  EXPECT_NE(desk.errors.find("from 0 to 20"), std::string::npos) << desk.errors;
  EXPECT_EQ(desk.output.text, "");
}
TEST(Consume, refuses_an_offset_outside_the_log_and_names_what_there_is) {
  at_desk(1, past_the_end);
}

Task<> missing_topic(Desk& desk) {
  const bool exists = false;
  desk.hide_topic(exists);
  const Instant began = desk.stage.shard.clock().now();
  EXPECT_EQ(co_await desk.run(fmt::format("consume {} --exit", FakeCluster::topic)), 1);
  EXPECT_LT(desk.stage.shard.clock().now() - began, 2s);
  EXPECT_NE(desk.errors.find("consume events: UNKNOWN_TOPIC"), std::string::npos) << desk.errors;
}
TEST(Consume, that_is_to_end_names_a_topic_that_is_missing) { at_desk(1, missing_topic); }

Task<> topic_to_come(Desk& desk, std::string more) {
  bool exists = false;
  int code = -1;
  desk.hide_topic(exists);
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, fmt::format("consume {} {}", FakeCluster::topic, more), code));
  co_await desk.stage.pass(30s);
  exists = true;
  desk.stage.group.put(0, 2);
  EXPECT_TRUE(co_await desk.stage.eventually([&] { return desk.output.text == "0:0\n0:1\n"; }));
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(code, 0);
  EXPECT_EQ(desk.errors, "cairn: waiting for topic 'events' to be created\n");
}
Task<> alone_before_topic(Desk& desk) { return topic_to_come(desk, ""); }
Task<> member_before_topic(Desk& desk) {
  return topic_to_come(desk, fmt::format("-g {}", FakeGroup::id));
}
TEST(Consume, that_follows_says_once_that_it_waits_for_a_topic) { at_desk(1, alone_before_topic); }
TEST(Consume, as_a_member_waits_for_a_topic_too) { at_desk(1, member_before_topic); }

Task<> no_coordinator(Desk& desk) {
  int code = -1;
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::find_coordinator) return std::nullopt;
    protocol::FindCoordinatorResponse response;
    response.coordinators.emplace_back().error_code = ErrorCode::coordinator_not_available;
    return answer(response, asked.version);
  };
  runtime::TaskGroup tasks(desk.stage.shard.context());
  tasks.spawn(follow(desk, in_group(""), code));
  co_await desk.stage.pass(60s);
  desk.stop.set();
  co_await tasks.join();
  EXPECT_EQ(desk.errors,
            "cairn: waiting to join group 'readers': see `cairn group describe readers`\n");
}
TEST(Consume, says_once_that_it_cannot_join_its_group) { at_desk(1, no_coordinator); }

}  // namespace consume_test
}  // namespace cairn::cli
