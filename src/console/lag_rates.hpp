// SPDX-License-Identifier: Apache-2.0
// How fast the lag of each group changes, from the surveys of the last minute. A lag rises between
// two commits and falls with each, so only a change that exceeds this variation counts. Pure.
// Owner: Workspace.
#pragma once

#include <map>
#include <span>

#include <cairn/diagnosis/lag_history.hpp>

namespace cairn::console {

/// Records per second: 0 for a steady lag, and nothing if there are too few samples.
std::optional<double> lag_slope(std::span<const diagnosis::LagSample> samples);

class LagRates {
 public:
  /// A group and one of its topics. An empty topic stands for all.
  using Key = std::pair<std::string, std::string>;
  using Slopes = std::map<Key, double>;

  /// Adds a sample of each group, and forgets the groups that the facts lack.
  Slopes add(const diagnosis::Facts& facts);

 private:
  std::map<Key, std::vector<diagnosis::LagSample>> samples_;
};

}  // namespace cairn::console
