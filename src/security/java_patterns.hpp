// SPDX-License-Identifier: Apache-2.0
// Java's regular expressions and replacement texts, for the rules that map names to principals.
// PCRE2 does the matching, within limits: clients choose the names that are matched. Syntax that
// PCRE2 would read differently is translated or rejected. Used inside this module only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/result.hpp>
#include <cairn/security/principal_rules.hpp>

struct pcre2_real_code_8;

namespace cairn::security {

enum class Matches : unsigned char { first, all };
enum class CaseFolding : unsigned char { as_in_pcre2, ascii_only };
/// What $3 means in a replacement if the pattern has groups, but fewer than three.
enum class MissingGroup : unsigned char { is_error, is_literal };

/// Immutable, so threads may share one. Both functions return nothing if the text is not UTF-8,
/// exceeds the match limits or might match differently in Java; the caller must then reject the
/// name, not try the next rule.
class JavaPattern {
 public:
  /// Fails if the pattern is invalid or uses unsupported syntax.
  static Result<std::shared_ptr<const JavaPattern>> compile(std::string_view text);
  JavaPattern(pcre2_real_code_8* code, CaseFolding folding) : code_(code), folding_(folding) {}
  JavaPattern(const JavaPattern&) = delete;
  JavaPattern& operator=(const JavaPattern&) = delete;
  ~JavaPattern();

  /// As Matcher.matches().
  std::optional<bool> matches(std::string_view text) const;
  /// As replaceFirst() and replaceAll(). Nothing also if the replacement names a missing group.
  std::optional<std::string> replace(std::string_view text, std::string_view replacement,
                                     Matches which, MissingGroup missing) const;

 private:
  bool differs_from_java_on(std::string_view text) const;

  pcre2_real_code_8* code_;
  CaseFolding folding_;
};

}  // namespace cairn::security
