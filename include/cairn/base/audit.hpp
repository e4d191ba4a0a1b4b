// SPDX-License-Identifier: Apache-2.0
// The interface of the audit log: one JSON object per denial, failed login or administrative
// action. The program sets the sink once; without one, events are dropped. Bytes that are not UTF-8
// become U+FFFD. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace cairn::audit {

/// Receives the members of an object without its braces. The sink adds the timestamp.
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
