// SPDX-License-Identifier: Apache-2.0
// Keeps CLI11 from reading a value in brackets, such as a JSON array or the group `[a,b]`, as a
// list. Such a value passes through the parser with a NUL at its end, which no argument of a
// program can contain. Pure. Owner: the command line.
#pragma once

#include <string>
#include <string_view>

namespace cairn::cli {

/// The text to give to CLI11 for `value`.
std::string literal_value(std::string_view value);

/// The inverse of literal_value().
std::string original_value(std::string text);

}  // namespace cairn::cli
