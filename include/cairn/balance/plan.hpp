// SPDX-License-Identifier: Apache-2.0
// The planner: a Cluster in; moves with their reasons, and obstacles, out (docs/BALANCING.md). It
// pursues the goals in the order of Reason. Invariants: a later goal never worsens an earlier one,
// no move lowers the number of racks that hold a live replica, and equal input gives an equal plan.
// Pure. Owner: the caller.
#pragma once

#include <optional>
#include <set>
#include <string_view>

#include <cairn/balance/cluster.hpp>

namespace cairn::balance {

enum class Reason : std::uint8_t {
  drain,
  loss,
  full_disk,
  factor,
  racks,
  topic_replicas,
  replicas,
  bytes,
  leaders,
};
/// As in --json: "drain", "full_disk".
std::string_view to_string(Reason reason);
/// Urgent moves run before all others, also while a replica is out of sync.
constexpr bool is_urgent(Reason reason) { return reason <= Reason::full_disk; }

struct BrokerSet {
  bool all = false;
  std::set<BrokerId> ids = {};

  bool contains(BrokerId id) const { return all || ids.contains(id); }
  bool empty() const { return !all && ids.empty(); }
  bool operator==(const BrokerSet&) const = default;
};

/// Drained and lost replicas always move, and so do those on a full disk.
struct Goals {
  /// The brokers that may receive replicas in order to even out the load.
  BrokerSet receivers = {};
  /// The brokers whose directories are evened out.
  BrokerSet directories = {};
  /// Leaves counts alone within 5 % or two of their mean, and bytes within 10 %.
  bool tolerates = false;
  /// A directory above this sheds replicas. None is filled beyond five points less.
  int max_disk_percent = 85;
  /// Nothing: each partition keeps its own.
  std::optional<std::size_t> replication_factor = {};
  std::uint64_t seed = 0;  // decides between equal choices
  /// Lost brokers that may have returned. They receive the replicas that spread a partition over
  /// more racks, also outside a round.
  std::set<BrokerId> returned = {};
};

/// One replica leaves a broker, and one is built on another. Either may be no_broker.
struct Transfer {
  BrokerId from = no_broker, to = no_broker;
  DirectoryId directory = {};  // of `to`; zero if unknown
  std::string path = {};       // the same, if `to` has several
  Reason reason = Reason::replicas;
};

struct Move {
  TopicPartition partition = {};
  std::vector<BrokerId> from = {}, to = {};
  /// In an order that keeps the spread over racks. Empty if only the preferred leader changes.
  std::vector<Transfer> transfers = {};
  Reason reason = Reason::leaders;  // the first of the transfers' reasons
  std::int64_t bytes = 0;           // of one replica

  std::int64_t bytes_to_copy() const;
};

struct DirectoryMove {
  TopicPartition partition = {};
  BrokerId broker = no_broker;
  std::string from = {}, to = {};
  Reason reason = Reason::bytes;
  std::int64_t bytes = 0;
};

enum class Cause : std::uint8_t {
  too_few_brokers,
  no_room,
  too_few_racks,
  no_leader,
  tiered,
  excluded,
  half_down,
  corrupt,
  // The rest end without an operator's help.
  moving,
  out_of_sync,
  broker_down,
  broker_starting,
  freeing_space,
  unhealthy_disk,
  no_report,
};
std::string_view to_string(Cause cause);

/// A goal that the plan does not reach, for one broker and one cause.
struct Obstacle {
  Reason goal = Reason::drain;
  Cause cause = Cause::too_few_brokers;
  BrokerId broker = no_broker;
  std::string directory = {};
  std::optional<TopicPartition> partition = {};  // the first of those concerned
  std::size_t partitions = 0;
  BrokerId down_broker = no_broker;  // one that could take the replica if it ran
  Duration extended_settle{};        // of the broker

  bool is_temporary() const { return cause >= Cause::moving; }
};

struct BrokerLoad {
  BrokerId id = no_broker;
  std::int64_t replicas = 0, leaders = 0, bytes = 0;  // leaders are the preferred ones
  std::optional<double> disk_percent = {};            // of its fullest directory
};

struct Plan {
  std::vector<Move> moves;  // in the order of their reasons
  std::vector<DirectoryMove> directory_moves;
  std::vector<Obstacle> obstacles;
  std::vector<BrokerLoad> before, after;  // in the order of the brokers' IDs

  bool empty() const { return moves.empty() && directory_moves.empty(); }
  bool is_waiting() const;
  std::int64_t bytes_to_copy() const;
};

Plan plan(const Cluster& cluster, const Goals& goals);

/// Whether the directory has to shed replicas, and whether it may receive none.
bool is_full(const Directory& directory, int max_disk_percent);
bool is_crowded(const Directory& directory, int max_disk_percent);
/// Whether all files together, however small the logs, fill it beyond the limit for new replicas.
bool is_past_limit(const Directory& directory, int max_disk_percent);

/// One sentence each, without a full stop.
std::string describe(const Move& move);
std::string describe(const DirectoryMove& move);
std::string describe(const Obstacle& obstacle);

}  // namespace cairn::balance
