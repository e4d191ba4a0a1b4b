// SPDX-License-Identifier: Apache-2.0
// Parses a command line as Kafka's tools do: `--name value`, `--name=value`, `-name value` and `-n
// value`. An option that takes a value consumes the next word, even if it begins with a dash.
// Positional arguments are collected separately. Pure. Owner: the tool that was called.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>

namespace cairn::cli::kafka {

enum class Takes : std::uint8_t {
  nothing,
  text,
  texts,    // repeatable
  many,     // the words up to the next option
  integer,  // 32 bits
  number,   // 64 bits
  maybe,    // an optional value
};

struct Option {
  std::string_view name;
  Takes takes = Takes::nothing;
  std::string_view what = {};
  char letter = 0;
  std::string_view meant = {};  // for an alias, the option that it refers to
};

constexpr Option other_name(std::string_view name, std::string_view meant) {
  return {.name = name, .takes = Takes::nothing, .what = "", .letter = 0, .meant = meant};
}

class Given {
 public:
  /// Errors use the wording of Kafka's tools.
  static Result<Given> read(std::span<const Option> options,
                            std::span<const std::string> arguments);

  bool has(std::string_view name) const { return values_.contains(name); }
  std::string text(std::string_view name, std::string_view otherwise = "") const;
  std::vector<std::string> texts(std::string_view name) const;
  std::optional<std::int64_t> number(std::string_view name) const;
  /// The names of the given options, in command-line order.
  const std::vector<std::string>& order() const { return order_; }
  /// The positional arguments.
  const std::vector<std::string>& words() const { return words_; }

 private:
  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  std::vector<std::string> order_;
  std::vector<std::string> words_;
};

/// Validates combinations of options, and keeps the first error.
class Rules {
 public:
  explicit Rules(const Given& given) : given_(given) {}

  Rules& needs(std::string_view name);
  /// If `name` is given, none of `others` may be.
  Rules& excludes(std::string_view name, std::initializer_list<std::string_view> others);
  Rules& demand(bool holds, std::string_view complaint);
  /// Empty if all rules hold.
  const std::string& complaint() const { return complaint_; }

 private:
  const Given& given_;
  std::string complaint_;
};

/// Splits the text, trims each piece and drops empty pieces.
std::vector<std::string> split(std::string_view text, char separator);

}  // namespace cairn::cli::kafka
