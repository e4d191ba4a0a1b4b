// SPDX-License-Identifier: Apache-2.0
#include "cli.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>

#include <fmt/format.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/version.hpp>
#include <cairn/setup/help.hpp>

#include "aliases.hpp"
#include "client_properties.hpp"
#include "completion.hpp"
#include "diagnosis.hpp"
#include "kafka/clients.hpp"
#include "kafka/tool.hpp"
#include "literal_value.hpp"
#include "mistake.hpp"
#include "output.hpp"
#include "profiles.hpp"
#include "program.hpp"

namespace cairn::cli {

client::ClientOptions Globals::client_options() const {
  client::ClientOptions options;
  auto addresses = client::parse_bootstrap(bootstrap);
  ASSERT(addresses, "run() refuses others");
  options.bootstrap = *std::move(addresses);
  options.client_id = client_id;
  options.security = security;
  options.api_timeout = duration_of(timeout_seconds);
  options = kafka::tuned_options(properties, options).value_or(options);  // run() has checked them
  options.request_timeout = std::min<Duration>(options.request_timeout, options.api_timeout);
  return options;
}

CLI::App* add_command(CLI::App& under, const std::string& name, const std::string& what,
                      const std::string& example) {
  auto* command = under.add_subcommand(name, what);
  command->footer("Example:\n  " + example +
                  "\n\nRun `cairn --help` for the global options, such as --bootstrap.");
  return command;
}

void add_json(CLI::App& command, Program& program) {
  command.add_flag("--json", program.globals.json, "Print the output as JSON");
}

Duration duration_of(double seconds) {
  constexpr std::chrono::milliseconds longest(std::numeric_limits<std::int32_t>::max());
  const std::chrono::duration<double> meant(seconds);
  return meant < longest ? std::chrono::duration_cast<Duration>(meant) : longest;
}

std::string not_negative(const std::string& text) {
  double number = 0;
  const bool good = CLI::detail::lexical_cast(text, number) && number >= 0;
  return good ? "" : fmt::format("expected a non-negative number, found {}", text);
}

std::string positive(const std::string& text) {
  double number = 0;
  const bool good = CLI::detail::lexical_cast(text, number) && number > 0;
  return good ? "" : fmt::format("expected a positive number, found {}", text);
}

std::string key_value(const std::string& text) {
  const auto equals = text.find('=');
  const bool good = equals != std::string::npos && equals > 0;
  return good ? "" : fmt::format("expected key=value, found '{}'", text);
}

int report(const Globals& globals, const std::string& doing, const Error& error) {
  report(doing, error.code, error.message());
  using enum ErrorCode;
  if (error.code == network_exception || error.code == request_timed_out) {
    if (globals.was_reached) {  // so another broker or the controllers failed
      fmt::print(stderr, "  Run `cairn doctor` to find the cause.\n");
    } else if (!globals.profile.empty() && !globals.has_bootstrap_option) {
      fmt::print(
          stderr,
          "  Check that a broker is running at {}, the address of the profile {}; see `cairn "
          "profile list`.\n",
          globals.bootstrap, globals.profile);
    } else {
      fmt::print(stderr,
                 "  Check that a broker is running at {}, or set another address with --bootstrap "
                 "or CAIRN_BOOTSTRAP.\n",
                 globals.bootstrap);
    }
  } else if (error.code == broker_not_available) {
    fmt::print(stderr, "  Run `cairn cluster info` to see the registered brokers.\n");
  } else if (error.code == unknown_topic_or_partition) {
    fmt::print(stderr, "  Run `cairn topic list` to see the existing topics.\n");
  } else if (error.code == coordinator_not_available) {
    fmt::print(
        stderr,
        "  Check that the number of live brokers is at least offsets.topic.replication.factor (for "
        "transactions, transaction.state.log.replication.factor).\n");
  }
  return 1;
}

int report(const std::string& doing, ErrorCode code, const std::string& why) {
  std::fflush(stdout);
  fmt::print(stderr, "cairn: failed to {}: {}{}{}\n", doing, to_string(code),
             why.empty() ? "" : ": ", why);
  return 1;
}

int refuse(const std::string& why) {
  fmt::print(stderr, "cairn: {}\n", why);
  return 2;
}

client::Configs read_configs(const std::vector<std::string>& texts) {
  client::Configs configs;
  for (const auto& text : texts) {
    const auto equals = text.find('=');
    configs[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return configs;
}

runtime::Task<Result<>> find_topic(client::Cluster& cluster, std::string name) {
  const Instant deadline = cluster.api_deadline();
  const Instant first_deadline =
      std::min<Instant>(deadline, cluster.now() + std::chrono::seconds(1));
  const auto found = co_await cluster.await_topic(name, first_deadline);
  const ErrorCode code = code_of(found);
  if (code == ErrorCode::unknown_topic_or_partition || !is_retriable(code)) co_return found;
  co_return co_await cluster.await_topic(name, deadline);  // slow brokers, or a leader election
}

int report_stopped(const char* before) {
  fmt::print(stderr, "cairn: stopped before {}\n", before);
  return 1;
}

int report_lost_output(const char* why) {
  fmt::print(stderr, "cairn: cannot write the output: {}\n", why);
  return 1;
}

int report_closed_output(bool errors_go_to_terminal) {
  return errors_go_to_terminal ? 1 : report_lost_output("its reader has ended");
}

int report_unfinished_read(const Session& session, const Globals& globals) {
  if (!session.stop.is_set()) return report_closed_output(globals.errors_go_to_terminal);
  return report_stopped("the end was reached, so the output is incomplete");
}

std::string as_decimal(std::string number) {
  const std::size_t first = std::min(number.find_first_not_of(" \t+-"), number.size());
  std::size_t end = first;
  while (end + 1 < number.size() && number[end] == '0' &&
         std::isdigit(static_cast<unsigned char>(number[end + 1])) != 0)
    ++end;
  return number.erase(first, end - first);
}

namespace {

bool is_controller(const transport::Peer& peer) {
  using enum protocol::ApiKey;
  return !peer.advertised().contains(metadata) && peer.advertised().contains(vote);
}

runtime::Task<int> run_with_properties(Session& session, const CLI::App& app, Globals& globals,
                                       Command command) {
  const Result<> loaded = co_await load_client_properties(session, app, globals);
  if (!loaded) co_return refuse(loaded.error().message());
  co_return co_await command(session);
}

/// A profile or a variable may have chosen another cluster than the user believes.
void name_cluster(const Globals& globals) {
  const bool is_of_profile = !globals.profile.empty() && !globals.has_bootstrap_option;
  fmt::print(stderr, "cairn: using the cluster at {}{}\n", printable(globals.bootstrap),
             is_of_profile ? fmt::format(" (profile {})", globals.profile) : "");
}

bool is_deletion(const CLI::App& app) {
  constexpr std::string_view names[] = {
      "abort", "decommission",      "delete", "downgrade", "elect", "expire", "remove",
      "reset", "remove-controller", "trim",   "unregister"};
  const auto chosen = app.get_subcommands();
  return chosen.empty() ? std::ranges::count(names, app.get_name()) > 0
                        : is_deletion(*chosen.front());
}

/// Fails fast if no bootstrap broker responds; the command itself would retry until its timeout.
runtime::Task<int> run_with_cluster(Session& session, Globals& globals, Command command) {
  client::Cluster cluster(session.shard, session.network, globals.client_options());
  const auto reached = co_await cluster.any_peer(cluster.api_deadline());
  if (reached && is_controller(**reached) && !globals.asks_controllers) {
    const int code = co_await refuse_controller(session, *reached);
    co_await cluster.stop();
    co_return code;
  }
  Result<> admitted;
  if (reached && !is_controller(**reached)) admitted = co_await kafka::check_login(cluster);
  co_await cluster.stop();
  if (!admitted) co_return report(globals, "connect to the cluster", admitted.error());
  if (!reached && session.stop.is_set()) co_return report_stopped("any broker responded");
  if (!reached) co_return report(globals, "connect to the cluster", reached.error());
  globals.was_reached = true;
  if (globals.deletes) name_cluster(globals);
  co_return co_await command(session);
}

/// Commands that produce or consume report their own delays, or are expected to wait.
bool explains_itself(const CLI::App& app) {
  constexpr std::string_view names[] = {"produce", "consume", "perf"};
  const auto chosen = app.get_subcommands();
  return chosen.empty() || std::ranges::count(names, chosen.front()->get_name()) > 0;
}

/// Otherwise a repeatable option would also consume the following arguments, such as a topic name.
void take_one_value_each(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    if (option->nonpositional()) option->allow_extra_args(false);
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    take_one_value_each(*command);
  }
}

bool takes_integers(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return std::ranges::any_of(std::array{"INT", "UINT", "NODE", "PID"},
                             [&type](const char* name) { return type.starts_with(name); });
}

/// An empty value, as of an unset variable, would stand for 0 or for everything.
void reject_empty_values(CLI::App& app, std::string_view group) {
  const bool selects = group == "acl" || group == "quota" || group == "cluster" || group == "token";
  for (CLI::Option* option : app.get_options()) {
    const bool is_name = option->get_positional() && (group == "config" || group == "produce");
    if (option->get_items_expected_min() == 0) continue;
    const bool names_cluster = option->check_lname("command-config");
    if (!selects && !is_name && !names_cluster && !takes_integers(*option)) continue;
    option->check([](const std::string& value) { return value.empty() ? "it is empty" : ""; });
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
    reject_empty_values(*command, group.empty() ? command->get_name() : group);
}

/// CLI11 applies the transformation that was added last first, so every check sees the original.
void restore_original_values(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    if (takes_integers(*option)) option->transform(as_decimal);
    option->transform(original_value);
  }
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    restore_original_values(*command);
  }
}

}  // namespace

void declare(CLI::App& app, Program& program) {
  auto& globals = program.globals;
  app.require_subcommand(1);
  app.fallthrough();
  setup::set_help_layout(app);
  app.set_version_flag("--version", fmt::format("cairn {} (commit {})", version(), build_commit()));
  app.footer(
      "Start with:\n  cairn topic create orders --partitions 3\n"
      "  echo 'k1:first' | cairn produce orders --key-separator :\n"
      "  cairn consume orders --exit");
  app.add_option(
         "-b,--bootstrap", globals.bootstrap,
         "Bootstrap brokers, as host:port[,host:port...]; environment variable: CAIRN_BOOTSTRAP; "
         "without either, those of the current profile or of the running local cluster")
      ->capture_default_str();
  app.add_option("--command-config", globals.client_properties,
                 "Kafka client properties file; a property without effect is named in a warning; "
                 "environment variable: CAIRN_COMMAND_CONFIG");
  app.add_option("--profile", globals.profile,
                 "Use the cluster and credentials of this profile; environment variable: "
                 "CAIRN_PROFILE")
      ->check(check_profile_name)
      ->excludes("--command-config");
  app.add_option("-X,--command-property", globals.more_properties,
                 "Set a client property, as key=value; overrides --command-config; repeatable")
      ->check(key_value);
  app.add_option("--timeout", globals.timeout_seconds,
                 "Timeout of each operation, including retries, in seconds")
      ->check(positive)
      ->capture_default_str();
  app.add_flag("-v,--verbose", globals.verbose, "Print the client's debug log to standard error");
  add_topic(app, program);
  add_produce(app, program);
  add_consume(app, program);
  add_group(app, program);
  add_transaction(app, program);
  add_config(app, program);
  add_cluster(app, program);
  add_why(app, program);
  add_acl(app, program);
  add_user(app, program);
  add_quota(app, program);
  add_token(app, program);
  add_certificate(app, program);
  add_feature(app, program);
  add_backup(app, program);
  add_restore(app, program);
  add_tiering(app, program);
  add_migrate(app, program);
  add_local(app, program);
  add_profile(app, program);
  add_log(app, program);
  add_perf(app, program);
  add_completion(app, program);
  add_kafka_tools(app, program);
  add_other_names(app);
  take_one_value_each(app);
  reject_empty_values(app, "");
  restore_original_values(app);
}

namespace {

/// Runs a Kafka tool if the program name or the first argument names one; otherwise returns
/// nullopt.
std::optional<int> run_as_kafka(std::span<const char* const> words, Machine& machine) {
  for (std::size_t i = 0; i < std::min<std::size_t>(words.size(), 2); i++) {
    const kafka::Tool* tool = kafka::tool_named(words[i]);
    if (!tool) continue;
    return run_tool(*tool, {words.begin() + static_cast<std::ptrdiff_t>(i) + 1, words.end()},
                    machine);
  }
  return std::nullopt;
}

void add_options_with_values(const CLI::App& app, std::set<std::string, std::less<>>& names) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_items_expected_min() == 0) continue;
    for (const std::string& name : option->get_lnames()) names.insert("--" + name);
    for (const std::string& name : option->get_snames()) names.insert("-" + name);
  }
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    add_options_with_values(*command, names);
  }
}

