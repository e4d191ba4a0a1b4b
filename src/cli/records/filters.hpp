// SPDX-License-Identifier: Apache-2.0
// The options of `cairn consume` that select records by their content, as the console's search
// does. Values.
#pragma once

#include <CLI/CLI.hpp>

#include <cairn/schema/record_filter.hpp>

namespace cairn::cli {

/// A record must match all of them.
using RecordFilters = std::vector<schema::RecordFilter>;

struct FilterArguments {
  std::vector<std::string> anywhere, keys, values, headers, fields;
  bool are_regexes = false;

  void declare(CLI::App& command);
  /// The error names the option.
  Result<RecordFilters> filters() const;
};

bool matches_all(const RecordFilters& filters, const schema::SearchedRecord& record);

}  // namespace cairn::cli
