// SPDX-License-Identifier: Apache-2.0
// Computes the completions at the cursor from the command-line declaration: fixed words, and the
// kind of names to look up in the cluster. An option that was given is not offered again, and only
// values are offered where a value is expected. Pure. Owner: the completion command.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>

namespace cairn::cli {

struct Candidate {
  std::string text;
  std::string what = {};

  bool operator==(const Candidate&) const = default;
};

struct CompletionPlace {
  enum class Names : std::uint8_t { none, topics, groups, transactions, brokers, files };

  std::vector<Candidate> words;  // candidates that start with `begun`
  Names names = Names::none;     // further candidates to look up
  std::string begun;             // the partial word at the cursor
  std::string bootstrap;         // --bootstrap in the line, or empty
  std::string profile;           // --profile in the line, or empty
};

/// `line` ends at the cursor and begins with the program's name.
CompletionPlace place_in(const CLI::App& app, std::string_view line);

}  // namespace cairn::cli
