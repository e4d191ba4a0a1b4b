// SPDX-License-Identifier: Apache-2.0
// The command line of one of Kafka's tools, read as those tools read it: `--name value`,
// `--name=value`, `-name value`, `-n value`. An option that takes a value takes the next word,
// whatever it looks like; words that belong to no option are kept aside. Pure. Owner: the tool that
// was called.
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
  texts,    // the option may be given again
  many,     // the words up to the next option
  integer,  // of 32 bits
  number,   // of 64 bits
  maybe,    // a text, or nothing
};

struct Option {
  std::string_view name;
  Takes takes = Takes::nothing;
  std::string_view what = {};
  char letter = 0;
  std::string_view meant = {};  // the option that this is another name of
};

constexpr Option other_name(std::string_view name, std::string_view meant) {
  return {.name = name, .takes = Takes::nothing, .what = "", .letter = 0, .meant = meant};
}

class Given {
 public:
  /// Else what is wrong, in the words that Kafka's tools have for it.
  static Result<Given> read(std::span<const Option> options,
                            std::span<const std::string> arguments);

  bool has(std::string_view name) const { return values_.contains(name); }
  std::string text(std::string_view name, std::string_view otherwise = "") const;
  std::vector<std::string> texts(std::string_view name) const;
  std::optional<std::int64_t> number(std::string_view name) const;
  /// The names of all options, in the order in which they came.
  const std::vector<std::string>& order() const { return order_; }
  /// Those of no option.
  const std::vector<std::string>& words() const { return words_; }

 private:
  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  std::vector<std::string> order_;
  std::vector<std::string> words_;
};

/// Which options go together; keeps the first complaint.
class Rules {
 public:
  explicit Rules(const Given& given) : given_(given) {}

  Rules& needs(std::string_view name);
  /// If it is given, none of the others may be.
  Rules& excludes(std::string_view name, std::initializer_list<std::string_view> others);
  Rules& demand(bool holds, std::string_view complaint);
  /// Empty if all is well.
  const std::string& complaint() const { return complaint_; }

 private:
  const Given& given_;
  std::string complaint_;
};

/// A whole number as Java reads it: a plus is allowed.
std::optional<std::int64_t> read_number(std::string_view text);
/// "a, b,c" in pieces, without blanks around them; empty ones are left out.
std::vector<std::string> split(std::string_view text, char separator);
std::string_view trimmed(std::string_view text);

}  // namespace cairn::cli::kafka
