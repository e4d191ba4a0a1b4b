// SPDX-License-Identifier: Apache-2.0
// Upper and lower case: of ASCII for keys and keywords, and of Unicode for principals, as Java's
// toLowerCase() and toUpperCase() with Locale.ENGLISH. Used inside this module only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <cairn/security/principal_rules.hpp>

namespace cairn::security {

std::string ascii_lower(std::string_view text);

/// Consumes a leading L or U from the rest of a rule, if present.
LetterCase take_case(std::string_view& rest);
/// Nothing where the result could differ from Java's: ACLs would then miss the principal.
std::optional<std::string> in_case(std::string_view text, LetterCase letters);

}  // namespace cairn::security
