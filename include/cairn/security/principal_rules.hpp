// SPDX-License-Identifier: Apache-2.0
// ssl.principal.mapping.rules: maps a certificate's subject to a user name. A list of DEFAULT (the
// unchanged subject) and RULE:PATTERN/REPLACEMENT/, optionally followed by L or U for lower or
// upper case. The first rule whose pattern matches the whole subject applies. As in Kafka,
// replacement follows Java's replaceAll(). A pure value type.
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
  /// Fails if a rule is malformed.
  static Result<PrincipalRules> parse(std::string_view text);

  /// The principal's name without "User:"; nullopt if no rule matches.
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
