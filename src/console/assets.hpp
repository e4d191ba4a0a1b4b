// SPDX-License-Identifier: Apache-2.0
// The files of the console's front end and its OpenAPI description, compressed with gzip and
// embedded by cmake/console.cmake. They are constant, and take memory only once they are read.
#pragma once

#include <span>
#include <string_view>

namespace cairn::console {

struct Asset {
  std::string_view name;  // "index.html"
  std::string_view content_type;
  std::string_view gzip;
};

std::span<const Asset> assets();

}  // namespace cairn::console
