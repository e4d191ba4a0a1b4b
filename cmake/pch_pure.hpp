// SPDX-License-Identifier: Apache-2.0
// Precompiled for the pure modules: what nearly every source includes.
#pragma once
#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#ifndef CAIRN_PCH_LIBRARIES_ONLY
#  include <cairn/base/ids.hpp>
#  include <cairn/base/log.hpp>
#  include <cairn/base/metrics.hpp>
#  include <cairn/base/persistent_map.hpp>
#  include <cairn/base/result.hpp>
#  include <cairn/base/time.hpp>
#endif
