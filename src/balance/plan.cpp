// SPDX-License-Identifier: Apache-2.0
// Runs the phases in order, and turns the difference that they made into moves.
#include <algorithm>

#include <cairn/base/mutant.hpp>

#include "layout.hpp"

namespace cairn::balance {
namespace {

/// One phase can open a move to an earlier one, such as by making room.
constexpr int most_rounds = 4;

/// The shares are unknown until it is clear which brokers stay.
bool waits_for_brokers(Layout& layout) {
  bool waits = false;
  for (const Index node : layout.all_nodes()) {
    const Node& one = layout.nodes[node];
    const BrokerState state = one.broker.state;
    const bool matters = one.replicas > 0 || state == BrokerState::starting ||
                         layout.goals.receivers.ids.contains(one.broker.id);
    if (one.broker.is_drained || !matters || state == BrokerState::live ||
        state == BrokerState::lost)
      continue;
    layout.obstruct(Reason::replicas,
                    state == BrokerState::down ? Cause::broker_down : Cause::broker_starting, node,
                    nullptr);
    waits = true;
  }
  return waits;
}

void free_partitions(Layout& layout) {
  for (Part& part : layout.parts) {
    const Partition& partition = *part.source;
    if (partition.hold != Hold::none || !partition.has_leader) continue;
    part.is_free = std::ranges::all_of(partition.replicas, [](const Replica& replica) {
      return replica.is_in_sync && !replica.is_changing_directory;
    });
    for (const Replica& replica : partition.replicas) {
      const Index node = layout.node_of(replica.broker);
      if (!replica.is_in_sync && !replica.is_offline && layout.nodes[node].takes_more) {
        layout.obstruct(Reason::replicas, Cause::out_of_sync, node, &part);
      }
    }
  }
}

/// A round must not end while only the files of deleted replicas leave no room for its next move.
void wait_for_space(Layout& layout) {
  std::int64_t largest = 0;
  for (const Part& part : layout.parts) largest = std::max(largest, part.is_free ? part.bytes : 0);
  for (const Index node : layout.all_nodes()) {
    if (!layout.nodes[node].takes_more || !layout.nodes[node].is_receiver) continue;
    for (const Index disk : layout.nodes[node].disks()) {
      const Volume& volume = layout.volumes[layout.disks[disk].volume];
      if (volume.freeing_bytes >= least_byte_difference && largest > volume.allowance - volume.peak)
        layout.obstruct(Reason::replicas, Cause::freeing_space, node, nullptr);
    }
  }
}

/// A round must not end before a broker that has joined, or is empty, can take its share. The other
/// receivers do not wait, because the disk may never recover.
void wait_for_disks(Layout& layout) {
  for (const Index node : layout.all_nodes()) {
    const Node& one = layout.nodes[node];
    const bool lacks_share = layout.goals.receivers.ids.contains(one.broker.id) ||
                             (one.is_receiver && one.replicas == 0);
    if (!lacks_share || one.broker.state != BrokerState::live || one.broker.is_drained) continue;
    if (one.broker.awaits_report)
      layout.obstruct(Reason::replicas, Cause::no_report, node, nullptr);
    for (const Directory& directory : one.broker.directories) {
      if (directory.awaits_health && !directory.is_drained && !MUTANT("W5"))
        layout.obstruct(Reason::replicas, Cause::unhealthy_disk, node, nullptr, directory.path);
    }
  }
}

bool has_copies(const Layout& layout) {
  return std::ranges::any_of(layout.all_slots(), [&](Index slot) { return layout.is_copy(slot); });
}

void even_out(Layout& layout) {
  const Goals& goals = layout.goals;
  const bool evens = !goals.receivers.empty();
  const bool waits = evens && waits_for_brokers(layout);
  if (evens && !waits) free_partitions(layout);
  spread_over_racks(layout);
  return_to_racks(layout);
  if (goals.tolerates && !has_uneven_replicas(layout) && !has_uneven_bytes(layout)) {
    for (Part& part : layout.parts) part.is_free = false;
  }
  for (int round = 0; round < most_rounds; ++round) {
    bool changed = level_topic_replicas(layout);
    changed |= level_replicas(layout);
    changed |= level_bytes(layout);
    if (!changed) break;
  }
  level_directories(layout);
  wait_for_space(layout);
  wait_for_disks(layout);
  // A broker that is starting changes the shares in a moment, and one that is down may not.
  const bool starts = std::ranges::any_of(layout.nodes, [](const Node& node) {
    return node.broker.state == BrokerState::starting && !node.broker.is_drained;
  });
  const bool reorders =
      evens && !starts && (!goals.tolerates || has_uneven_leaders(layout) || has_copies(layout));
  level_leaders(layout, reorders ? Reorder::all : Reorder::moved_partitions);
}

std::size_t count_racks(const Layout& layout, const std::vector<BrokerId>& brokers) {
  std::set<Index> racks;
  for (const BrokerId id : brokers) {
    const Node& node = layout.nodes[layout.node_of(id)];
    if (node.broker.state != BrokerState::lost) racks.insert(node.rack);
  }
  return racks.size();
}

/// Of the replicas that leave, the one whose exchange for `arrival` keeps the most racks.
BrokerId choose_departure(const Layout& layout, const std::vector<BrokerId>& current,
                          const std::vector<BrokerId>& leaving, BrokerId arrival) {
  return *std::ranges::max_element(leaving, {}, [&](BrokerId id) {
    std::vector<BrokerId> after = current;
    std::ranges::replace(after, id, arrival);
    const Broker& broker = layout.nodes[layout.node_of(id)].broker;
    return std::pair(count_racks(layout, after),
                     broker.is_drained || broker.state == BrokerState::lost);
  });
}

/// Each new replica takes the position of one that leaves, so the order changes no more than
/// needed.
void add_transfers(const Layout& layout, const Part& part, Move& move) {
  std::vector<BrokerId> leaving = move.from;
  std::vector<Index> copies;
  for (const Index slot : part.slots()) {
    if (layout.slots[slot].node == nowhere) continue;
    if (layout.is_copy(slot)) copies.push_back(slot);
    std::erase(leaving, layout.nodes[layout.slots[slot].node].broker.id);
  }
  std::ranges::sort(copies, {},
                    [&](Index slot) { return std::pair(layout.slots[slot].reason, slot); });
  for (const Index slot : copies) {
    const Slot& one = layout.slots[slot];
    const Broker& broker = layout.nodes[one.node].broker;
    Transfer transfer{.to = broker.id, .reason = one.reason};
    if (one.disk != nowhere && broker.directories.size() > 1) {
      transfer.directory = layout.disks[one.disk].directory.id;
      transfer.path = layout.disks[one.disk].directory.path;
    }
    if (leaving.empty()) {
      move.to.push_back(transfer.to);
    } else {
      transfer.from = choose_departure(layout, move.to, leaving, transfer.to);
      std::erase(leaving, transfer.from);
      std::ranges::replace(move.to, transfer.from, transfer.to);
    }
    move.transfers.push_back(std::move(transfer));
  }
  for (const BrokerId id : leaving) {
    std::erase(move.to, id);
    move.transfers.push_back({.from = id, .reason = Reason::factor});
  }
}

bool is_unchanged(const Layout& layout, const Part& part) {
  return std::ranges::equal(part.slots(), part.source->replicas,
                            [&](Index slot, const Replica& replica) {
                              const Index node = layout.slots[slot].node;
                              return node != nowhere &&
                                     layout.nodes[node].broker.id == replica.broker;
                            }) &&
         part.leader == part.first;
}

std::optional<Move> move_of(const Layout& layout, const Part& part) {
  if (is_unchanged(layout, part) || layout.slots[part.leader].node == nowhere) return std::nullopt;
  Move move{.partition = layout.name_of(part), .bytes = part.bytes};
  for (const Replica& replica : part.source->replicas) move.from.push_back(replica.broker);
  move.to = move.from;
  add_transfers(layout, part, move);
  const BrokerId leader = layout.nodes[layout.slots[part.leader].node].broker.id;
  std::iter_swap(move.to.begin(), std::ranges::find(move.to, leader));
  for (const Transfer& transfer : move.transfers)
    move.reason = std::min(move.reason, transfer.reason);
  if (move.to == move.from) return std::nullopt;
  return move;
}

void add_directory_moves(const Layout& layout, const Part& part,
                         std::vector<DirectoryMove>& moves) {
  for (const Index slot : part.slots()) {
    const Slot& one = layout.slots[slot];
    const Replica* replica = layout.original(part, one.node);
    const Index before = replica == nullptr ? nowhere : layout.original_disk(*replica, one.node);
    if (before == nowhere || before == one.disk) continue;
    moves.push_back({layout.name_of(part), replica->broker, layout.disks[before].directory.path,
                     layout.disks[one.disk].directory.path, one.reason, part.bytes});
  }
}

template <class AnyMove>
void sort_by_reason(std::vector<AnyMove>& moves) {
  std::map<Reason, std::vector<AnyMove>> by_reason;
  for (AnyMove& move : moves) by_reason[move.reason].push_back(std::move(move));
  moves.clear();
  for (auto& [reason, some] : by_reason) std::ranges::move(some, std::back_inserter(moves));
}

}  // namespace

Plan plan(const Cluster& cluster, const Goals& goals) {
  Layout layout(cluster, goals);
  Plan result;
  if (layout.nodes.empty()) return result;
  result.before = layout.loads();
  move_displaced(layout);
  shed_full_disks(layout);
  even_out(layout);
  layout.check_invariants();
  result.after = layout.loads();
  result.obstacles = layout.obstacles();
  for (const Part& part : layout.parts) {
    if (auto move = move_of(layout, part)) result.moves.push_back(*std::move(move));
    add_directory_moves(layout, part, result.directory_moves);
  }
  sort_by_reason(result.moves);
  sort_by_reason(result.directory_moves);
  return result;
}

std::int64_t Move::bytes_to_copy() const {
  return bytes *
         std::ranges::count_if(transfers, [](const Transfer& one) { return one.to != no_broker; });
}

bool Plan::is_waiting() const { return std::ranges::any_of(obstacles, &Obstacle::is_temporary); }

std::int64_t Plan::bytes_to_copy() const {
  std::int64_t bytes = 0;
  for (const Move& move : moves) bytes += move.bytes_to_copy();
  for (const DirectoryMove& move : directory_moves) bytes += move.bytes;
  return bytes;
}

}  // namespace cairn::balance
