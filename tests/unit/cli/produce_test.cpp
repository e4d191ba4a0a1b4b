// SPDX-License-Identifier: Apache-2.0
// `cairn produce` in simulated time: what becomes of lines that cannot be sent, and of those that
// it has when it is asked to stop.
#include <gmock/gmock.h>

#include "desk.hpp"
#include "src/cli/records/line_source.hpp"
#include "unit/client/fake_transactions.hpp"

namespace cairn::cli {
namespace produce_test {

using namespace testing;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

Task<> header_first(Desk& desk) {
  EXPECT_TRUE(co_await runtime::replace_file(desk.session.disk, "/lines", to_bytes("a\nb\n")));
  EXPECT_EQ(co_await desk.run("produce -H x=1 events /lines"), 0) << desk.errors;
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("a", "b"));
}
TEST(Produce, tells_a_header_from_the_topic_behind_it) { at_desk(1, header_first); }

Task<> large_line(Desk& desk) {
  desk.input.text = "one\n" + std::string(2'000'000, 'x') + "\nthree\n";
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one", "three"));
  EXPECT_THAT(desk.errors, HasSubstr("1 of 3 records were not delivered: MESSAGE_TOO_LARGE"));
  EXPECT_THAT(desk.errors, HasSubstr("raise --max-request-size to allow it (line 2)"));
}
TEST(Produce, leaves_out_a_line_that_is_too_large_and_says_so) { at_desk(1, large_line); }

Task<> other_separator(Desk& desk) {
  desk.input.text = "a;1\nb,2\nc;3\n";
  EXPECT_EQ(co_await desk.run("produce events -K ,"), 0);
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("a;1", "2", "c;3"));
  EXPECT_THAT(desk.errors, HasSubstr("2 of 3 lines had no separator ','"));
}
TEST(Produce, counts_lines_without_a_separator) { at_desk(1, other_separator); }

Task<> endless_line(Desk& desk) {
  constexpr std::size_t limit = 1000;
  desk.input.text = std::string(5'000'000, 'x') + "--end--next";
  LineSource lines(desk.session, "--", limit);
  std::vector<std::string> seen;
  do {
    while (const auto line = lines.next()) seen.emplace_back(*line);
  } while (*co_await lines.fill());
  while (const auto line = lines.next()) seen.emplace_back(*line);
  EXPECT_EQ(seen.size(), 3);
  EXPECT_GT(seen.at(0).size(), limit);
  EXPECT_LT(seen.at(0).size(), 1'000'000);
  EXPECT_EQ(seen.at(1), "end");
  EXPECT_EQ(seen.at(2), "next");
}
TEST(LineSource, does_not_keep_what_is_beyond_the_limit_of_a_line) { at_desk(1, endless_line); }

Task<> no_topic(Desk& desk) {
  const bool exists = false;
  desk.hide_topic(exists);
  desk.input.text = "one\ntwo\n";
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.errors, HasSubstr("Stopped reading after record 1."));
}
TEST(Produce, says_where_it_gave_up_reading) { at_desk(1, no_topic); }

Task<> stopped_while_reading(Desk& desk) {
  desk.input.text = "one\ntwo\nhalf";
  desk.input.when_read = [&] { desk.stop.set(); };
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one", "two"));
  EXPECT_THAT(desk.errors, HasSubstr("stopped before the end of the input, with 2 records"));
}
TEST(Produce, sends_the_lines_it_has_read_when_it_is_stopped) { at_desk(1, stopped_while_reading); }

Task<> stopped_between_lines(Desk& desk) {
  desk.stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key == ApiKey::produce) desk.stop.set();
    return std::nullopt;
  };
  desk.input.text = "one\ntwo\n";
  const Instant before = desk.session.shard.clock().now();
  EXPECT_EQ(co_await desk.run("produce events --rate 0.01"), 1);
  EXPECT_LT(desk.session.shard.clock().now() - before, 50s);
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one"));
}
TEST(Produce, does_not_wait_for_the_next_line_to_be_due_when_it_is_stopped) {
  at_desk(1, stopped_between_lines);
}

