// SPDX-License-Identifier: Apache-2.0
// Captures log lines of level warn and above during its lifetime. Only one may exist at a time,
// because the log has one sink. The destructor restores the default sink at level info. Owner: the
// test.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/log.hpp>

namespace cairn::client::testing {

struct Warnings {
  Warnings() { logging::set_sink(keep, this, logging::Level::warn); }
  ~Warnings() { logging::set_sink(nullptr, nullptr, logging::Level::info); }
  static void keep(void* into, logging::Level, std::string_view line) {
    static_cast<Warnings*>(into)->lines.emplace_back(line);
  }
  std::vector<std::string> lines;
};

}  // namespace cairn::client::testing
