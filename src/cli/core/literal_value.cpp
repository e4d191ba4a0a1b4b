// SPDX-License-Identifier: Apache-2.0
#include "literal_value.hpp"

#include <CLI/CLI.hpp>

namespace cairn::cli {

namespace {

/// Newer versions of CLI11 split `[a,b]` for every repeatable option, and read `[[aa]]` as `[a]`.
bool halves_doubled_values() {
  CLI::App probe;
  return probe.add_option("value")->add_result("[[]]")->results() == CLI::results_t{"[]"};
}

}  // namespace

std::string literal_value(std::string_view value) {
  if (!value.starts_with('[') || !value.ends_with(']') || !halves_doubled_values())
    return std::string(value);
  std::string doubled;
  for (const char character : value) doubled.append(2, character);
  return doubled;
}

}  // namespace cairn::cli
