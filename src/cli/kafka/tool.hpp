// SPDX-License-Identifier: Apache-2.0
// Kafka's command-line tools, answered by `cairn` when it is called by their names: which there
// are, what each takes, and how one is run. Exit codes are Kafka's: 0 done, 1 anything else. Each
// tool has a file of its own; tool_list.cpp names them all. Owner: none, they are constants.
#pragma once

#include <cairn/client/admin.hpp>

#include "core/cli.hpp"
#include "options.hpp"

namespace cairn::cli::kafka {

struct Tool {
  std::string_view name;           // "kafka-topics"
  std::string_view what;           // "creates, lists, ..."
  std::string_view instead;        // the command of cairn's own that comes nearest
  std::string_view commands = {};  // "format|info": its first word; empty: it has none
  std::span<const Option> options = {};
  std::string_view main_class = {};  // Kafka's, without its package
  /// Why the options make no sense together; empty: they do.
  std::string (*check)(const Given& given) = nullptr;
  /// One of these does it; none: cairn does not have the tool yet.
  runtime::Task<int> (*run)(Session& session, Given given) = nullptr;
  /// With a cluster that has answered.
  runtime::Task<int> (*ask)(Session& session, client::Admin& admin, Given given) = nullptr;
  /// With all that it was given: it is but another way to call others.
  int (*relay)(const std::vector<std::string>& arguments, Machine& machine) = nullptr;
  bool awaits_broker = true;  // false: it fails at once where no broker answers

  bool exists() const { return run != nullptr || ask != nullptr || relay != nullptr; }
};

/// All of them, in order of name.
std::span<const Tool* const> tools();
/// The tool of that name, with or without ".sh", at any path; null if there is none.
const Tool* tool_named(std::string_view word);

int run_tool(const Tool& tool, const std::vector<std::string>& arguments, Machine& machine);

}  // namespace cairn::cli::kafka
