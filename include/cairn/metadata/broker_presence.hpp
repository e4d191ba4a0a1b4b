// SPDX-License-Identifier: Apache-2.0
// How long each broker has been active or absent, as one active controller has seen it. A new
// controller starts all times anew, which only makes the balancer wait longer. Pure. Owner:
// Balancer.
#pragma once

#include <deque>

#include <cairn/balance/state.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::metadata {

class BrokerPresence {
 public:
  /// Returns whether a registration has changed since the previous call.
  bool observe(const Image& image, Instant now);
  /// Whether the last observation saw a broker return while half of them were down. The others are
  /// then likely to follow, so their repair delay has begun again.
  bool has_outage_eased() const { return has_outage_eased_; }

  /// The registered brokers, and the unregistered ones that have replicas.
  std::vector<BrokerId> brokers() const;
  balance::BrokerState state_of(BrokerId id, const balance::Settings& settings, Instant now) const;
  /// How long an active broker must have run to be live. REQUIRES: it is one of brokers().
  Duration settle_time(BrokerId id, const balance::Settings& settings) const;
  bool has_lost_directory(BrokerId id, const balance::Settings& settings, Instant now) const;
  /// Since when it has been active, or absent.
  Instant since(BrokerId id) const { return seen_.at(id).since; }
  /// Whether it is absent or has a failed directory, and had replicas there at the last search.
  bool has_unavailable_replicas(BrokerId id) const { return unavailable_.contains(id); }

 private:
  struct Seen {
    bool is_active = false;
    BrokerEpoch epoch = no_broker_epoch;
    Instant since{};
    std::optional<Instant> offline_since = {};  // it is active, with replicas in a failed directory
    std::deque<Instant> returns = {};           // the recent ones
  };

  bool is_half_down() const;
  void find_unavailable(const Image& image, Instant now);

  std::map<BrokerId, Seen> seen_;
  std::set<BrokerId> unavailable_;
  Image observed_;
  Instant next_search_{};
  bool has_outage_eased_ = false;
};

}  // namespace cairn::metadata
