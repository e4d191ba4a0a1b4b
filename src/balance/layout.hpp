// SPDX-License-Identifier: Apache-2.0
// The planner's working copy of a cluster, in arrays, with the loads that follow from it. A slot is
// one replica; it moves between nodes, which are the brokers. Invariant: all counts and bytes match
// the slots. Owner: plan(), whose Cluster and Goals outlive it.
#pragma once

#include <algorithm>
#include <map>
#include <ranges>
#include <span>
#include <tuple>

#include <cairn/balance/plan.hpp>

namespace cairn::balance {

/// Into one of the arrays.
using Index = std::uint32_t;
inline constexpr Index nowhere = UINT32_MAX;

struct Slot {
  Index part = 0;
  Index node = nowhere;
  Index disk = nowhere;
  Reason reason = Reason::leaders;  // the first goal that has moved it
  bool is_displaced = false;        // it had to move, so any node may take it
};

struct Part {
  const Partition* source = nullptr;
  Index topic = 0;
  Index first = 0, size = 0;            // its slots
  Index leader = 0;                     // a slot
  Index first_origin = 0, origins = 0;  // see origins_of()
  std::int64_t bytes = 0;
  bool is_free = false;  // it may move in order to even out the load

  auto slots() const { return std::views::iota(first, first + size); }
};

struct Node {
  Broker broker;
  Index rack = 0;
  Index first_disk = 0;
  std::int64_t replicas = 0, leaders = 0, bytes = 0;
  bool takes_displaced = false;
  bool takes_more = false;  // in order to even out the load
  bool is_receiver = false;

  auto disks() const {
    return std::views::iota(first_disk, first_disk + static_cast<Index>(broker.directories.size()));
  }
};

struct Disk {
  Directory directory;
  std::int64_t allowance = 0;  // for logs
  std::int64_t bytes = 0;      // after the plan
  std::int64_t peak = 0;       // if everything arrives before anything leaves
  bool is_shedding = false;    // it is drained or full
  Index volume = nowhere;
};

/// A file system, which one or more disks share.
struct Volume {
  std::int64_t allowance = 0;  // for logs, beside the files that exist now
  std::int64_t peak = 0;       // of its disks together
  std::int64_t freeing_bytes = 0;
  std::int64_t directories = 0;
  bool is_filled_by_others = false;  // it would be past the limit without any log
};

class Layout {
 public:
  Layout(const Cluster& cluster, const Goals& goals);

  const Cluster& cluster;
  const Goals& goals;
  std::vector<Node> nodes;  // in the order of their IDs
  std::vector<Disk> disks;
  std::vector<Volume> volumes;
  std::vector<Part> parts;
  std::vector<Slot> slots;
  Index racks = 0;
  bool lacks_some_racks = false;  // some running brokers have a rack, and others have none

  auto all_nodes() const { return std::views::iota(Index{0}, static_cast<Index>(nodes.size())); }
  auto all_slots() const { return std::views::iota(Index{0}, static_cast<Index>(slots.size())); }
  auto all_topics() const {
    return std::views::iota(Index{0}, static_cast<Index>(cluster.topics.size()));
  }
  auto parts_of(Index topic) const {
    return std::views::iota(topics_[topic].first_part, topics_[topic + 1].first_part);
  }
  auto slots_of(Index topic) const {
    return std::views::iota(topics_[topic].first_slot, topics_[topic + 1].first_slot);
  }
  const Part& part_of(Index slot) const { return parts[slots[slot].part]; }
  Index node_of(BrokerId id) const;
  TopicPartition name_of(const Part& part) const;
  /// The same for equal arguments and seeds.
  std::uint64_t shuffled(std::uint64_t value) const;

  std::int64_t topic_replicas(Index topic, Index node) const;
  std::int64_t topic_leaders(Index topic, Index node) const;
  bool hosts(const Part& part, Index node) const;
  /// The replica that the node had before the plan; null if it had none.
  const Replica* original(const Part& part, Index node) const;
  Index original_disk(const Replica& replica, Index node) const;
  /// The nodes of the source's replicas. Reading the source would miss the processor's cache.
  std::span<const Index> origins_of(const Part& part) const {
    return std::span(origins_).subspan(part.first_origin, part.origins);
  }
  bool is_origin(const Part& part, Index node) const {
    return std::ranges::count(origins_of(part), node) > 0;
  }
  bool is_copy(Index slot) const { return !is_origin(part_of(slot), slots[slot].node); }
  /// The other live replicas of the slot's partition in the node's rack. A node without a rack
  /// may be in any of the others.
  int rack_peers(Index slot, Index node) const;

  bool fits(Index disk, std::int64_t bytes) const;
  /// The node's least used disk that has room; nowhere if there is none.
  Index disk_for(Index node, std::int64_t bytes) const;
  /// Whether the node can hold the slot, whatever the racks and the loads.
  bool can_hold(Index slot, Index node) const;
  /// Whether the slot may go there in order to even out the load.
  bool may_even_out(Index slot, Index node) const;
  bool is_movable(Index slot) const { return slots[slot].is_displaced || part_of(slot).is_free; }

  /// REQUIRES: can_hold().
  void move(Index slot, Index node, Reason reason);
  void change_disk(Index slot, Index disk, Reason reason);
  void set_leader(Index slot);
  void obstruct(Reason goal, Cause cause, Index node, const Part* part, std::string directory = {});

  /// The counts match the slots, and no node has two replicas of a partition.
  void check_invariants() const;
  std::vector<BrokerLoad> loads() const;
  std::vector<Obstacle> obstacles() const;

 private:
  /// Counts are kept for large topics, and counted for small ones.
  struct TopicSpan {
    Index first_part = 0, first_slot = 0;
    Index counts = nowhere;
  };
  struct Counts {
    std::int32_t replicas = 0, leaders = 0;
  };

  void add_nodes();
  void avoid_foreign_files();
  void add_volumes();
  void add_topic(const Topic& topic);
  void add_partition(const Partition& partition);
  /// A broker that is down and has no replica of the partition; no_broker if there is none.
  BrokerId down_candidate(const Part& part, Index in_rack_of) const;
  void count(Index slot, int change);
  void count_on_disk(Index slot, int change);

  std::vector<TopicSpan> topics_;  // and one for the end
  std::vector<Counts> counts_;
  std::vector<Index> origins_;
  std::map<std::tuple<Reason, Cause, Index>, Obstacle> obstacles_;
};

// The phases of a plan. Those that even out say whether they changed anything.
void move_displaced(Layout& layout);
void shed_full_disks(Layout& layout);
void spread_over_racks(Layout& layout);
void return_to_racks(Layout& layout);
bool level_topic_replicas(Layout& layout);
bool level_replicas(Layout& layout);
bool level_bytes(Layout& layout);
void level_directories(Layout& layout);
enum class Reorder : std::uint8_t { moved_partitions, all };
void level_leaders(Layout& layout, Reorder which);

/// Whether a node is beyond the tolerance.
bool has_uneven_replicas(const Layout& layout);
bool has_uneven_bytes(const Layout& layout);
bool has_uneven_leaders(const Layout& layout);

/// Smaller differences are not worth a move.
inline constexpr std::int64_t least_byte_difference = std::int64_t{1} << 20;

}  // namespace cairn::balance
