// SPDX-License-Identifier: Apache-2.0
// The moves that must happen: off drained, lost and full places, and new replicas.
#include <algorithm>

#include "layout.hpp"

namespace cairn::balance {
namespace {

struct Choice {
  Index node = nowhere;
  Cause cause = Cause::too_few_brokers;  // if there is no node
};

/// The node with the fewest replicas of the partition in its rack, and then of the topic. Totals
/// and bytes are left to the later phases, which redirect a displaced slot at no cost.
Choice choose_node(const Layout& layout, Index slot, int most_rack_peers) {
  const Part& part = layout.part_of(slot);
  const auto count = static_cast<Index>(layout.nodes.size());
  const auto start = static_cast<Index>(layout.shuffled(slot) % count);
  Choice choice;
  std::tuple<int, bool, std::int64_t> best;
  for (const Index offset : layout.all_nodes()) {
    const Index node = (start + offset) % count;
    const Node& candidate = layout.nodes[node];
    if (!candidate.takes_displaced || layout.hosts(part, node)) continue;
    const bool is_down = candidate.broker.state > BrokerState::starting;
    if (is_down && slot == part.leader) continue;
    const int peers = layout.rack_peers(slot, node);
    if (peers > most_rack_peers) {
      if (choice.cause == Cause::too_few_brokers) choice.cause = Cause::too_few_racks;
      continue;
    }
    if (choice.node != nowhere && peers > std::get<0>(best)) continue;
    if (!layout.can_hold(slot, node)) {
      choice.cause = Cause::no_room;
      continue;
    }
    const std::tuple rank(peers, candidate.broker.is_last_resort,
                          layout.topic_replicas(part.topic, node));
    if (choice.node != nowhere && rank >= best) continue;
    choice.node = node;
    best = rank;
    if (rank == std::tuple(0, false, 0)) break;
  }
  return choice;
}

/// A live replica that is alone in its rack must stay alone in one.
int most_rack_peers(const Layout& layout, Index slot) {
  const Index node = layout.slots[slot].node;
  if (node == nowhere || layout.nodes[node].broker.state > BrokerState::starting) return INT32_MAX;
  const Replica* replica = layout.original(layout.part_of(slot), node);
  if (replica != nullptr && replica->is_offline) return INT32_MAX;
  return layout.rack_peers(slot, node) == 0 ? 0 : INT32_MAX;
}

std::optional<Cause> why_stuck(const Part& part) {
  if (part.source->corrupt_source != no_broker) return Cause::corrupt;
  if (part.source->hold == Hold::moving) return Cause::moving;
  if (part.source->hold == Hold::tiered) return Cause::tiered;
  if (!part.source->has_leader) return Cause::no_leader;
  return std::nullopt;
}

/// To another directory of the broker if possible, else to another broker. Nothing on success.
std::optional<Cause> displace(Layout& layout, Index slot, Reason reason) {
  const Part& part = layout.part_of(slot);
  const Slot before = layout.slots[slot];
  if (before.disk != nowhere && !layout.nodes[before.node].broker.is_drained &&
      reason != Reason::loss) {
    const Index disk = layout.disk_for(before.node, part.bytes);
    if (disk != nowhere && part.source->hold != Hold::moving) {
      layout.change_disk(slot, disk, reason);
      return std::nullopt;
    }
  }
  if (const auto cause = why_stuck(part)) return cause;
  const Choice choice = choose_node(layout, slot, most_rack_peers(layout, slot));
  if (choice.node == nowhere) {
    const bool has_other_disks = before.disk != nowhere && reason != Reason::loss &&
                                 !layout.nodes[before.node].broker.is_drained &&
                                 layout.nodes[before.node].takes_displaced &&
                                 layout.nodes[before.node].disks().size() > 1;
    return has_other_disks ? Cause::no_room : choice.cause;
  }
  layout.move(slot, choice.node, reason);
  layout.slots[slot].is_displaced = true;
  return std::nullopt;
}

std::optional<Reason> why_displaced(const Layout& layout, Index slot) {
  const Slot& one = layout.slots[slot];
  if (one.node == nowhere) return Reason::factor;
  const Broker& broker = layout.nodes[one.node].broker;
  if (broker.is_drained || (one.disk != nowhere && layout.disks[one.disk].directory.is_drained)) {
    return Reason::drain;
  }
  if (broker.state == BrokerState::lost) return Reason::loss;
  const bool lost =
      broker.has_lost_directory && layout.original(layout.part_of(slot), one.node)->is_offline;
  return lost ? std::optional(Reason::loss) : std::nullopt;
}

/// That many failures suggest a network fault, and the other brokers could not take their load.
bool is_half_down(const Layout& layout) {
  int all = 0, down = 0;
  for (const Node& node : layout.nodes) {
    const bool is_down = node.broker.state > BrokerState::starting;
    if (node.broker.is_drained || (is_down && node.replicas == 0)) continue;
    ++all;
    down += is_down ? 1 : 0;
  }
  return 2 * down >= all;
}

void sort_largest_first(const Layout& layout, std::vector<Index>& slots) {
  std::ranges::sort(slots, {},
                    [&](Index slot) { return std::pair(-layout.part_of(slot).bytes, slot); });
}

/// First the replicas that do not overshoot, largest first; then the smallest that suffices.
void shed(Layout& layout, Index node, Index disk, std::vector<Index> slots) {
  const auto excess = [&] { return layout.disks[disk].bytes - layout.disks[disk].allowance; };
  std::optional<std::pair<Cause, const Part*>> failure;
  const auto try_to_move = [&](Index slot) {
    const Part& part = layout.part_of(slot);
    const auto cause = part.source->hold == Hold::excluded
                           ? Cause::excluded
                           : displace(layout, slot, Reason::full_disk);
    if (cause && (!failure || part.bytes > failure->second->bytes)) failure = {*cause, &part};
  };
  sort_largest_first(layout, slots);
  std::vector<Index> too_large;
  for (const Index slot : slots) {
    if (layout.part_of(slot).bytes > excess()) {
      too_large.push_back(slot);
    } else {
      try_to_move(slot);
    }
  }
  for (const Index slot : too_large | std::views::reverse) {
    if (excess() > 0) try_to_move(slot);
  }
  if (excess() <= 0 || !failure) return;
  layout.obstruct(Reason::full_disk, failure->first, node, failure->second,
                  layout.disks[disk].directory.path);
}

/// A move in progress counts as done, but one from a corrupt replica never ends.
void obstruct_corrupt_drains(Layout& layout) {
  for (const Part& part : layout.parts) {
    if (part.source->corrupt_source == no_broker || part.source->hold != Hold::moving) continue;
    const Index node = layout.node_of(part.source->corrupt_source);
    if (node < layout.nodes.size() && layout.nodes[node].broker.is_drained)
      layout.obstruct(Reason::drain, Cause::corrupt, node, &part);
  }
}

}  // namespace

void move_displaced(Layout& layout) {
  obstruct_corrupt_drains(layout);
  const bool waits = is_half_down(layout);
  std::vector<Index> displaced;
  for (const Index slot : layout.all_slots()) {
    if (why_displaced(layout, slot)) displaced.push_back(slot);
  }
  sort_largest_first(layout, displaced);
  for (const Index slot : displaced) {
    const Reason reason = why_displaced(layout, slot).value_or(Reason::drain);
    const Slot before = layout.slots[slot];
    const auto cause =
        reason == Reason::loss && waits ? Cause::half_down : displace(layout, slot, reason);
    if (!cause) continue;
    const bool of_directory =
        reason == Reason::drain && !layout.nodes[before.node].broker.is_drained;
    layout.obstruct(reason, *cause, before.node, &layout.part_of(slot),
                    of_directory ? layout.disks[before.disk].directory.path : "");
  }
}

void shed_full_disks(Layout& layout) {
  std::map<Index, std::vector<Index>> on_full_disks;
  for (const Index slot : layout.all_slots()) {
    const Slot& one = layout.slots[slot];
    if (one.disk == nowhere) continue;
    const Disk& disk = layout.disks[one.disk];
    if (layout.part_of(slot).bytes == 0 && disk.allowance >= 0) continue;
    if (disk.is_shedding && !disk.directory.is_drained &&
        !layout.nodes[one.node].broker.is_drained) {
      on_full_disks[one.disk].push_back(slot);
    }
  }
  for (auto& [disk, slots] : on_full_disks) {
    const Index node = layout.slots[slots.front()].node;
    shed(layout, node, disk, std::move(slots));
  }
}

}  // namespace cairn::balance
