// SPDX-License-Identifier: Apache-2.0
// Kafka's command-line tools, which `cairn` emulates when it is called by their names. Exit codes
// are Kafka's: 0 for success, otherwise 1. Each tool has its own file, and tool_list.cpp lists
// them. Owner: none, they are constants.
#pragma once

#include <cairn/client/admin.hpp>

#include "core/cli.hpp"
#include "options.hpp"

namespace cairn::cli::kafka {

struct Tool {
  std::string_view name;           // "kafka-topics"
  std::string_view what;           // "creates, lists, ..."
  std::string_view instead;        // the closest native cairn command
  std::string_view commands = {};  // subcommands, such as "format|info"; may be empty
  std::span<const Option> options = {};
  std::string_view main_class = {};  // Kafka's class name, without the package
  /// Returns a usage error, or an empty string if the options are valid.
  std::string (*check)(const Given& given) = nullptr;
  /// An implemented tool sets one of `run`, `run_with_admin` and `relay`.
  runtime::Task<int> (*run)(Session& session, Given given) = nullptr;
  /// Called after a broker has responded.
  runtime::Task<int> (*run_with_admin)(Session& session, client::Admin& admin,
                                       Given given) = nullptr;
  /// Called with the unparsed arguments, for a tool that only invokes another program or tool.
  int (*relay)(const std::vector<std::string>& arguments, Machine& machine) = nullptr;
  bool awaits_broker = true;  // false: fail at once if no broker responds

  bool exists() const { return run != nullptr || run_with_admin != nullptr || relay != nullptr; }
};

/// All tools, sorted by name.
std::span<const Tool* const> tools();
/// The tool of that name, with or without ".sh", at any path; null if there is none.
const Tool* tool_named(std::string_view word);

int run_tool(const Tool& tool, const std::vector<std::string>& arguments, Machine& machine);

}  // namespace cairn::cli::kafka
