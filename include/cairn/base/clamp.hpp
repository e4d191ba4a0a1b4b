// SPDX-License-Identifier: Apache-2.0
// Replaces std::clamp, which aborts a hardened build if its limits cross. Settings, requests and
// offsets that were read at different times can make them cross. Pure.
#pragma once

#include <algorithm>

namespace cairn {

/// If `low` exceeds `high`, the result is `high`.
template <class T>
constexpr T clamp_value(const T& value, const T& low, const T& high) {
  return std::min(std::max(value, low), high);
}

}  // namespace cairn
