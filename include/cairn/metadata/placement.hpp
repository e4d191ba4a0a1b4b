// SPDX-License-Identifier: Apache-2.0
// Where the replicas of new partitions go. The planner of the balancer chooses: as many racks as
// possible, the topic's replicas and leaders evenly, and then the brokers with the fewest of both.
// Fenced brokers never lead. Pure; it is a choice, not a contract, because peers replay the result.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cairn/base/clamp.hpp>
#include <cairn/base/random.hpp>
#include <cairn/base/result.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::metadata {

struct UsableBroker {
  BrokerId id;
  std::optional<std::string> rack;
  bool fenced = false;
};

using Assignment = std::vector<BrokerId>;  // the first is the preferred leader

/// What the brokers hold already.
struct BrokerLoads {
  struct Counts {
    std::int64_t replicas = 0, leaders = 0;
  };
  std::map<BrokerId, Counts> counts = {};
  std::set<BrokerId> crowded = {};  // they have no disk with room, and are chosen last

  void add(const Assignment& replicas, int times = 1);
  /// Follows a change of the topics, at the cost of what has changed.
  void update(const Image& before, const Image& after);
};

/// A replication factor that the operator has not set is lowered to the number of brokers.
inline std::int16_t fitted_replication_factor(std::int64_t usual, std::size_t brokers) {
  return static_cast<std::int16_t>(
      clamp_value<std::int64_t>(static_cast<std::int64_t>(brokers), 1, usual));
}

/// `count` assignments of `replication_factor` distinct brokers, for a new topic or for one that
/// grows. Errors: invalid_replication_factor when there are too few brokers, or all are fenced.
Result<std::vector<Assignment>> place(std::vector<UsableBroker> brokers, std::int32_t count,
                                      std::int16_t replication_factor, Random& random,
                                      const BrokerLoads& loads = {},
                                      const Topic* growing = nullptr);

}  // namespace cairn::metadata
