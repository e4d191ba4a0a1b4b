// SPDX-License-Identifier: Apache-2.0
// The topics that a backup copies or a restore creates. An entry is a name, or a prefix that ends
// in '*'. A value; pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace cairn::backup {

struct Selection {
  std::vector<std::string> included = {};  // empty: all
  std::vector<std::string> excluded = {};

  /// Never a topic of a coordinator or of tiered storage, whose state belongs to its cluster.
  bool contains(std::string_view topic) const;
  /// Empty for all topics.
  std::string words() const;
};

bool matches(std::string_view entry, std::string_view topic);
/// "a, b, c and 12 more".
std::string some_of(const std::vector<std::string>& names);

}  // namespace cairn::backup
