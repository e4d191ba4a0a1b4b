// SPDX-License-Identifier: Apache-2.0
// kafka-run-class and cub, which scripts use to call other tools.
#include <algorithm>

#include <fmt/format.h>

#include "clients.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

namespace {

/// kafka-run-class kafka.tools.GetOffsetShell ...
int run_class(const std::vector<std::string>& arguments, Machine& machine) {
  if (arguments.empty()) return complain("USAGE: kafka-run-class classname [opts]");
  const std::string_view name = arguments.front();
  const auto meant = [&](const Tool* tool) {
    return !tool->main_class.empty() &&
           name.substr(name.rfind('.') + 1) == tool->main_class;  // npos + 1 is 0
  };
  const auto found = std::ranges::find_if(tools(), meant);
  if (found == tools().end()) {
    return complain(fmt::format(
        "{}: cairn has no classes of Java; `cairn kafka-tools` shows the tools it has", name));
  }
  return run_tool(**found, {arguments.begin() + 1, arguments.end()}, machine);
}

/// cub kafka-ready -b HOST:PORT COUNT SECONDS
int run_cub(const std::vector<std::string>& arguments, Machine& machine) {
  if (arguments.empty() || arguments.front() != kafka_ready_tool.name) {
    return complain("cub: cairn has `cub kafka-ready -b HOST:PORT COUNT SECONDS` of it");
  }
  return run_tool(kafka_ready_tool, {arguments.begin() + 1, arguments.end()}, machine);
}

}  // namespace

const Tool run_class_tool{.name = "kafka-run-class",
                          .what = "runs a tool by the name of its class",
                          .instead = "cairn kafka-tools",
                          .relay = run_class};

const Tool cub_tool{.name = "cub",
                    .what = "waits for brokers, as in Confluent's images",
                    .instead = "cairn cluster health --wait SECONDS",
                    .relay = run_cub};

}  // namespace cairn::cli::kafka
