// SPDX-License-Identifier: Apache-2.0
// What rules for the names of users take from Java: its replacement texts and its case of ASCII
// letters, over RE2, whose time does not depend on what a stranger calls itself. Used inside this
// module alone.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include <re2/re2.h>

#include <cairn/security/principal_rules.hpp>

namespace cairn::security {

/// Else what is wrong with it.
std::expected<std::shared_ptr<const re2::RE2>, std::string> compile_pattern(std::string_view text);
bool fits_whole(const re2::RE2& pattern, std::string_view text);

enum class Matches : unsigned char { first, all };
/// As Java's replaceFirst() and replaceAll().
std::string replace(const re2::RE2& pattern, std::string_view text, std::string_view replacement,
                    Matches which);

/// Takes the L or U off the front, if one is there.
LetterCase take_case(std::string_view& rest);
std::string in_case(std::string text, LetterCase letters);

}  // namespace cairn::security
