// SPDX-License-Identifier: Apache-2.0
#include "tool.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "clients.hpp"
#include "core/output.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr std::string_view kafka_version = "4.4.0";

std::string as_written(const Option& option) {
  std::string out = fmt::format("--{}", option.name);
  if (option.letter != 0) out += fmt::format(", -{}", option.letter);
  if (option.takes == Takes::integer || option.takes == Takes::number) return out + " <Number>";
  if (option.takes == Takes::maybe) return out + " [String]";
  return option.takes == Takes::nothing ? out : out + " <String>";
}

std::string help_of(const Tool& tool) {
  std::string out = fmt::format("{} {}\n", tool.name, tool.what);
  if (!tool.commands.empty()) {
    out += fmt::format("Usage: {} {{{}}} [option]...\n", tool.name, tool.commands);
  }
  Table table({"Option", "Description"});
  for (const Option& option : tool.options) {
    table.add({as_written(option), option.meant.empty()
                                       ? std::string(option.what)
                                       : fmt::format("Alias of --{}", option.meant)});
  }
  table.add({"--help", "Print this help"});
  table.add({"--version", "Print the Kafka version that this tool is compatible with"});
  return out + table.text() + fmt::format("Equivalent cairn command: {}\n", tool.instead);
}

/// Kafka's tools with subcommands print help on standard output and exit with 0. The others use
/// standard error and exit with 1.
int print_help(const Tool& tool) {
  if (tool.commands.empty()) return complain(help_of(tool));
  say("{}", help_of(tool));
  return 0;
}

bool is_one_of(std::string_view word, std::string_view words) {
  const std::vector<std::string> all = split(words, '|');
  return std::ranges::find(all, word) != all.end();
}

std::string complaint_about(const Tool& tool, const Given& given) {
  if (!tool.commands.empty()) {
    if (given.words().empty()) return fmt::format("which of {}?", tool.commands);
    if (!is_one_of(given.words().front(), tool.commands)) {
      return fmt::format("invalid choice: '{}' (choose from {})", given.words().front(),
                         tool.commands);
    }
  }
  return tool.check ? tool.check(given) : "";
}

/// Runs the tool with an Admin configured by --bootstrap-server and --command-config.
Task<int> run_with_admin(const Tool& tool, Session& session, Given given) {
  Properties over;
  const auto servers = given.text("bootstrap-server", given.text("bootstrap-controller"));
  if (!servers.empty()) over["bootstrap.servers"] = servers;
  if (given.has("timeout")) over["default.api.timeout.ms"] = given.text("timeout");
  const auto properties =
      co_await load_properties(session, given.text("command-config"), std::move(over));
  if (!properties) co_return complain(properties.error());
  const auto options = co_await client_options(session, *properties);
  if (!options) co_return complain(options.error());
  const auto timeout = tool.awaits_broker ? std::nullopt : std::optional(Duration::zero());
  if (const auto reached = co_await await_broker(session, *options, timeout); !reached) {
    if (reached.error().code == ErrorCode::sasl_authentication_failed) {
      co_return complain(reached.error());
    }
    co_return complain(
        fmt::format("Timed out waiting for a node assignment: no broker answers at {}: {}",
                    properties->at("bootstrap.servers"), reached.error().message()));
  }
  client::Admin admin(session.shard, session.network, *options);
  const int code = co_await tool.run_with_admin(session, admin, std::move(given));
  co_await admin.stop();
  co_return code;
}

}  // namespace

const Tool* tool_named(std::string_view word) {
  word.remove_prefix(word.rfind('/') + 1);  // npos + 1 is 0
  if (word.ends_with(".sh")) word.remove_suffix(3);
  const auto found = std::ranges::find(tools(), word, [](const Tool* tool) { return tool->name; });
  return found == tools().end() ? nullptr : *found;
}

int run_tool(const Tool& tool, const std::vector<std::string>& arguments, Machine& machine) {
  if (!tool.exists()) {
    return complain(
        fmt::format("{} {}; cairn does not have it yet. {}", tool.name, tool.what, tool.instead));
  }
  if (tool.relay) return tool.relay(arguments, machine);
  std::vector<Option> options(tool.options.begin(), tool.options.end());
  options.push_back({"help", Takes::nothing, "", 'h'});
  options.push_back({"version"});
  const auto given = Given::read(options, arguments);
  const std::string hint = fmt::format("See {} --help.", tool.name);
  if (!given) return complain(fmt::format("{}\n{}", given.error().message(), hint));
  if (given->has("help") || arguments.empty()) return print_help(tool);
  if (given->has("version")) {
    say("{}\n", kafka_version);
    return 0;
  }
  const std::string complaint = complaint_about(tool, *given);
  if (!complaint.empty()) return complain(fmt::format("{}\n{}", complaint, hint));
  machine.log_to_stderr(logging::Level::warn);
  const int code = machine.run([&](Session& session) {
    session.judges_signals = true;
    return tool.run ? tool.run(session, *given) : run_with_admin(tool, session, *given);
  });
  constexpr int by_signal = 128;  // as Java exits
  return machine.received_signal() == 0 ? code : by_signal + machine.received_signal();
}

}  // namespace cairn::cli::kafka