/// `option` may end with its value, as `--key=VALUE` and `-kVALUE` do.
std::string with_literal_value(std::string_view option,
                               const std::set<std::string, std::less<>>& with_values) {
  const bool is_long = option.starts_with("--");
  const std::string_view name = option.substr(0, is_long ? option.find('=') : 2);
  if (name == option || !with_values.contains(name)) return std::string(option);
  const std::size_t value = name.size() + (is_long ? 1 : 0);
  return std::string(option.substr(0, value)) + literal_value(option.substr(value));
}

/// The arguments in the order that CLI11 expects. It would take the word after `--key=` as the
/// value, so such an option gets an empty word.
std::vector<std::string> reversed_words(const CLI::App& app, std::span<const char* const> argv) {
  std::set<std::string, std::less<>> with_values;
  add_options_with_values(app, with_values);
  std::vector<std::string> words;
  bool is_value = false, is_positional = false;
  std::size_t command = SIZE_MAX;
  for (const std::string_view word : argv.subspan(1)) {
    const bool is_option = !std::exchange(is_value, false) && !is_positional;
    if (is_option && !word.starts_with('-')) command = std::min(command, words.size());
    const std::string_view name = word.substr(0, word.size() - 1);
    if (is_option && word.starts_with("--") && word.ends_with('=') && with_values.contains(name)) {
      words.emplace_back(name);
      words.emplace_back();
      continue;
    }
    words.push_back(is_option && word.starts_with('-') ? with_literal_value(word, with_values)
                                                       : literal_value(word));
    is_value = is_option && with_values.contains(word);
    is_positional = is_positional || (is_option && word == "--");
  }
  rewrite_other_commands(words, command);
  std::ranges::reverse(words);
  return words;
}

