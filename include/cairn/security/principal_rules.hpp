// SPDX-License-Identifier: Apache-2.0
// ssl.principal.mapping.rules: how the subject of a certificate becomes the name of a user. A list
// of DEFAULT (the subject as it is) and RULE:PATTERN/REPLACEMENT/ with an L or U behind it for
// lower and upper case; the first whose pattern fits the whole subject counts. As Kafka, which
// replaces by Java's replaceAll(). A value, pure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>

namespace cairn::security {

class JavaPattern;

enum class LetterCase : unsigned char { kept, lower, upper };

class PrincipalRules {
 public:
  /// Else what is wrong with them.
  static Result<PrincipalRules> parse(std::string_view text);

  /// The name behind "User:"; none if no rule fits.
  std::optional<std::string> name_of(std::string_view subject) const;

 private:
  struct Rule {
    std::shared_ptr<const JavaPattern> pattern;  // null: DEFAULT
    std::string replacement;
    LetterCase letters = LetterCase::kept;
  };

  std::vector<Rule> rules_;
};

}  // namespace cairn::security
