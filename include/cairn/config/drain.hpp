// SPDX-License-Identifier: Apache-2.0
// An element of cairn.balancer.drain: "4" is a broker, and "4:/data/b" one of its log directories.
// Invariant: parse() accepts whatever text() returns. A value.
#pragma once

#include <optional>
#include <string>

#include <cairn/base/ids.hpp>

namespace cairn::config {

struct Drain {
  BrokerId broker = no_broker;
  std::string directory = {};  // empty: the whole broker

  static std::optional<Drain> parse(std::string_view element);
  std::string text() const;
  bool covers(BrokerId id, std::string_view path) const {
    return broker == id && (directory.empty() || directory == path);
  }
  auto operator<=>(const Drain&) const = default;
};

}  // namespace cairn::config
