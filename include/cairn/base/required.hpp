// SPDX-License-Identifier: Apache-2.0
// required(optional): its value, where an invariant says that there is one. An empty optional stops
// the process like ASSERT, whereas operator* would read undefined memory.
#pragma once

#include <source_location>
#include <utility>

#include <cairn/base/assert.hpp>

namespace cairn {

template <class Optional>
constexpr decltype(auto) required(Optional&& optional,
                                  std::source_location at = std::source_location::current()) {
  if (!optional.has_value()) [[unlikely]] {
    assertion_failed(at.file_name(), static_cast<int>(at.line()), "has_value()",
                     "a required value is present");
  }
  return *std::forward<Optional>(optional);  // NOLINT(bugprone-unchecked-optional-access)
}

}  // namespace cairn
