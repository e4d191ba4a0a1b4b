// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cmath>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/runtime/asio.hpp>

#include "src/cli/core/cli.hpp"
#include "src/cli/core/program.hpp"
#include "src/cli/log/dump_record.hpp"
#include "src/cli/records/histogram.hpp"
#include "src/cli/records/producer_arguments.hpp"

namespace cairn::cli {
namespace {

/// Notes that a command would have run.
class NoMachine : public Machine {
 public:
  int run(const Command&) override {
    runs++;
    return 0;
  }
  std::optional<std::string> variable(const char*) override { return std::nullopt; }
  bool errors_go_to_terminal() override { return false; }
  void log_to_stderr(logging::Level lowest) override { logs_from = lowest; }

  int runs = 0;
  std::optional<logging::Level> logs_from;
};

struct Outcome {
  int exit_code;
  int runs;
  std::string out;
  std::string err;
  std::optional<logging::Level> logs_from;
};

Outcome run_line(std::vector<const char*> words) {
  words.insert(words.begin(), "cairn");
  NoMachine machine;
  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  const int code = cli::run(static_cast<int>(words.size()), words.data(), machine);
  Outcome outcome{code, machine.runs, "", "", machine.logs_from};
  outcome.out = ::testing::internal::GetCapturedStdout();
  outcome.err = ::testing::internal::GetCapturedStderr();
  return outcome;
}

TEST(CommandLine, shows_warnings_and_when_asked_to_all_that_the_client_does) {
  EXPECT_EQ(run_line({"topic", "list"}).logs_from, logging::Level::warn);
  EXPECT_EQ(run_line({"topic", "list", "-v"}).logs_from, logging::Level::debug);
}

TEST(CommandLine, runs_a_command) {
  EXPECT_EQ(run_line({"topic", "create", "orders", "-p", "3", "-c", "retention.ms=1"}).runs, 1);
  EXPECT_EQ(run_line({"consume", "orders", "--exit", "--json"}).runs, 1);
  EXPECT_EQ(run_line({"group", "reset", "g", "--to", "-5", "--dry-run"}).runs, 1);
  EXPECT_EQ(run_line({"config", "set", "topic", "orders", "a=b"}).runs, 1);
  EXPECT_EQ(run_line({"log", "verify", "data", "--json"}).runs, 1);
  EXPECT_EQ(run_line({"topic", "describe", "--under-replicated"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "health", "--wait", "5"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "elect", "unclean", "--topic", "t", "--partition", "0"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "reassign", "--topic", "t", "--brokers", "1,2"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "reassign", "--cancel"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "unregister", "4"}).runs, 1);
  EXPECT_EQ(run_line({"local", "start", "--brokers", "3", "--port", "0"}).runs, 1);
  EXPECT_EQ(run_line({"log", "repair", "--dry-run", "data/orders-0"}).runs, 1);
}

TEST(CommandLine, takes_global_options_before_and_behind_the_command) {
  EXPECT_EQ(run_line({"-b", "host:1", "cluster", "info"}).runs, 1);
  EXPECT_EQ(run_line({"cluster", "info", "--bootstrap", "host:1"}).runs, 1);
}

TEST(CommandLine, tells_an_option_that_may_come_again_from_the_names_behind_it) {
  EXPECT_EQ(run_line({"topic", "create", "-c", "retention.ms=1", "orders", "returns"}).runs, 1);
  EXPECT_EQ(run_line({"consume", "-p", "0", "-p", "1", "orders", "returns"}).runs, 1);
  EXPECT_EQ(run_line({"group", "reset", "--to", "end", "--topic", "orders", "billing"}).runs, 1);
}

TEST(CommandLine, refuses_mistakes_with_exit_code_2) {
  for (const auto& words :
       std::vector<std::vector<const char*>>{{},
                                             {"topics"},
                                             {"topic", "create"},
                                             {"produce"},
                                             {"produce", "t", "--acks", "2"},
                                             {"produce", "t", "-z", "brotli"},
                                             {"consume", "t", "--commit", "sometimes"},
                                             {"config", "get", "user", "x"},
                                             {"completion", "tcsh"},
                                             {"topic", "describe"},
                                             {"cluster", "elect", "preferred"},
                                             {"cluster", "elect", "clean", "--all"},
                                             {"cluster", "reassign"},
                                             {"cluster", "reassign", "--list", "--cancel"},
                                             {"cluster", "reassign", "--replicas", "1,2"},
                                             {"cluster", "reassign", "--brokers", "1,2"},
                                             {"local", "start", "--brokers", "0"},
                                             {"local"},
                                             {"consume", "t", "--offset", "soon"},
                                             {"consume", "t", "--format", "%q"},
                                             {"consume", "t", "--count", "-1"},
                                             {"consume", "t", "--partition", "-1"},
                                             {"consume", "t", "--session-timeout", "0"},
                                             {"consume", "t", "--assignor", "fair"},
                                             {"consume", "t", "-g", "g", "--offset", "5"},
                                             {"consume", "t", "-g", "g", "--partition", "0"},
                                             {"produce", "t", "--rate", "-5"},
                                             {"produce", "t", "--delimiter", ""},
                                             {"produce", "t", "--key-separator", "\\q"},
                                             {"produce", "t", "-z", "gzip", "--level", "99"},
                                             {"perf", "latency", "t", "--rate", "-3"},
                                             {"perf", "produce", "t", "--records", "-3"},
                                             {"group", "reset", "g", "--to", "soon"},
                                             {"consume", "t", "--offset", "@2026"},
                                             {"topic", "create", "t", "--partitions", "three"},
                                             {"topic", "list", "orders"},
                                             {"cluster", "unregister"},
                                             {"perf", "produce", "t", "-s", "99999999999"},
                                             {"topic", "alter", "t"},
                                             {"topic", "create", "t", "-c", "retention.ms"},
                                             {"config", "set", "topic", "t"},
                                             {"config", "set", "topic", "t", "retention.ms"},
                                             {"group", "reset", "g"},
                                             {"group", "reset", "g", "--to", "end", "--by", "1"},
                                             {"help", "topics"},
                                             {"topic", "list", "--nonsense"}}) {
    const auto outcome = run_line(words);
    EXPECT_EQ(outcome.exit_code, 2);
    EXPECT_EQ(outcome.runs, 0);
    EXPECT_FALSE(outcome.err.empty());
  }
}

TEST(CommandLine, says_of_a_number_that_it_is_too_large) {
  const auto outcome = run_line({"topic", "create", "t", "--partitions", "99999999999999"});
  EXPECT_EQ(outcome.err.substr(0, outcome.err.find('\n')),
            "cairn: --partitions = 99999999999999 is not an integer or is out of range");
}

TEST(CommandLine, takes_any_number_of_seconds_for_as_long_as_requests_can_say) {
  EXPECT_EQ(duration_of(0.25), std::chrono::milliseconds(250));
  for (const double seconds : {1e9, 1e300, HUGE_VAL}) {
    EXPECT_EQ(duration_of(seconds), std::chrono::milliseconds(2'147'483'647)) << seconds;
  }
}

TEST(CommandLine, says_what_is_wrong_with_a_pattern_in_one_line) {
  const auto outcome = run_line({"consume", "--regex", "ord("});
  EXPECT_EQ(outcome.exit_code, 2);
  EXPECT_EQ(outcome.runs, 0);
  EXPECT_NE(outcome.err.find("'ord('"), std::string::npos) << outcome.err;
  EXPECT_EQ(std::ranges::count(outcome.err, '\n'), 1) << outcome.err;
}

TEST(CommandLine, names_the_commands_there_are_and_the_nearest) {
  const auto nested = run_line({"topic", "creat", "x"});
  EXPECT_EQ(nested.exit_code, 2);
  EXPECT_EQ(
      nested.err,
      "cairn: unknown command 'cairn topic creat': did you mean 'create'?\n"
      "  Available commands: create, list, describe, alter, trim, delete, protect, unprotect.\n");
  const auto first = run_line({"konsume", "x"});
  EXPECT_NE(first.err.find("did you mean 'consume'?"), std::string::npos) << first.err;
  const auto far = run_line({"xyzzy"});
  EXPECT_EQ(far.err.find("did you mean"), std::string::npos) << far.err;
}

TEST(CommandLine, names_the_option_that_was_meant) {
  EXPECT_EQ(run_line({"topic", "create", "x", "--partitons", "3"}).err,
            "cairn: unknown option '--partitons': did you mean '--partitions'?\n"
            "  See `cairn topic create --help`.\n");
  const auto with_value = run_line({"topic", "list", "--bootstrp=host:1"});
  EXPECT_NE(with_value.err.find("did you mean '--bootstrap'?"), std::string::npos)
      << with_value.err;
  EXPECT_EQ(run_line({"--json", "topic", "list"}).err,
            "cairn: option '--json' must come after 'cairn topic list'\n"
            "  See `cairn topic list --help`.\n");
  const auto far = run_line({"topic", "list", "--nonsense"});
  EXPECT_EQ(far.err.find("did you mean"), std::string::npos) << far.err;
}

TEST(CommandLine, shows_the_help_where_a_command_is_missing) {
  const auto root = run_line({"--help"});
  EXPECT_EQ(root.exit_code, 0);
  EXPECT_EQ(run_line({}).err, root.out);
  EXPECT_EQ(run_line({"topic"}).err, run_line({"topic", "--help"}).out);
}

TEST(CommandLine, has_help_as_a_command_too) {
  for (std::vector<const char*> words : {std::vector<const char*>{},
                                         {"topic"},
                                         {"topic", "create"},
                                         {"topic", "list"},
                                         {"consume"}}) {
    auto behind = words;
    behind.push_back("--help");
    words.insert(words.begin(), "help");
    const auto outcome = run_line(words);
    EXPECT_EQ(outcome.exit_code, 0);
    EXPECT_EQ(outcome.runs, 0);
    EXPECT_EQ(outcome.out, run_line(behind).out);
  }
}

TEST(CommandLine, lists_excluded_options_in_alphabetical_order) {
  EXPECT_THAT(
      run_line({"consume", "--help"}).out,
      ::testing::HasSubstr("Excludes: --assignor --commit --exit --group --group-protocol "
                           "--instance-id --isolation --partition --regex --session-timeout"));
}

void expect_examples(CLI::App& app, const std::string& path) {
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    const std::string own = path + " " + command->get_name();
    EXPECT_FALSE(command->get_description().empty()) << own;
    EXPECT_NE(command->get_footer().find(own), std::string::npos) << own;
    expect_examples(*command, own);
  }
}

TEST(CommandLine, has_a_description_and_an_example_for_every_command) {
  NoMachine machine;
  Program program(machine);
  CLI::App app;
  declare(app, program);
  expect_examples(app, "cairn");
}

TEST(CommandLine, prints_a_completion_script_for_each_shell) {
  for (const char* shell : {"bash", "zsh", "fish"}) {
    const auto outcome = run_line({"completion", shell});
    EXPECT_EQ(outcome.exit_code, 0);
    EXPECT_EQ(outcome.runs, 0);
    EXPECT_NE(outcome.out.find("complete-line"), std::string::npos) << shell;
  }
}

TEST(CommandLine, understands_what_fingers_know) {
  for (const auto& words : std::vector<std::vector<const char*>>{
           {"topic", "ls", "--bootstrap-server", "host:1"},
           {"topic", "create", "--topic", "orders", "--partitions", "3", "--replication-factor",
            "1"},
           {"topic", "create", "--topic=orders", "--partition", "3"},
           {"topic", "rm", "orders"},
           {"topic", "describe", "--under-replicated-partitions"},
           {"consume", "--topic", "orders", "--from-beginning", "--max-messages", "3"},
           {"consume", "orders", "--partitions", "0", "--timeout-ms", "1500"},
           {"group", "ls"},
           {"group", "describe", "--group", "billing"},
           {"group", "reset", "billing", "--to-earliest"},
           {"group", "reset", "billing", "--topic", "orders", "--to-offset", "3"},
           {"group", "reset", "billing", "--shift-by", "-3"},
           {"kafka-topics", "--bootstrap-server", "host:1", "--list"}}) {
    const auto outcome = run_line(words);
    EXPECT_EQ(outcome.runs, 1) << words[0] << " " << words[1] << ": " << outcome.err;
  }
}

TEST(CommandLine, checks_what_stands_under_another_name_as_under_its_own) {
  EXPECT_EQ(run_line({"topic", "create", "orders", "--replication-factor", "many"}).exit_code, 2);
  EXPECT_EQ(run_line({"consume", "--topic", "orders", "--max-messages", "-1"}).exit_code, 2);
  EXPECT_EQ(run_line({"group", "reset", "g", "--to-earliest", "--to", "end"}).exit_code, 2);
}

TEST(CommandLine, shows_no_name_twice) {
  const std::string help = run_line({"topic", "create", "--help"}).out;
  EXPECT_NE(help.find("--replicas"), std::string::npos);
  EXPECT_EQ(help.find("--replication-factor"), std::string::npos);
  EXPECT_EQ(run_line({"topic", "--help"}).out.find("ls"), std::string::npos);
}

TEST(CommandLine, answers_options_of_kafka_with_the_right_word) {
  EXPECT_NE(run_line({"topic", "--list"}).err.find("'cairn topic list'"), std::string::npos);
  EXPECT_NE(run_line({"group", "reset", "g", "--to", "end", "--execute"})
                .err.find("kafka-consumer-groups"),
            std::string::npos);
}

TEST(CommandLine, looks_at_all_names_of_topics_before_one_is_made) {
  const auto unquoted = run_line({"topic", "create", "a", "--assign", "1,2,3", "2,3,1"});
  EXPECT_EQ(unquoted.runs, 0);
  EXPECT_NE(unquoted.err.find("--assign 1,2,3 --assign 2,3,1"), std::string::npos) << unquoted.err;
  EXPECT_EQ(run_line({"topic", "create", "good", "no/good"}).exit_code, 2);
}

TEST(ProducerArguments, turn_idempotence_off_where_acks_do_not_allow_it) {
  ProducerArguments arguments;
  EXPECT_TRUE(arguments.options()->idempotent);
  arguments.acks = "1";
  EXPECT_FALSE(arguments.options()->idempotent);
  arguments.level = 99;
  arguments.compression = "zstd";
  EXPECT_FALSE(arguments.options());
}

TEST(Histogram, finds_percentiles_within_two_percent) {
  Histogram histogram;
  for (int i = 1; i <= 100000; i++) histogram.add(std::chrono::microseconds(i));
  const auto ms = [&](double share) {
    return std::chrono::duration<double, std::milli>(histogram.percentile(share)).count();
  };
  EXPECT_NEAR(ms(0.5), 50, 1);
  EXPECT_NEAR(ms(0.99), 99, 2);
  EXPECT_EQ(histogram.largest(), std::chrono::milliseconds(100));
  EXPECT_LE(histogram.percentile(1), histogram.largest());
}

TEST(DumpRecord, decodes_a_committed_offset) {
  // __consumer_offsets: key type 1 (group, topic, partition), value version 3.
  const auto bytes = [](std::initializer_list<int> values) {
    Bytes out;
    for (const int value : values) out.push_back(static_cast<std::byte>(value));
    return out;
  };
  const auto key = bytes({0, 1, 0, 1, 'g', 0, 1, 't', 0, 0, 0, 2});
  const auto value =
      bytes({0, 3, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 5});
  record::RecordView record;
  record.offset = Offset(1);
  record.key = key;
  record.value = value;
  const auto text = dump_record(RecordKind::group, record);
  EXPECT_NE(text.find("\"type\":\"OffsetCommitKey\""), std::string::npos) << text;
  EXPECT_NE(text.find("\"Group\":\"g\""), std::string::npos) << text;
  EXPECT_NE(text.find("\"Offset\":9"), std::string::npos) << text;
  EXPECT_NE(dump_record(RecordKind::plain, record).find("key \""), std::string::npos);
}

}  // namespace
}  // namespace cairn::cli
