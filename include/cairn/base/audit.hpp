// SPDX-License-Identifier: Apache-2.0
// The face of the audit log: one JSON object for each refusal and each administrative act. Where
// they go is set once by the program; without a sink they vanish. Any text is taken: bytes that are
// no UTF-8 become U+FFFD. From any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace cairn::audit {

/// Gets the members of an object, without its braces: it adds the time.
using Sink = void (*)(std::string_view members);
/// Call before a connection is served.
void set_sink(Sink sink);
bool is_kept();

struct Field {
  std::string_view name;
  std::variant<std::string_view, std::int64_t, std::vector<std::string>> value;
};

void write(std::string_view event, const std::vector<Field>& fields);

}  // namespace cairn::audit
