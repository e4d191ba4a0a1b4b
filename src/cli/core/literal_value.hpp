// SPDX-License-Identifier: Apache-2.0
// Keeps CLI11 from interpreting a value in brackets, such as a JSON array or the header `[a=b,c]`.
// An option gets its value as the user wrote it. CLI11 2.1 has no escape, so it still splits such a
// value in a positional list. Pure. Owner: the command line.
#pragma once

#include <string>
#include <string_view>

namespace cairn::cli {

/// The text for which CLI11 stores exactly `value`.
std::string literal_value(std::string_view value);

}  // namespace cairn::cli
