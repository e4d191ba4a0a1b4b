// SPDX-License-Identifier: Apache-2.0
// Evens out the preferred leaders, first within each topic and then in total. It only reorders
// replicas. Where no single change helps, a chain of them passes one leadership from a node with
// too many to a node with too few.
#include <algorithm>

#include "layout.hpp"

namespace cairn::balance {
namespace {

/// A replica that lacks this much of the largest one, and more than half, holds only the tail of
/// the log: it was built from remote storage (KIP-1303).
constexpr std::int64_t least_missing_history = std::int64_t{256} << 20;

bool may_lead(const Layout& layout, Index slot) {
  const Index node = layout.slots[slot].node;
  if (node == nowhere) return false;
  const Broker& broker = layout.nodes[node].broker;
  if (broker.state != BrokerState::live || !broker.may_lead || broker.is_drained) return false;
  const Part& part = layout.part_of(slot);
  const Replica* replica = layout.original(part, node);
  return replica == nullptr ||
         (replica->is_in_sync &&
          part.bytes - replica->bytes < std::max(least_missing_history, part.bytes / 2));
}

bool may_reorder(const Layout& layout, const Part& part, Reorder which) {
  if (part.size < 2 || layout.slots[part.leader].node == nowhere) return false;
  // A broker that is down or starting gets its leaders back.
  if (layout.nodes[layout.slots[part.leader].node].broker.state != BrokerState::live) return false;
  if (std::ranges::any_of(part.slots(), [&](Index slot) { return layout.is_copy(slot); }))
    return true;
  return which == Reorder::all && part.source->hold <= Hold::moved && part.source->has_leader;
}

class LeaderLevels {
 public:
  /// Without a topic, the totals are evened out.
  LeaderLevels(Layout& layout, std::optional<Index> topic, std::span<const Index> parts)
      : layout_(layout), topic_(topic) {
    for (const Index part : parts) led_[leader_of(part)].push_back(part);
  }

  bool run() {
    hand_over_directly();
    std::set<Index> closed;  // no chain from these nodes reaches a node with fewer
    while (true) {
      Index top = nowhere;
      for (const auto& [node, parts] : led_) {
        if (!closed.contains(node) && (top == nowhere || rank(node) > rank(top))) top = node;
      }
      if (top == nowhere || load(top) < 2) return changed_;
      pass_along_chain(top, closed);
    }
  }

 private:
  using Rank = std::tuple<std::int64_t, std::int64_t, Index>;

  Index leader_of(Index part) const { return layout_.slots[layout_.parts[part].leader].node; }
  std::int64_t load(Index node) const {
    return topic_ ? layout_.topic_leaders(*topic_, node) : layout_.nodes[node].leaders;
  }
  Rank rank(Index node) const { return {load(node), layout_.nodes[node].leaders, node}; }

  bool may_take(Index slot) const {
    const Part& part = layout_.part_of(slot);
    if (slot == part.leader || !may_lead(layout_, slot)) return false;
    return topic_ || layout_.topic_leaders(part.topic, layout_.slots[slot].node) <
                         layout_.topic_leaders(part.topic, layout_.slots[part.leader].node);
  }

  void hand_over(Index slot) {
    layout_.set_leader(slot);
    led_[layout_.slots[slot].node].push_back(layout_.slots[slot].part);
    changed_ = true;
  }

  /// Examines each partition once, always on the node with the most leaders.
  void hand_over_directly() {
    std::map<Index, std::vector<Index>> unexamined = led_;
    std::set<Rank> sources;
    for (const auto& [node, parts] : unexamined) sources.insert(rank(node));
    while (!sources.empty()) {
      const Index from = std::get<2>(sources.extract(std::prev(sources.end())).value());
      const Part& part = layout_.parts[unexamined[from].back()];
      unexamined[from].pop_back();
      Index best = nowhere;
      for (const Index slot : part.slots()) {
        const Index node = layout_.slots[slot].node;
        if (node == nowhere || load(node) + 2 > load(from) || !may_take(slot)) continue;
        if (best == nowhere || rank(node) < rank(layout_.slots[best].node)) best = slot;
      }
      if (best != nowhere) {
        const Index to = layout_.slots[best].node;
        const bool is_source = sources.erase(rank(to)) > 0;
        hand_over(best);
        if (is_source) sources.insert(rank(to));
      }
      if (!unexamined[from].empty()) sources.insert(rank(from));
    }
  }

  /// A breadth-first search. If it fails, it closes the nodes that it has reached.
  void pass_along_chain(Index top, std::set<Index>& closed) {
    std::map<Index, Index> reached_by{{top, nowhere}};  // the slot on each node that would lead
    std::vector<Index> queue{top};
    for (std::size_t next = 0; next < queue.size(); ++next) {
      const Index from = queue[next];
      for (const Index part : led_[from]) {
        if (leader_of(part) != from) continue;
        for (const Index slot : layout_.parts[part].slots()) {
          const Index node = layout_.slots[slot].node;
          if (reached_by.contains(node) || closed.contains(node) || !may_take(slot)) continue;
          reached_by[node] = slot;
          queue.push_back(node);
          if (load(node) + 2 <= load(top)) return follow_chain(reached_by, slot);
        }
      }
    }
    closed.insert(queue.begin(), queue.end());
  }

  void follow_chain(const std::map<Index, Index>& reached_by, Index last) {
    for (Index slot = last; slot != nowhere;) {
      const Index from = leader_of(layout_.slots[slot].part);
      hand_over(slot);
      slot = reached_by.at(from);
    }
  }

  Layout& layout_;
  std::optional<Index> topic_;
  std::map<Index, std::vector<Index>>
      led_;  // by node; it keeps partitions that a node has given up
  bool changed_ = false;
};

}  // namespace

void level_leaders(Layout& layout, Reorder which) {
  std::vector<Index> all;
  std::vector<std::pair<Index, std::size_t>> topic_ends;
  for (const Index topic : layout.all_topics()) {
    for (const Index part : layout.parts_of(topic)) {
      if (may_reorder(layout, layout.parts[part], which)) all.push_back(part);
    }
    topic_ends.emplace_back(topic, all.size());
  }
  std::size_t begin = 0;
  for (const auto& [topic, end] : topic_ends) {
    const std::span parts = std::span(all).subspan(begin, end - begin);
    begin = end;
    if (!parts.empty() && layout.parts_of(topic).size() > 1)
      LeaderLevels(layout, topic, parts).run();
  }
  for (int rounds = 0; rounds < 4 && LeaderLevels(layout, std::nullopt, all).run(); ++rounds) {
  }
}

}  // namespace cairn::balance
