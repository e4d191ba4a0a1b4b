// SPDX-License-Identifier: Apache-2.0
// The balancer's settings, and the state that it keeps in the metadata (ADR 0016). Both are text
// entries, which brokers also return to clients. Invariant: a reader skips what it cannot parse, so
// nodes of different versions understand each other. Values.
#pragma once

#include <functional>
#include <map>

#include <cairn/balance/plan.hpp>
#include <cairn/base/time.hpp>
#include <cairn/config/drain.hpp>

namespace cairn::balance {

using Entries = std::map<std::string, std::string, std::less<>>;
using PartitionKey = std::pair<TopicId, PartitionIndex>;
inline constexpr PartitionIndex whole_topic{-1};

inline constexpr std::string_view enable_key = "cairn.balancer.enable";
inline constexpr std::string_view drain_key = "cairn.balancer.drain";
inline constexpr std::string_view requested_key = "cairn.balancer.requested";

using config::Drain;

/// The keys cairn.balancer.*.
struct Settings {
  std::optional<bool> enable = {};  // nothing: auto
  std::vector<std::string> excluded_topics = {};
  std::set<Drain> drains = {};
  std::string requested = {};
  Duration repair_delay{}, settle{};
  int max_disk_percent = 85;
  double min_bytes_per_second = 0, max_bytes_per_second = 0;

  static Settings decode(const Entries& entries);
  bool excludes(std::string_view topic) const;
  bool drains_broker(BrokerId id) const { return drains.contains({id, ""}); }
  bool operator==(const Settings&) const = default;
};

/// A reassignment that the balancer has started. It adds one replica.
struct OwnMove {
  BrokerId from = no_broker, to = no_broker;
  Reason reason = Reason::replicas;

  bool operator==(const OwnMove&) const = default;
};

struct State {
  /// The number of directories of each broker that has had its share. Zero: the broker has lost its
  /// replicas, and gets a new share once it has run for cairn.balancer.repair.delay.ms.
  std::map<BrokerId, std::size_t> members = {};
  /// A round of evening out lasts while this is not empty.
  BrokerSet receivers = {};
  /// Brokers that are down, and whose replicas are being rebuilt elsewhere.
  std::set<BrokerId> lost = {};
  std::map<PartitionKey, OwnMove> moves = {};
  /// What operators have placed during this round. An index may be whole_topic.
  std::set<PartitionKey> manual = {};
  std::string served = {};      // the last value of cairn.balancer.requested that began a round
  bool is_new_cluster = false;  // a node with the balancer has created the cluster
  /// The brokers for which the round waits, each with the time for which it must have run. Only
  /// clients read it.
  std::map<BrokerId, std::chrono::milliseconds> settling = {};
  /// The receivers for whose load report the round waits. Only clients read it.
  std::set<BrokerId> unreported = {};

  static State decode(const Entries& entries);
  /// Empty values are omitted.
  Entries encode() const;
  bool has_round() const { return !receivers.empty(); }
  /// The members that have lost their replicas, and wait for a new share.
  std::set<BrokerId> emptied() const;
  /// Whether a broker has lost its replicas or has joined, and has not had its share yet.
  bool awaits_share() const { return !emptied().empty() || !receivers.ids.empty(); }
  bool is_manual(const PartitionKey& key) const;
  /// Ends the round if there are too many to remember.
  void add_manual(const PartitionKey& key);
  void end_round();
  bool operator==(const State&) const = default;
};

enum class Mode : std::uint8_t {
  unavailable,  // the active controller is Apache Kafka or an earlier Cairn
  proposing,
  paused,
  on,
};
std::string_view to_string(Mode mode);
/// What the mode means, and how to change it.
std::string_view explain(Mode mode);

struct Status {
  Mode mode = Mode::unavailable;
  Settings settings = {};
  State state = {};
  std::set<BrokerId> agents = {};  // the brokers that run a version with the balancer

  /// `entries` are the settings and the state.
  static Entries encode(Mode mode, const std::set<BrokerId>& agents, Entries entries);
  static Status decode(const Entries& entries);
  /// What the controller pursues now, and what a request to balance would pursue.
  Goals current_goals() const;
  Goals requested_goals() const;
};

}  // namespace cairn::balance
