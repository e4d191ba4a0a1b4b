// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/security/principal_rules.hpp>

#include "java_patterns.hpp"
#include "letter_case.hpp"

namespace cairn::security {
namespace {

constexpr std::string_view between_rules = " \t\r\n,";

/// Consumes the text up to and including the next unescaped '/'; nullopt if there is none.
std::optional<std::string_view> take_field(std::string_view& rest) {
  for (std::size_t at = 0; at < rest.size(); ++at) {
    if (rest[at] == '\\') {
      ++at;
    } else if (rest[at] == '/') {
      const std::string_view field = rest.substr(0, at);
      rest.remove_prefix(at + 1);
      return field;
    }
  }
  return std::nullopt;
}

}  // namespace

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  PrincipalRules rules;
  std::string_view rest = text;
  for (;;) {
    rest.remove_prefix(std::min(rest.find_first_not_of(between_rules), rest.size()));
    if (rest.empty()) return rules;
    if (rest.starts_with("DEFAULT")) {
      rules.rules_.emplace_back();
      rest.remove_prefix(std::string_view("DEFAULT").size());
    } else if (rest.starts_with("RULE:")) {
      rest.remove_prefix(std::string_view("RULE:").size());
      const auto pattern = take_field(rest);
      const auto replacement = pattern ? take_field(rest) : std::nullopt;
      if (!replacement) return invalid("a rule must have the form RULE:PATTERN/REPLACEMENT/");
      TRY(auto compiled, JavaPattern::compile(*pattern));
      rules.rules_.push_back({std::move(compiled), std::string(*replacement), take_case(rest)});
    } else {
      return invalid(fmt::format("'{}' must begin with DEFAULT or RULE:", rest));
    }
    // Kafka silently drops a rule that a line break without a comma follows.
    const std::string_view gap = rest.substr(0, rest.find_first_not_of(between_rules));
    const bool is_on_one_line = !gap.empty() && gap.find_first_of("\r\n") == gap.npos;
    const bool separated = gap == rest || gap.contains(',') || is_on_one_line;
    if (!separated) return invalid(fmt::format("a comma is missing before '{}'", rest));
  }
}

std::optional<std::string> PrincipalRules::name_of(std::string_view subject) const {
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return std::string(subject);
    const std::optional<bool> fits = rule.pattern->matches(subject);
    if (fits == false) continue;
    const auto name = fits ? rule.pattern->replace(subject, rule.replacement, Matches::all,
                                                   MissingGroup::is_literal)
                           : std::nullopt;
    return name ? in_case(*name, rule.letters) : std::nullopt;
  }
  return std::nullopt;
}

}  // namespace cairn::security