Task<> no_answer(Desk& desk) {
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::produce) return std::nullopt;
    return Reply{Reply::Kind::silence, {}};
  };
  desk.input.text = "one\n";
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.errors, HasSubstr("1 of 1 records were not acknowledged, and may have been"));
}
TEST(Produce, does_not_say_that_a_record_without_an_answer_was_not_written) {
  at_desk(1, no_answer);
}

/// The second line is due after the first has been given up.
Task<> lost_meanwhile(Desk& desk) {
  desk.stage.cluster.script = [](const Asked& asked) -> std::optional<Reply> {
    if (asked.key != ApiKey::produce) return std::nullopt;
    return Reply{Reply::Kind::silence, {}};
  };
  desk.input.text = "one\ntwo\n";
  EXPECT_EQ(co_await desk.run("produce events --rate 0.005"), 1);
  EXPECT_THAT(desk.errors, HasSubstr("1 of 1 records were not acknowledged"));
  EXPECT_THAT(desk.errors, HasSubstr("2 of 2 records were not acknowledged"));
}
TEST(Produce, tells_of_lost_records_while_there_is_more_to_send) { at_desk(1, lost_meanwhile); }

/// The first line is delivered long after the second has been refused.
Task<> refused_meanwhile(Desk& desk) {
  const Instant reachable = desk.session.shard.clock().now() + 5s;
  desk.stage.cluster.script = [&desk, reachable](const Asked& asked) -> std::optional<Reply> {
    const bool away = desk.session.shard.clock().now() < reachable;
    return asked.key == ApiKey::produce && away ? std::optional(cut()) : std::nullopt;
  };
  desk.input.text = "one\n" + std::string(2'000'000, 'x') + "\n";
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one"));
  const std::string told = "1 of 2 records were not delivered";
  EXPECT_THAT(desk.errors, HasSubstr(told));
  EXPECT_EQ(desk.errors.find(told), desk.errors.rfind(told)) << desk.errors;
}
TEST(Produce, tells_of_lost_records_once) { at_desk(1, refused_meanwhile); }

Task<> pipe_as_file(Desk& desk) {
  EXPECT_TRUE(co_await runtime::replace_file(desk.session.disk, "/pipe", {}));
  desk.input.text = "one\n";
  EXPECT_EQ(co_await desk.run("produce events /pipe"), 0) << desk.errors;
  EXPECT_EQ(desk.input.opened, "/pipe");
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one"));
}
TEST(Produce, reads_in_sequence_what_has_no_size) { at_desk(1, pipe_as_file); }

Task<> unreadable(Desk& desk) {
  desk.input.failure = "Input/output error";
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(desk.errors, HasSubstr("cairn: cannot read standard input: Input/output error\n"));
}
TEST(Produce, says_what_it_cannot_read) { at_desk(1, unreadable); }

Task<> in_transactions(Desk& desk) {
  FakeTransactions transactions(desk.stage.cluster, 2);
  desk.input.text = "a\nb\nc\nd\ne\n";
  const std::string line = "produce events --transactional-id id --records-per-transaction 2";
  EXPECT_EQ(co_await desk.run(line), 0) << desk.errors;
  EXPECT_EQ(transactions.count("end commit/5"), 3);
  EXPECT_THAT(transactions.committed(0), ElementsAre("a", "b", "c", "d", "e"));
}
TEST(Produce, commits_after_so_many_records) { at_desk(1, in_transactions); }

Task<> all_or_nothing(Desk& desk) {
  FakeTransactions transactions(desk.stage.cluster, 2);
  desk.input.text = "one\n" + std::string(2'000'000, 'x') + "\nthree\n";
  EXPECT_EQ(co_await desk.run("produce events --transactional-id id"), 1);
  EXPECT_THAT(transactions.committed(0), ElementsAre());
  EXPECT_THAT(desk.errors, HasSubstr("the last transaction (2 records) was not committed"));
}
TEST(Produce, commits_all_lines_or_none) { at_desk(1, all_or_nothing); }

}  // namespace produce_test
}  // namespace cairn::cli
