// SPDX-License-Identifier: Apache-2.0
// The distribution of replicas, the moves in progress and a plan, for `cairn cluster balance`,
// `decommission` and the console. Pure. Owner: the caller.
#pragma once

#include <cairn/base/json.hpp>
#include <cairn/diagnosis/facts.hpp>

namespace cairn::diagnosis {

/// One replica that is being copied, to another broker or to another directory of its own.
struct Copy {
  TopicPartition partition = {};
  BrokerId from = no_broker, to = no_broker;   // `from` is no_broker if no replica leaves
  std::optional<balance::Reason> reason = {};  // nothing unless the balancer has started it
  std::int64_t bytes = 0, bytes_left = 0;      // between directories, all count as left
};

struct BalanceReport {
  /// REQUIRES for both: facts.balance. The first has the plan of the round in progress, or else
  /// that of a request to balance.
  explicit BalanceReport(const Facts& facts);
  BalanceReport(const Facts& facts, std::shared_ptr<const balance::Plan> plan);

  const BalanceFacts& facts;
  std::vector<Copy> copies;
  std::shared_ptr<const balance::Plan> plan;

  /// As plan->before, but a copy in progress counts for the broker that it leaves.
  std::vector<balance::BrokerLoad> present_loads() const;
  std::int64_t bytes_left() const;
  /// "live", "down", "lost" or "draining".
  std::string_view state_of(BrokerId id) const;
  std::string_view rack_of(BrokerId id) const;
  /// The members of the Balance object of the console's API, with at most `most` moves in a list.
  void write(Json& json, std::size_t most) const;
};

}  // namespace cairn::diagnosis
