// SPDX-License-Identifier: Apache-2.0
// The moves that spread a partition over more racks. None is made while only some brokers have a
// rack, because it could as well lower the spread.
#include <algorithm>

#include <cairn/base/mutant.hpp>

#include "layout.hpp"

namespace cairn::balance {
namespace {

/// Moves one replica from the partition's most used rack to a less used one.
template <class MayLeave, class MayTake>
bool spread_once(Layout& layout, const Part& part, MayLeave may_leave, MayTake may_take) {
  std::vector<std::tuple<int, std::int64_t, Index>> crowded;
  for (const Index slot : part.slots()) {
    const Index node = layout.slots[slot].node;
    if (node == nowhere || !may_leave(slot)) continue;
    const int peers = layout.rack_peers(slot, node);
    if (peers > 0) crowded.emplace_back(peers, layout.topic_replicas(part.topic, node), slot);
  }
  if (crowded.empty()) return false;
  const auto [peers, unused, slot] = std::ranges::max(crowded);
  Index best = nowhere;
  const auto rank = [&](Index node) {
    return std::tuple(layout.rack_peers(slot, node), layout.topic_replicas(part.topic, node),
                      layout.nodes[node].replicas);
  };
  for (const Index node : layout.all_nodes()) {
    if (layout.rack_peers(slot, node) >= peers || !may_take(slot, node)) continue;
    if (best == nowhere || rank(node) < rank(best)) best = node;
  }
  if (best != nowhere) layout.move(slot, best, Reason::racks);
  return best != nowhere;
}

/// A repair may have moved it in this round, and an excluded topic as well.
bool may_return(const Partition& partition) {
  const bool is_held = partition.hold == Hold::manual || partition.hold >= Hold::moving;
  return !is_held && partition.has_leader &&
         std::ranges::all_of(partition.replicas, [](const Replica& replica) {
           return replica.is_in_sync && !replica.is_changing_directory;
         });
}

}  // namespace

void spread_over_racks(Layout& layout) {
  std::set<Index> usable;
  for (const Node& node : layout.nodes) {
    if (node.takes_more) usable.insert(node.rack);
  }
  if (usable.size() < 2 || layout.lacks_some_racks) return;
  const auto may_leave = [&layout](Index slot) { return layout.is_movable(slot); };
  const auto may_take = [&layout](Index slot, Index node) {
    return layout.may_even_out(slot, node);
  };
  for (const Part& part : layout.parts) {
    while (spread_once(layout, part, may_leave, may_take)) {
    }
    if (part.is_free && part.size > usable.size()) {
      layout.obstruct(Reason::racks, Cause::too_few_racks, nowhere, &part);
    }
  }
}

void return_to_racks(Layout& layout) {
  const auto has_returned = [&layout](const Node& node) {
    return node.takes_more && layout.goals.returned.contains(node.broker.id);
  };
  // The other brokers of a rack would leave all its replicas to the first one.
  const auto is_starting = [&](const Node& node) {
    return has_returned(node) && node.broker.state == BrokerState::starting;
  };
  if (layout.racks < 2 || layout.lacks_some_racks || MUTANT("M6")) return;
  if (std::ranges::none_of(layout.nodes, has_returned)) return;
  if (std::ranges::any_of(layout.nodes, is_starting)) return;
  for (const Part& part : layout.parts) {
    if (!may_return(*part.source)) continue;
    Index without_room = nowhere;
    const auto may_take = [&](Index slot, Index node) {
      if (!has_returned(layout.nodes[node]) || layout.hosts(part, node)) return false;
      if (!layout.can_hold(slot, node)) without_room = node;
      return without_room != node;
    };
    while (spread_once(layout, part, [](Index) { return true; }, may_take)) without_room = nowhere;
    if (without_room != nowhere)
      layout.obstruct(Reason::racks, Cause::no_room, without_room, &part);
  }
}

}  // namespace cairn::balance
