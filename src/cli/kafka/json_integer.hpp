// SPDX-License-Identifier: Apache-2.0
// Checks an integer in a tool's JSON file. A number that is too large would wrap, and then select
// another partition or offset. Owner: none; a pure function.
#pragma once

#include <cstdint>
#include <utility>

#include <nlohmann/json.hpp>

namespace cairn::cli::kafka {

template <class Integer>
bool fits_in(const nlohmann::json& value) {
  if (value.is_number_unsigned()) return std::in_range<Integer>(value.get<std::uint64_t>());
  return value.is_number_integer() && std::in_range<Integer>(value.get<std::int64_t>());
}

}  // namespace cairn::cli::kafka
