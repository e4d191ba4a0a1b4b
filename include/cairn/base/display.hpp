// SPDX-License-Identifier: Apache-2.0
// Sizes, counts, times and shell words as people read and type them. The command line, the
// diagnosis and the console share these functions, so that they write a value in the same way.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <cairn/base/time.hpp>

namespace cairn {

/// "1.5 GiB", "310 B".
std::string human_bytes(double bytes);
/// "48,210".
std::string human_count(std::int64_t count);
/// "1 record", "48,210 records".
std::string counted(std::int64_t count, std::string_view noun);
/// "250 ms", "42 s", "6 min", "3 h", "12 days".
std::string human_duration(Duration time);
/// "2026-01-31 12:00:00 UTC" of ms since 1970.
std::string utc_text(std::int64_t ms);
/// A word as it is typed in a shell.
std::string shell_word(std::string_view text);
/// The text with control characters as \xNN, so that it cannot act on a terminal.
std::string printable(std::string_view text);

}  // namespace cairn