int run_line(int argc, const char* const* argv, Machine& machine) {
  if (const auto done = run_as_kafka({argv, static_cast<std::size_t>(argc)}, machine)) return *done;
  Program program(machine);
  program.globals.errors_go_to_terminal = machine.errors_go_to_terminal();
  if (auto bootstrap = machine.variable("CAIRN_BOOTSTRAP")) {
    program.globals.bootstrap = *bootstrap;
    program.globals.has_bootstrap_variable = true;
  }
  if (auto file = machine.variable("CAIRN_COMMAND_CONFIG")) {
    program.globals.client_properties = *file;
  }
  CLI::App app("Command-line client for Cairn and Apache Kafka clusters.", "cairn");
  declare(app, program);
  if (argc == 3 && std::string_view(argv[1]) == "complete-line") {
    return complete_line(app, program, argv[2]);
  }
  try {
    app.parse(reversed_words(app, {argv, static_cast<std::size_t>(argc)}));
  } catch (const CLI::Success& early_exit) {  // for help or the version
    return app.exit(early_exit);
  } catch (const CLI::ParseError& error) {
    return answer_mistake(app, error);
  }
  machine.log_to_stderr(program.globals.verbose ? logging::Level::debug : logging::Level::warn);
  program.globals.has_timeout = app.count("--timeout") > 0;
  program.globals.has_bootstrap_option = app.count("--bootstrap") > 0;
  program.globals.has_properties_option = app.count("--command-config") > 0;
  program.globals.deletes = is_deletion(app);
  if (!program.refusal.empty()) return refuse(program.refusal);
  if (!program.chosen) return 0;
  if (!program.needs_cluster) return machine.run(program.chosen);
  const auto addresses = client::parse_bootstrap(program.globals.bootstrap);
  if (!addresses) return refuse(fmt::format("--bootstrap: {}", addresses.error().why));
  const auto run = [&](const Command& command) {
    return machine.run([&](Session& session) {
      return run_with_properties(session, app, program.globals, command);
    });
  };
  if (program.awaits_cluster) return run(program.chosen);
  const Command whole = [&program](Session& session) {
    return run_with_cluster(session, program.globals, program.chosen);
  };
  if (program.explains_itself || explains_itself(app)) return run(whole);
  return run([&](Session& session) { return run_and_explain(session, program.globals, whole); });
}

}  // namespace

int run(int argc, const char* const* argv, Machine& machine) {
  const int exit_code = run_line(argc, argv, machine);
  const int error = output_error();
  if (error == 0) return exit_code;
  if (error == EPIPE)
    return std::max(exit_code, report_closed_output(machine.errors_go_to_terminal()));
  return std::max(exit_code, report_lost_output(std::strerror(error)));
}

}  // namespace cairn::cli
