// SPDX-License-Identifier: Apache-2.0
// What may stand where a shell's cursor is, by the command line's own declaration: words that are
// fixed, and names that only the cluster knows. An option that was given is not offered again, and
// where a value is due nothing but values is. Pure. Owner: the completion command.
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

  std::vector<Candidate> words;  // all that begin as what is typed does
  Names names = Names::none;     // others to look up
  std::string begun;             // what is typed of the word
  std::string bootstrap;         // brokers named before; empty: none
};

/// `line` ends at the cursor and begins with the program's name.
CompletionPlace place_in(const CLI::App& app, std::string_view line);

}  // namespace cairn::cli
