// SPDX-License-Identifier: Apache-2.0
// What all commands share: the global options, and how a command puts itself into the command line.
// Each add_… declares one group of commands; a parsed command leaves its coroutine in `chosen`.
// Owner: run(), for the length of the process.
#pragma once

#include <CLI/CLI.hpp>

#include <cairn/client/admin.hpp>

#include "cli.hpp"

namespace cairn::cli {

struct Globals {
  std::string bootstrap = "127.0.0.1:9092";
  std::string client_id = "cairn-cli";  // unless the properties have one
  std::string client_properties;  // a file that says how to connect; empty: plain text, no login
  std::vector<std::string> more_properties;                    // key=value, over those of the file
  transport::ConnectionSecurity security;                      // what they say
  std::map<std::string, std::string, std::less<>> properties;  // the others that take effect
  std::map<std::string, std::string, std::less<>> registry_properties;  // without their prefix
  std::string profile;  // whose file `client_properties` is; empty if none applies
  bool has_bootstrap_variable = false;
  bool has_bootstrap_option = false;
  bool has_properties_option = false;  // --command-config
  bool json = false;
  bool verbose = false;
  double timeout_seconds = 15;
  bool has_timeout = false;  // the user has set it
  bool deletes = false;      // the command cannot be undone
  bool errors_go_to_terminal = false;
  bool was_reached = false;       // a broker answered at `bootstrap` before the command began
  bool asks_controllers = false;  // the command works at a controller's address, too

  /// REQUIRES: `bootstrap` can be parsed.
  client::ClientOptions client_options() const;
};

struct Program {
  explicit Program(Machine& machine) : machine(machine) {}
  Machine& machine;
  Globals globals;
  Command chosen;
  std::string refusal;           // why the chosen command makes no sense, known before it runs
  bool needs_cluster = true;     // false: the command works offline
  bool awaits_cluster = false;   // the command itself waits for one that is not there yet
  bool explains_itself = false;  // the command says soon what keeps it waiting
};

/// A command with a description and an example; `--json` is added to those that list something.
CLI::App* add_command(CLI::App& under, const std::string& name, const std::string& what,
                      const std::string& example);
void add_json(CLI::App& command, Program& program);

/// A command lists the administrative clients that it needs, such as client::Admin, as parameters.
template <class Arguments, class... Clients>
using Action = runtime::Task<int> (*)(Session&, Globals, Arguments, Clients&...);
struct NoArguments {};

/// Creates the action's clients, and stops them when it has ended. `action` is not a function
/// pointer, because g++ 14 crashes on one in a coroutine if `Arguments` has internal linkage.
template <class Arguments, class... Clients>
runtime::Task<int> run_action(
    Session& session, Globals globals, Arguments arguments,
    std::function<runtime::Task<int>(Session&, Globals, Arguments, Clients&...)> action) {
  const std::tuple<std::unique_ptr<Clients>...> clients{
      std::make_unique<Clients>(session.shard, session.network, globals.client_options())...};
  const auto start = [&](const auto&... each) {
    return action(session, std::move(globals), std::move(arguments), *each...);
  };
  const int code = co_await std::apply(start, clients);
  std::vector<runtime::Task<>> stops;
  std::apply([&](const auto&... each) { (stops.push_back(each->stop()), ...); }, clients);
  for (runtime::Task<>& stop : stops) co_await std::move(stop);
  co_return code;
}

/// What the command does if it is the one that was given. `check` throws what CLI11 does where its
/// arguments make no sense together.
template <class Arguments, class... Clients>
void choose(CLI::App& command, Program& program, std::shared_ptr<Arguments> arguments,
            Action<Arguments, Clients...> action,
            std::type_identity_t<std::function<void(const Arguments&)>> check = {}) {
  command.callback([&program, arguments, action, check] {
    if (check) check(*arguments);
    program.chosen = [&program, arguments, action](Session& session) {
      return run_action(session, program.globals, *arguments, std::function(action));
    };
  });
}

/// The whole command line.
void declare(CLI::App& app, Program& program);
void add_topic(CLI::App& app, Program& program);
void add_produce(CLI::App& app, Program& program);
void add_consume(CLI::App& app, Program& program);
void add_group(CLI::App& app, Program& program);
void add_transaction(CLI::App& app, Program& program);
void add_config(CLI::App& app, Program& program);
void add_acl(CLI::App& app, Program& program);
void add_user(CLI::App& app, Program& program);
void add_quota(CLI::App& app, Program& program);
void add_token(CLI::App& app, Program& program);
void add_certificate(CLI::App& app, Program& program);
void add_cluster(CLI::App& app, Program& program);
void add_why(CLI::App& app, Program& program);
void add_feature(CLI::App& app, Program& program);
void add_backup(CLI::App& app, Program& program);
void add_restore(CLI::App& app, Program& program);
void add_tiering(CLI::App& app, Program& program);
void add_migrate(CLI::App& app, Program& program);
void add_local(CLI::App& app, Program& program);
void add_profile(CLI::App& app, Program& program);
void add_log(CLI::App& app, Program& program);
void add_perf(CLI::App& app, Program& program);
void add_completion(CLI::App& app, Program& program);
void add_kafka_tools(CLI::App& app, Program& program);

/// At most what requests can say, 24 days: people may write more than a Duration holds.
Duration duration_of(double seconds);

/// Checks of numbers for CLI11, whose own name the largest number there is.
std::string not_negative(const std::string& text);
std::string positive(const std::string& text);
/// That of settings.
std::string key_value(const std::string& text);

/// REQUIRES: each is key_value.
client::Configs read_configs(const std::vector<std::string>& texts);

/// Returns once the topic is known with its leaders. Fails if after a second there is none: brokers
/// may be late to learn of a new one. unknown_topic_or_partition.
runtime::Task<Result<>> find_topic(client::Cluster& cluster, std::string name);

/// "failed to <doing>: <CODE> (<why>)" on standard error, with what can be done; returns 1.
int report(const Globals& globals, const std::string& doing, const Error& error);
/// The same with words from the broker.
int report(const std::string& doing, ErrorCode code, const std::string& why);
/// A wrong argument: returns 2.
int refuse(const std::string& why);
/// Asked to end before it could do what it is for: returns 1.
int report_stopped(const char* before);
/// Output that could not be written: returns 1.
int report_lost_output(const char* why);
/// The reader of the output has ended first: returns 1. A terminal gets no message, as for `|
/// head`.
int report_closed_output(bool errors_go_to_terminal);
/// A signal or a closed output has ended a read before its end: returns 1.
int report_unfinished_read(const Session& session, const Globals& globals);
/// Without the leading zeros with which CLI11 would read a number as octal.
std::string as_decimal(std::string number);

}  // namespace cairn::cli
